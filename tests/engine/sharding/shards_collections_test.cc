// Large collections that change while their slots move.
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "engine/state/shards/key_batch.h"
#include "engine/types/delta/delta.h"
#include "tests/engine/support/two_groups.h"

namespace synchrodb::testing {
namespace {
namespace shards_collections_test {

// Draws writes to the key "a", which holds a collection of one type.
class Writes {
 public:
  Writes(Type type, std::uint64_t seed) : type_(type), random_(seed) {}

  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }

  // Adds an element.
  Argv grow() {
    const std::string name = element(next_++);
    switch (type_) {
      case Type::kHash:
        return {"HSET", "a", name, number(100)};
      case Type::kSet:
        return {"SADD", "a", name};
      case Type::kSortedSet:
        return {"ZADD", "a", number(100), name};
      case Type::kList:
        return {below(2) == 0 ? "LPUSH" : "RPUSH", "a", name};
      default:
        return {"XADD", "a", std::to_string(next_), "field", name};
    }
  }
  Argv shrink() {
    switch (type_) {
      case Type::kHash:
        return {"HDEL", "a", known()};
      case Type::kSet:
        return {"SREM", "a", known()};
      case Type::kSortedSet:
        return {"ZREM", "a", known()};
      case Type::kList:
        return {below(2) == 0 ? "LPOP" : "RPOP", "a"};
      default:
        return {"XDEL", "a", number(next_)};
    }
  }
  Argv any() {
    if (below(2) == 0) return below(2) == 0 ? grow() : shrink();
    const std::vector<Argv> choices = others();
    return choices[below(choices.size())];
  }

 private:
  // Too long for a packed collection.
  static std::string element(std::uint64_t n) { return std::to_string(n) + std::string(70, 'x'); }
  std::string known() { return element(below(next_)); }
  std::string number(std::uint64_t bound) { return std::to_string(below(bound)); }

  std::vector<Argv> others() {
    switch (type_) {
      case Type::kHash:
        return {{"HINCRBY", "a", known(), "1"}};
      case Type::kSet:
        return {{"SPOP", "a", number(20)}};
      case Type::kSortedSet:
        return {{"ZINCRBY", "a", "0.5", known()}, {"ZPOPMIN", "a", number(20)}};
      case Type::kList:
        return {{"LSET", "a", number(next_), known()},
                {"LINSERT", "a", "BEFORE", known(), known()},
                {"LREM", "a", "0", known()},
                {"LTRIM", "a", number(4), "-" + std::to_string(1 + below(4))}};
      default:
        return of_groups("g" + number(3), "c" + number(4));
    }
  }
  std::vector<Argv> of_groups(const std::string& group, const std::string& consumer) {
    return {{"XGROUP", "CREATE", "a", group, "0"},
            {"XREADGROUP", "GROUP", group, consumer, "COUNT", number(600), "STREAMS", "a", ">"},
            {"XACK", "a", group, number(next_), number(50)},
            {"XAUTOCLAIM", "a", group, consumer, "0", number(next_), "COUNT", "3"},
            below(8) == 0 ? Argv{"XGROUP", "DELCONSUMER", "a", group, consumer} : grow(),
            below(20) == 0 ? Argv{"XGROUP", "DESTROY", "a", group} : grow(),
            {"XTRIM", "a", "MINID", number(next_ / 4 + 1)}};
  }

