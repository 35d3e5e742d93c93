// Hashes against a map, small and large, with everything that may happen to their key.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <string>

#include "engine/requests/errors.h"
#include "engine/types/hash.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_hash_test {

using Model = std::map<std::string, std::string>;

Model contents(const Machine& machine, const std::string& key) {
  Model found;
  const Reply all = machine.read({"HGETALL", key});
  for (std::size_t i = 0; i < all.elements().size(); i += 2) {
    EXPECT_TRUE(found.emplace(all.elements()[i].text(), all.elements()[i + 1].text()).second);
  }
  return found;
}

std::string some_field(int fields) {
  return "f" + std::to_string(*rc::gen::inRange(0, fields));
}

// One command with up to `fields` fields.
void change(Machine& machine, Model& model, int fields) {
  const int first = *rc::gen::inRange(0, fields);
  const int last = std::min(fields, first + *rc::gen::element(1, 3, fields / 2 + 1));
  if (*rc::gen::arbitrary<bool>()) {
    const std::string value(*rc::gen::element<std::size_t>(0, 10, 64, 65), 'v');
    Argv argv{"HSET", "h"};
    std::int64_t added = 0;
    for (int i = first; i < last; ++i) {
      const std::string field = "f" + std::to_string(i);
      argv.insert(argv.end(), {field, value});
      added += !model.contains(field);
      model[field] = value;
    }
    RC_ASSERT(machine.run(argv) == Reply::integer(added));
  } else {
    Argv argv{"HDEL", "h"};
    std::int64_t gone = 0;
    for (int i = first; i < last; ++i) {
      argv.push_back("f" + std::to_string(i));
      gone += static_cast<std::int64_t>(model.erase(argv.back()));
    }
    RC_ASSERT(machine.run(argv) == Reply::integer(gone));
  }
}

// A short request must not make more than any node has memory for.
TEST(Hash, RefusesToRepeatAValueWithoutEnd) {
  Machine machine;
  machine.upgrade();
  machine.run({"HSET", "h", "f", std::string(std::size_t{16} << 20, 'v')});
  Argv argv(2 + 63, "f");
  argv[0] = "HMGET";
  argv[1] = "h";
  EXPECT_EQ(machine.read(argv).kind(), Reply::Kind::kArray);
  argv.resize(argv.size() + 2, "f");
  EXPECT_EQ(machine.read(argv), error_reply(InternalError::kReplyOverLimit));
}

