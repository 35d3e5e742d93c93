// Which slots a request waits for. "b" and "c" are in the meta group, "a" in the second.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "engine/state/shards/slot_use.h"
#include "tests/engine/support/two_groups.h"

namespace synchrodb::testing {
namespace {
namespace shards_slot_use_test {

using Slots = std::vector<std::uint16_t>;

class SlotUses : public TwoGroups {
 protected:
  SlotUses() {
    open();
    switch_over();
  }
  SlotUse use_of(const std::string& payload) {
    return slot_use_of(payload, first_.state().shards());
  }
};

TEST_F(SlotUses, AreTheServedSlotsOfKeysAndWatchedKeys) {
  Request request = one_command({"MSET", "c", "1", "a", "2", "{c}d", "3"});
  request.watched.push_back({"b", 1});
  const SlotUse use = use_of(encode(request));
  EXPECT_EQ(use.kind, SlotUse::Kind::kAccess);
  EXPECT_EQ(use.slots, (Slots{hash_slot("b"), hash_slot("c")}));
}

TEST_F(SlotUses, FollowTheOperationsOfATransaction) {
  const SlotUse prepare = use_of(encode_command(step<shard_ops::Prepare>("b")));
  EXPECT_EQ(prepare.kind, SlotUse::Kind::kLock);
  EXPECT_EQ(prepare.slots, Slots{hash_slot("b")});
  EXPECT_EQ(prepare.transaction, transaction_);

  Request decision = one_command(step<shard_ops::Decide>("c"));
  decision.commands.push_back({"RENAME", "a", "b"});
  EXPECT_EQ(use_of(encode(decision)).kind, SlotUse::Kind::kAccess);
  EXPECT_EQ(use_of(encode(decision)).slots, Slots{hash_slot("b")});

  const SlotUse finish = use_of(encode_command(step<shard_ops::Finish>("b")));
  EXPECT_EQ(finish.kind, SlotUse::Kind::kUnlock);
  EXPECT_EQ(finish.slots, Slots{});
  EXPECT_EQ(finish.transaction, transaction_);
}

TEST_F(SlotUses, FollowALockOnTheWholeGroup) {
  const SlotUse prepare =
      use_of(encode_command(shard_command(shard_ops::PrepareAll{transaction_})));
  EXPECT_EQ(prepare.kind, SlotUse::Kind::kLock);
  EXPECT_EQ(prepare.slots, Slots{});
  EXPECT_EQ(prepare.transaction, transaction_);

  Request decision = one_command(shard_command(shard_ops::DecideAll{transaction_}));
  decision.commands.push_back({"FLUSHALL"});
  EXPECT_EQ(use_of(encode(decision)).kind, SlotUse::Kind::kUnlock);
  EXPECT_EQ(use_of(encode(decision)).transaction, transaction_);
}

TEST_F(SlotUses, AreNoneOfWhatIsCutShortOrLarge) {
  const std::string whole = encode_command(step<shard_ops::Prepare>("b"));
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(use_of(whole.substr(0, size)).slots, Slots{}) << size;
  }
  EXPECT_EQ(use_of(encode_command({"SET", "b", std::string(200'000, 'x')})).slots, Slots{});
}

}  // namespace shards_slot_use_test
}  // namespace
}  // namespace synchrodb::testing