  Type type_;
  std::mt19937_64 random_;
  std::uint64_t next_ = 1;
};

class MovingCollection : public TwoGroups, public ::testing::WithParamInterface<Type> {
 protected:
  void fill(Writes& writes, std::uint64_t count) {
    for (; count > 0; --count) ASSERT_FALSE(first_.run(writes.grow()).is_error());
  }
  static const Record* record_in(Machine& machine) {
    return machine.state().keys().at(0).find(KeyRef("a"));
  }
  static std::string contents(const Collection& collection) {
    std::string bytes;
    collection.put(0, SIZE_MAX, bytes);
    return bytes;
  }
  void expect_arrived() {
    const Record* sent = record_in(first_);
    const Record* arrived = record_in(second_);
    ASSERT_EQ(arrived == nullptr, sent == nullptr);
    if (sent == nullptr) return;
    EXPECT_EQ(arrived->version, sent->version);
    ASSERT_EQ(arrived->value.encoding(), sent->value.encoding());
    if (sent->value.large() == nullptr) return;
    EXPECT_TRUE(contents(*arrived->value.large()) == contents(*sent->value.large()));
  }
  // Each of its edits.
  static Argv delta(const Value& before, const Value& after) {
    Argv edits;
    PauseCount budget;
    write_delta(*before.large(), *after.large(), budget,
                [&](std::string_view edit, std::size_t /*weight*/) { edits.emplace_back(edit); });
    return edits;
  }
  static bool is_restorable(const Collection& collection) {
    const std::string bytes = contents(collection);
    const auto restored = make_collection(static_cast<std::uint64_t>(collection.type()));
    for (ByteReader in(bytes); !in.at_end();) {
      if (!restored->restore_one(in)) return false;
    }
    return collection.size() > 0 && restored->hash() == collection.hash();
  }
};

TEST_P(MovingCollection, EachRoundBringsTheTargetUpToDate) {
  Writes writes(GetParam(), 1);
  fill(writes, 4'000);
  open();
  for (int round = 0; round < 60 && !HasFailure(); ++round, keys_.begin_round()) {
    SCOPED_TRACE(round);
    send_round(false, std::size_t{100} << writes.below(10));
    expect_arrived();
    const std::uint64_t fate = writes.below(12);
    if (fate == 0) first_.run({"DEL", "a"});
    if (fate <= 1) fill(writes, 1 + writes.below(3'000));
    for (auto left = writes.below(std::uint64_t{2} << writes.below(9)); left > 0; --left) {
      first_.run(writes.any());
    }
  }
  expect_restorable(second_);
}

TEST_P(MovingCollection, AfterTheFirstRoundOnlyEditsTravel) {
  Writes writes(GetParam(), 2);
  fill(writes, 20'000);
  open();
  EXPECT_GT(send_round(false, 10'000), 1'400'000U);
  for (int i = 0; i < 20; ++i) first_.run(i % 2 == 0 ? writes.grow() : writes.shrink());
  EXPECT_TRUE(keys_.collections_lag(first_.state().keys(), 10'000));
  keys_.begin_round();
  // Where a list has changed at both ends of a piece, that piece travels.
  EXPECT_LT(send_round(false, 200'000), GetParam() == Type::kList ? 200'000U : 2'000U);
  expect_arrived();
  first_.run(writes.grow());
  EXPECT_FALSE(keys_.collections_lag(first_.state().keys(), 10'000));
  keys_.begin_round();
  EXPECT_LT(send_round(true), 150U);
  expect_arrived();
}

TEST_P(MovingCollection, OneOfManyElementsIsPackedInTurnsEvenIfItFitsAKeyBatch) {
  constexpr std::size_t kKeyBatchBytes = std::size_t{8} << 20;
  Writes writes(GetParam(), 9);
  fill(writes, 20'000);
  open();
  while (!keys_.round_over())
    ASSERT_EQ(keys_.next_batch(first_.state().keys(), kKeyBatchBytes), "");
  PauseCount budget;
  const std::optional<std::string> key_batch = keys_.collections().send(
      kKeyBatchBytes, false, budget, [](const std::string&) { return false; });
  EXPECT_GE(budget.take(), 4U);
  ASSERT_EQ(second_.run(step<shard_ops::Import>(key_batch.value_or(""))), Reply::ok());
  expect_arrived();
}

TEST_P(MovingCollection, OneThatHasOutgrownAKeyBatchPutsOffTheSeal) {
  Writes writes(GetParam(), 8);
  open();
  send_round(false);
  fill(writes, 3);
  EXPECT_FALSE(keys_.collections_lag(first_.state().keys(), 10'000));
  fill(writes, 300);
  EXPECT_TRUE(keys_.collections_lag(first_.state().keys(), 10'000));
}

TEST_P(MovingCollection, TheTargetLearnsOfAnExpiryOnlyInTheLastRound) {
  Writes writes(GetParam(), 3);
  fill(writes, 200);
  first_.run({"PEXPIRE", "a", "1000"});
  open();
  send_round(false);
  ASSERT_NE(record_in(second_), nullptr);
  EXPECT_EQ(record_in(second_)->expiry_ms, kNoExpiry);
  second_.tick(2'000);
  first_.run({"PEXPIRE", "a", "5000"});
  keys_.begin_round();
  send_round(false);
  keys_.begin_round();
  send_round(true);
  ASSERT_NO_FATAL_FAILURE(expect_arrived());
  EXPECT_EQ(record_in(second_)->expiry_ms, kToday + 5'000);
}

TEST_P(MovingCollection, MayBecomeAnotherType) {
  Writes writes(GetParam(), 4);
  Writes other(GetParam() == Type::kList ? Type::kSet : Type::kList, 4);
  open();
  for (Writes* each : {&writes, &other, static_cast<Writes*>(nullptr), &other}) {
    first_.run({"DEL", "a"});
    each != nullptr ? fill(*each, 200) : void(first_.run({"SET", "a", "text"}));
    send_round(false);
    keys_.begin_round();
    send_round(false);
    expect_arrived();
  }
}

// A snapshot may come between any two edits, also where no element stays.
TEST_P(MovingCollection, IsValidAfterEveryEdit) {
  Writes writes(GetParam(), 5);
  const auto fresh = [&](std::uint64_t size) {
    first_.run({"DEL", "a"});
    fill(writes, GetParam() == Type::kList ? 200 : size);
    if (GetParam() == Type::kList) first_.run({"LTRIM", "a", "0", std::to_string(size - 1)});
    return record_in(first_)->value;
  };
  for (int pair = 0; pair < 40; ++pair) {
    Value one = fresh(1 + writes.below(3));
    Value other = fresh(1 + writes.below(3));
    if (pair % 2 == 0) std::swap(one, other);
    for (const std::string& edit : delta(one, other)) {
      ByteReader in(edit);
      ASSERT_TRUE(apply_edit(*one.large(), in, nullptr) && in.at_end());
      ASSERT_TRUE(is_restorable(*one.large()));
    }
    EXPECT_EQ(contents(*one.large()), contents(*other.large()));
  }
}

TEST_P(MovingCollection, EditsForAnotherCopyAreRefused) {
  Writes writes(GetParam(), 6);
  fill(writes, 200);
  Value stale = record_in(first_)->value;
  fill(writes, 1);
  const Value before = record_in(first_)->value;
  fill(writes, 1);
  bool applied = true;
  for (const std::string& edit : delta(before, record_in(first_)->value)) {
    ByteReader in(edit);
    applied = applied && apply_edit(*stale.large(), in, nullptr);
  }
  EXPECT_FALSE(applied);
}

TEST_P(MovingCollection, DamagedEditsLeaveAValidCollection) {
  Writes writes(GetParam(), 7);
  fill(writes, 150);
  for (int i = 0; i < 10; ++i) first_.run(writes.any());
  Value damaged = record_in(first_)->value;
  for (int i = 0; i < 100; ++i) first_.run(i % 2 == 0 ? writes.grow() : writes.any());
  const Argv edits = delta(damaged, record_in(first_)->value);
  for (int i = 0; i < 3'000; ++i) {
    std::string edit = edits[writes.below(edits.size())];
    edit[writes.below(std::min<std::size_t>(edit.size(), 12))] =
        static_cast<char>(writes.below(writes.below(2) == 0 ? 14 : 256));
    if (writes.below(4) == 0) edit.resize(writes.below(edit.size()));
    ByteReader in(edit);
    apply_edit(*damaged.large(), in, nullptr);
    if (i % 20 == 0) {
      ASSERT_TRUE(is_restorable(*damaged.large())) << i;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Types, MovingCollection,
                         ::testing::Values(Type::kHash, Type::kSet, Type::kSortedSet, Type::kList,
                                           Type::kStream),
                         [](const auto& each) { return std::string(to_string(each.param)); });

class MovingList : public TwoGroups {
 protected:
  MovingList() {
    for (int i = 0; i < 20'000; ++i) first_.run({"RPUSH", "a", "same"});
    open();
    send_round(false, 10'000);
  }
};

TEST_F(MovingList, PushesOfEqualElementsStayAtTheHead) {
  first_.run({"LPOP", "a"});
  for (int i = 0; i < 1'000; ++i) first_.run({"LPUSH", "a", i % 2 == 0 ? "other" : "same"});
  keys_.begin_round();
  EXPECT_LT(send_round(true, 10'000), 10'000U);
}

TEST_F(MovingList, ALongTrimIsSpreadOverKeyBatches) {
  first_.run({"LTRIM", "a", "0", "99"});
  keys_.begin_round();
  const Index before = second_.state().applied();
  EXPECT_LT(send_round(true, 10'000), 1'000U);
  EXPECT_GE(second_.state().applied().value - before.value, 8U);
}

TEST_F(TwoGroups, ALongKeyIsNotRepeatedForEachElement) {
  const std::string key = "{a}" + std::string(20'000, 'k');
  for (int i = 0; i < 5'000; ++i) first_.run({"SADD", key, "member " + std::to_string(i)});
  open();
  EXPECT_LT(send_round(false, 120'000), 100'000U);
  EXPECT_EQ(second_.state().elements_of(key, Type::kSet, 0), 5'000U);
}

TEST_F(TwoGroups, AKeyLongerThanAKeyBatchLeavesRoomForElementsAndEdits) {
  const std::string key = "{a}" + std::string(2'000, 'k');
  const auto add = [&](int from) {
    for (int i = from; i < from + 3'000; ++i) first_.run({"RPUSH", key, std::to_string(i)});
  };
  add(10'000);  // 18 kB
  open();
  EXPECT_LT(send_round(false), 50'000U);
  add(20'000);
  keys_.begin_round();
  EXPECT_LT(send_round(false), 100'000U);
  EXPECT_EQ(second_.state().elements_of(key, Type::kList, 0), 6'000U);
}

TEST_F(TwoGroups, AKeyBatchEndsAfterSomeThousandElements) {
  for (int i = 0; i < 6'000; ++i) {
    first_.run({"HSET", "{a}" + std::to_string(i % 6), std::to_string(i), "v"});
  }
  open();
  for (const std::size_t arrived : {2U, 4U, 6U}) {
    ASSERT_EQ(send_batch(120'000), Reply::ok());
    EXPECT_EQ(second_.state().key_count(), arrived);
  }
}

TEST_F(TwoGroups, EditsNeedALargeCollection) {
  Databases target;
  const auto unpacks = [&](const std::string& key_batch) {
    return unpack(key_batch, {target, 1, false, [](std::uint16_t) { return true; }});
  };
  std::string edits;
  pack_edits({0, "a", kNoExpiry, 1}, 1, "\x01\x01m", true, edits);
  EXPECT_FALSE(unpacks(edits));
  for (const Argv& small : {Argv{"SET", "a", "text"}, Argv{"SADD", "a", "member"}}) {
    first_.run({"DEL", "a"});
    first_.run(small);
    ASSERT_TRUE(unpacks(SlotExport(kUpperHalf).next_batch(first_.state().keys(), 1'000)));
    EXPECT_FALSE(unpacks(edits));
  }
}

}  // namespace shards_collections_test
}  // namespace
}  // namespace synchrodb::testing