RC_GTEST_PROP(Hash, IsAMapOfAnySize, ()) {
  Machine machine;
  machine.upgrade();
  Model model;
  const int fields = *rc::gen::element(3, 100, 600, 4'000);
  for (int steps = *rc::gen::inRange(1, 25); steps > 0; --steps) {
    change(machine, model, fields);
    const std::string field = some_field(fields);
    const auto known = model.find(field);
    RC_ASSERT(machine.read({"HLEN", "h"}) ==
              Reply::integer(static_cast<std::int64_t>(model.size())));
    RC_ASSERT(machine.read({"HGET", "h", field}) ==
              (known != model.end() ? Reply::bulk(known->second) : Reply::nil()));
    RC_ASSERT(machine.read({"EXISTS", "h"}) == Reply::integer(!model.empty()));
  }
  RC_ASSERT(contents(machine, "h") == model);
}

RC_GTEST_PROP(Hash, ACopyAndItsOriginalDoNotShareWhatIsWritten, ()) {
  Machine machine;
  machine.upgrade();
  Model model;
  change(machine, model, 4'000);
  machine.run({"HSET", "h", "always", std::string(100, 'x')});
  model["always"] = std::string(100, 'x');
  machine.run({"COPY", "h", "copy"});
  const Model before = model;
  for (int i = 0; i < 5; ++i) change(machine, model, 4'000);
  RC_ASSERT(contents(machine, "copy") == before);
  RC_ASSERT(contents(machine, "h") == model);
  machine.run({"RENAME", "copy", "h"});
  RC_ASSERT(contents(machine, "h") == before);
}

RC_GTEST_PROP(Hash, AScanGivesWhatStaysOnce, ()) {
  Machine machine;
  machine.upgrade();
  Argv argv{"HSET", "h", "long", std::string(100, 'x')};
  for (int i = 0; i < 3'000; ++i) argv.insert(argv.end(), {"stays" + std::to_string(i), "v"});
  machine.run(argv);
  std::map<std::string, int> seen;
  std::string cursor = "0";
  int number = 0;
  do {
    const Reply reply = machine.read({"HSCAN", "h", cursor, "COUNT", "200"});
    cursor = reply.elements()[0].text();
    const auto& found = reply.elements()[1].elements();
    for (std::size_t i = 0; i < found.size(); i += 2) ++seen[found[i].text()];
    for (int i = *rc::gen::inRange(0, 300); i > 0; --i) {
      machine.run({"HSET", "h", "comes" + std::to_string(++number), "v"});
    }
    machine.run({"HDEL", "h", "comes" + std::to_string(*rc::gen::inRange(0, number + 1))});
  } while (cursor != "0");
  for (int i = 0; i < 3'000; ++i) RC_ASSERT(seen["stays" + std::to_string(i)] == 1);
}

TEST(Hash, RandomFieldsAreDistinctOrNotAndAllAreReached) {
  for (const std::string& value : {std::string("small"), std::string(100, 'x')}) {
    Machine machine;
    machine.upgrade();
    for (int i = 0; i < 20; ++i) machine.run({"HSET", "h", "f" + std::to_string(i), value});
    std::map<std::string, int> seen;
    for (int i = 0; i < 4'000; ++i) ++seen[machine.read({"HRANDFIELD", "h"}).text()];
    EXPECT_EQ(seen.size(), 20u);
    for (const auto& [field, times] : seen) EXPECT_NEAR(times, 200, 80) << field;
    for (const std::size_t count : {1, 5, 15, 20, 30}) {
      const Reply some = machine.read({"HRANDFIELD", "h", std::to_string(count)});
      std::map<std::string, int> distinct;
      for (const Reply& field : some.elements()) ++distinct[field.text()];
      EXPECT_EQ(distinct.size(), std::min<std::size_t>(count, 20));
      EXPECT_EQ(distinct.size(), some.elements().size());
    }
    EXPECT_EQ(machine.read({"HRANDFIELD", "h", "-50"}).elements().size(), 50u);
    // In the log, chance is the same for everybody.
    Machine other;
    for (const EntryRef& entry : machine.log()) other.state().apply(*entry);
    EXPECT_EQ(machine.run({"HRANDFIELD", "h", "7"}), other.run({"HRANDFIELD", "h", "7"}));
  }
}

TEST(Hash, IsUnknownUntilEveryNodeKnowsIt) {
  Machine machine;
  EXPECT_TRUE(machine.run({"HSET", "h", "f", "v"}).is_error());
  EXPECT_EQ(machine.read({"EXISTS", "h"}), Reply::integer(0));
  EXPECT_TRUE(machine.read({"HGET", "h", "f"}).has_error_code("UPGRADING"));
}

// A large one is gone at once, and its memory bit by bit.
TEST(Hash, ALargeOneIsFreedInSteps) {
  constexpr std::size_t kFields = 20'000;
  for (const Argv& end :
       {Argv{"DEL", "h"}, Argv{"SET", "h", "v"}, Argv{"FLUSHALL"}, Argv{"PEXPIRE", "h", "-1"}}) {
    Machine machine;
    machine.upgrade();
    Argv argv{"HSET", "h"};
    for (std::size_t i = 0; i < kFields; ++i) argv.insert(argv.end(), {std::to_string(i), "v"});
    machine.run(argv);
    machine.run(end);
    std::size_t steps = 1;
    while (machine.state().tidy(1'000)) ++steps;
    EXPECT_GE(steps, kFields / 2'100) << end[0];
    EXPECT_LT(machine.state().memory_bytes(), 100'000u) << end[0];
  }
}

}  // namespace kv_hash_test
}  // namespace
}  // namespace synchrodb::testing
