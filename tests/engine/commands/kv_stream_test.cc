// Streams beyond what the survey beside redis-server compares: pieces, copies, snapshots.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/rdb/dump.h"
#include "engine/types/stream.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_stream_test {

class Streams : public ::testing::Test {
 protected:
  Streams() { machine.upgrade(); }

  std::string ask(const Argv& argv) { return line_of(machine.run(argv)); }
  void fill(int entries) {
    for (int i = 1; i <= entries; ++i) {
      machine.run({"XADD", "s", std::to_string(i), "n", std::to_string(i)});
    }
  }
  void expect_same_after_restoration() {
    std::string bytes;
    machine.state().serialize(bytes);
    StateMachine restored;
    ASSERT_TRUE(restored.restore(bytes));
    EXPECT_EQ(restored.digest(), machine.state().digest());
    const Argv info{"XINFO", "STREAM", "s", "FULL", "COUNT", "0"};
    EXPECT_EQ(restored.read(info), machine.read(info));
    std::string again;
    restored.serialize(again);
    EXPECT_EQ(again, bytes);
  }

  Machine machine;
};

TEST_F(Streams, OutliveASnapshotWithGroupsConsumersAndWhatIsPending) {
  fill(3000);
  ask({"XGROUP", "CREATE", "s", "a", "0"});
  ask({"XGROUP", "CREATE", "s", "b", "$", "ENTRIESREAD", "7"});
  ask({"XREADGROUP", "GROUP", "a", "ann", "COUNT", "1500", "STREAMS", "s", ">"});
  ask({"XREADGROUP", "GROUP", "a", "bob", "COUNT", "1200", "STREAMS", "s", ">"});
  ask({"XGROUP", "CREATECONSUMER", "s", "b", "idle"});
  ask({"XACK", "s", "a", "5", "6", "2000"});
  ask({"XDEL", "s", "10", "2999"});
  expect_same_after_restoration();
  ask({"XGROUP", "DELCONSUMER", "s", "a", "ann"});
  ask({"XTRIM", "s", "MAXLEN", "100"});
  expect_same_after_restoration();
  ask({"XTRIM", "s", "MAXLEN", "0"});
  EXPECT_EQ(machine.read({"EXISTS", "s"}), Reply::integer(1)) << "it remembers its last id";
  expect_same_after_restoration();
}

// In pieces of a few bytes, while the stream goes on changing.
TEST_F(Streams, ASnapshotShowsTheStreamAsItWas) {
  fill(2500);
  ask({"XGROUP", "CREATE", "s", "g", "0"});
  ask({"XREADGROUP", "GROUP", "g", "c", "COUNT", "2000", "STREAMS", "s", ">"});
  std::string expected;
  machine.state().serialize(expected);
  machine.state().begin_snapshot();
  std::string pieces;
  for (bool over = false; !over;) {
    std::string piece;
    over = machine.state().next_piece(500, piece);
    pieces += piece;
    ask({"XREADGROUP", "GROUP", "g", "d", "COUNT", "1", "STREAMS", "s", ">"});
    ask({"XADD", "s", "*", "more", "x"});
    ask({"XTRIM", "s", "MAXLEN", "2000"});
  }
  EXPECT_EQ(pieces, expected);
}

TEST_F(Streams, ACopyGoesItsOwnWay) {
  fill(1500);
  ask({"XGROUP", "CREATE", "s", "g", "0"});
  ask({"XREADGROUP", "GROUP", "g", "c", "COUNT", "10", "STREAMS", "s", ">"});
  EXPECT_EQ(ask({"COPY", "s", "t"}), ":1");
  ask({"XACK", "t", "g", "1", "2", "3"});
  ask({"XDEL", "t", "1", "1400"});
  EXPECT_EQ(machine.read({"XPENDING", "s", "g"}).elements()[0], Reply::integer(10));
  EXPECT_EQ(machine.read({"XPENDING", "t", "g"}).elements()[0], Reply::integer(7));
  EXPECT_EQ(machine.read({"XLEN", "s"}), Reply::integer(1500));
  EXPECT_EQ(machine.read({"XLEN", "t"}), Reply::integer(1498));
}

TEST_F(Streams, ManyConsumersKeepTheirOrderAndOutliveASnapshot) {
  fill(3000);
  ask({"XGROUP", "CREATE", "s", "g", "0"});
  std::set<std::string> names;
  for (int i = 0; i < 3000; ++i) {
    // Some differ in their first bytes, some only in their last.
    const std::string name = (i % 2 == 0 ? "consumer-" : "\xff") + std::to_string(i * 7 % 3001);
    ask({"XREADGROUP", "GROUP", "g", name, "COUNT", "1", "STREAMS", "s", ">"});
    if (i % 5 == 0) {
      EXPECT_EQ(ask({"XGROUP", "DELCONSUMER", "s", "g", name}), ":1");
    } else {
      names.insert(name);
    }
  }
  std::vector<Reply> expected;
  expected.reserve(names.size());
  for (const std::string& name : names) {
    expected.push_back(Reply::array({Reply::bulk(name), Reply::bulk("1")}));
  }
  EXPECT_EQ(machine.read({"XPENDING", "s", "g"}).elements()[3], Reply::array(std::move(expected)));
  expect_same_after_restoration();
}

