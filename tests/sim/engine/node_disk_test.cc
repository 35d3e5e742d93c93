// A node whose disk is slower or smaller than its snapshots need.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "engine/node/node.h"
#include "tests/sim/support/machine.h"

namespace synchrodb::sim {
namespace {
namespace node_disk_test {

SnapshotMeta some_snapshot() {
  SnapshotMeta meta;
  meta.index = Index{100};
  meta.term = Term{1};
  meta.configuration.voters = {NodeId{1}, NodeId{2}};
  return meta;
}

// A leader that sends each piece of an endless snapshot again and again, until the next one is
// asked for.
struct EndlessSnapshot final : Transport {
  bool send(PeerMessage message) override {
    if (const auto* reply = std::get_if<SnapshotReply>(&message.message)) {
      wanted = reply->next_offset;
    }
    return true;
  }
  void call(NodeId, ClientRequest, Instant, Done) override {}
  void serve(PeerHandler* handler) override { node = handler; }

  void send_piece() {
    if (node == nullptr) return;
    SnapshotChunk chunk;
    chunk.term = Term{1};
    chunk.meta = some_snapshot();
    chunk.offset = wanted;
    chunk.total = std::uint64_t{1} << 20;
    chunk.data = std::make_shared<const std::string>("x");
    node->on_message(PeerMessage{kMetaGroup, NodeId{1}, NodeId{2}, std::move(chunk)});
  }

  PeerHandler* node = nullptr;
  std::uint64_t wanted = 0;
};

struct NodeDisk : ::testing::Test, Machine {};

TEST_F(NodeDisk, ASnapshotArrivesNoFasterThanItIsWritten) {
  EndlessSnapshot leader;
  Env env{NodeId{2}, clock, fibers, leader, disk, random, buggify, observer};
  GroupOptions group{kMetaGroup, {}};
  group.founders = some_snapshot().configuration;
  Node node(env, {}, {group});
  const auto pieces_within = [&](Duration time) {
    const std::uint64_t before = leader.wanted;
    for (const Instant end = clock.now() + time; clock.now() < end;) {
      leader.send_piece();
      sleep_until(fibers, clock.now() + microseconds(100));
    }
    return leader.wanted - before;
  };
  std::uint64_t while_slow = 0;
  std::uint64_t afterwards = 0;
  fibers.spawn("node", [&] { node.run(); });
  fibers.spawn("leader", [&] {
    while (leader.wanted < 10) pieces_within(milliseconds(1));
    disk.options().write = {milliseconds(200), milliseconds(200)};
    while_slow = pieces_within(milliseconds(200));
    disk.options().write = {microseconds(10), microseconds(10)};
    afterwards = pieces_within(seconds(1));
  });
  kernel.run(TrueTime{} + seconds(10));
  kernel.shutdown();
  EXPECT_GT(while_slow, 0U);
  EXPECT_LT(while_slow, 200U);
  EXPECT_GT(afterwards, 2'000U);
}

TEST_F(NodeDisk, RecoverySucceedsAfterASnapshotHasFilledTheDisk) {
  StorageOptions options;
  options.segment_bytes = 64 << 10;
  disk.options().capacity = 1 << 20;
  Result<> extended;
  bool recovered = false;
  fibers.spawn("node", [&] {
    std::unique_ptr<Storage> storage = make_storage(disk, buggify, observer, options);
    ASSERT_TRUE(storage->recover());
    ASSERT_TRUE(storage->begin_snapshot(kMetaGroup, some_snapshot()));
    while (extended) extended = storage->extend_snapshot(kMetaGroup, std::string(4096, 's'));
    storage = make_storage(disk, buggify, observer, options);
    recovered = storage->recover().ok();
  });
  kernel.run(TrueTime{} + seconds(10));
  kernel.shutdown();
  ASSERT_FALSE(extended);
  EXPECT_EQ(extended.error().code, ErrorCode::kNoSpace);
  EXPECT_TRUE(recovered);
}

}  // namespace node_disk_test
}  // namespace
}  // namespace synchrodb::sim