TEST(ConsumerGroups, AreCopiedAndFreedPieceByPiece) {
  constexpr std::size_t kConsumers = 20 * Collection::kMaxPerPiece;
  ConsumerGroup group;
  for (std::size_t i = 0; i < kConsumers; ++i) group.see(std::to_string(i), 0);
  {
    ConsumerGroup copy = group;
    copy.see("7", 1);
    EXPECT_THAT(copy.take_copied(),
                ::testing::AllOf(::testing::Gt(0U), ::testing::Le(Collection::kMaxPerPiece)));
    EXPECT_EQ(group.find("7")->seen_ms, 0);
  }
  std::size_t turns = 0;
  for (bool done = false; !done; ++turns) {
    std::size_t limit = Collection::kMaxPerPiece;
    done = group.free_some(limit);
  }
  EXPECT_GE(turns, kConsumers / Collection::kMaxPerPiece);
}

TEST_F(Streams, HaveALimitOfGroups) {
  fill(1);
  for (std::size_t i = 0; i < Stream::kMaxGroups; ++i) {
    ASSERT_EQ(machine.run({"XGROUP", "CREATE", "s", std::to_string(i), "0"}), Reply::ok());
  }
  EXPECT_EQ(machine.run({"XGROUP", "CREATE", "s", "more", "0"}),
            Reply::error("ERR a stream has at most 10000 consumer groups"));
  expect_same_after_restoration();
  ask({"XGROUP", "DESTROY", "s", "0"});
  EXPECT_EQ(machine.run({"XGROUP", "CREATE", "s", "more", "0"}), Reply::ok());
}

TEST_F(Streams, RestoreNamesTheLimitOfGroups) {
  const auto dump_with = [](std::size_t groups) {
    std::string dump = "\x0f";     // a stream of Redis 5 …
    dump += std::string(4, '\0');  // … without blocks or entries, whose last id is 0-0
    rdb::put_length(groups, dump);
    for (std::size_t i = 0; i < groups; ++i) {
      rdb::put_text(std::to_string(i), dump);
      dump += std::string(4, '\0');  // at 0-0, without pending entries or consumers
    }
    rdb::put_end(
        9, [] {}, dump);
    return dump;
  };
  EXPECT_EQ(machine.run({"RESTORE", "s", "0", dump_with(Stream::kMaxGroups + 1)}),
            Reply::error("ERR a stream has at most 10000 consumer groups"));
  EXPECT_EQ(machine.run({"RESTORE", "s", "0", dump_with(Stream::kMaxGroups)}), Reply::ok());
}

TEST(StreamCopies, ShareTheNamesOfGroupsAndOutliveTheOriginal) {
  const std::string name(10'000, 'g');
  auto original = std::make_unique<Stream>();
  original->add_group(name, {}, 0);
  Stream copy = *original;
  copy.change_group(name, [](ConsumerGroup& group) { return group.see("ann", 1); });
  EXPECT_EQ(static_cast<const void*>(copy.groups().begin()->first.data()),
            original->groups().begin()->first.data());
  EXPECT_EQ(original->find_group(name)->find("ann"), nullptr);
  original.reset();
  EXPECT_EQ(copy.groups().begin()->first, name);
}

TEST_F(Streams, MemoryIsGivenBack) {
  const std::size_t before = machine.state().memory_bytes();
  fill(5000);
  ask({"XGROUP", "CREATE", "s", "g", "0"});
  ask({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"});
  EXPECT_GT(machine.state().memory_bytes(), before + 5000 * 50);
  ask({"DEL", "s"});
  while (machine.state().tidy(1000)) continue;
  EXPECT_LT(machine.state().memory_bytes(), before + 5000);
}

TEST_F(Streams, AnEmptiedOneWeighsWhatANewOneDoes) {
  const auto bytes = [&](const std::string& key) { return machine.state().memory_of(key); };
  fill(5000);
  ask({"XGROUP", "CREATE", "s", "g", "0"});
  ask({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"});
  ask({"COPY", "s", "t"});
  EXPECT_EQ(bytes("t"), bytes("s"));
  ask({"XGROUP", "DESTROY", "t", "g"});
  EXPECT_LT(bytes("t"), bytes("s"));
  ask({"XTRIM", "t", "MAXLEN", "0"});
  ask({"XGROUP", "CREATE", "u", "g", "0", "MKSTREAM"});
  ask({"XGROUP", "DESTROY", "u", "g"});
  EXPECT_EQ(bytes("t"), bytes("u"));
}

TEST_F(Streams, IdsFollowTheStampAndNeverTurnBack) {
  EXPECT_EQ(ask({"XADD", "s", "*", "a", "1"}), quote(std::to_string(kToday) + "-0"));
  EXPECT_EQ(ask({"XADD", "s", "*", "a", "1"}), quote(std::to_string(kToday) + "-1"));
  machine.tick(5);
  EXPECT_EQ(ask({"XADD", "s", "*", "a", "1"}), quote(std::to_string(kToday + 5) + "-0"));
  ask({"XADD", "s", std::to_string(kToday + 1000) + "-7", "a", "1"});
  EXPECT_EQ(ask({"XADD", "s", "*", "a", "1"}), quote(std::to_string(kToday + 1000) + "-8"));
}

}  // namespace kv_stream_test
}  // namespace
}  // namespace synchrodb::testing
