// Collections whose elements are kilobytes each: pieces and turns are bounded in bytes too.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "engine/types/hash.h"
#include "engine/types/list.h"
#include "tests/engine/support/kv_support.h"
#include "tests/engine/support/pause_count.h"

namespace synchrodb::testing {
namespace {
namespace kv_wide_elements_test {

constexpr std::size_t kWideBytes = 20'000;

std::string of_any_width(std::mt19937_64& random) {
  const std::size_t width = random() % 200 == 0 ? 600'000 : random() % 4 == 0 ? kWideBytes : 1;
  return std::string(width, 'x') + std::to_string(random());
}

TEST(WideElements, AWriteToASharedCollectionCopiesFewOfThem) {
  const std::string wide(kWideBytes, 'x');
  LargeList list;
  LargeHash hash;
  for (int i = 0; i < 1000; ++i) hash.set(std::to_string(i), "narrow at first");
  for (int i = 0; i < 1000; ++i) {
    list.insert(0, wide);
    hash.set(std::to_string(i), wide);
  }
  const auto shared = std::pair(list.copy(), hash.copy());
  list.set(500, "new");
  hash.set("500", "new");
  for (const std::size_t copied : {list.take_copied(), hash.take_copied()}) {
    EXPECT_GT(copied, 0U);
    EXPECT_LT(copied * kWideBytes, std::size_t{1} << 20);
  }
}

TEST(WideElements, AListOfMixedWidthsKeepsItsOrderAndItsHash) {
  std::mt19937_64 random(1);
  LargeList list;
  std::vector<std::string> model;
  for (int i = 0; i < 2000; ++i) {
    const std::size_t at = i % 4 == 0 ? 0 : random() % (model.size() + 1);
    const auto place = model.begin() + static_cast<std::ptrdiff_t>(at);
    if (at == model.size() || random() % 2 == 0) {
      list.insert(at, *model.insert(place, of_any_width(random)));
    } else if (random() % 2 == 0) {
      list.set(at, *place = of_any_width(random));
    } else {
      list.erase(at);
      model.erase(place);
    }
  }
  LargeList rebuilt;
  for (const std::string& element : model) {
    ASSERT_TRUE(list.at(rebuilt.size()) == element);
    rebuilt.insert(rebuilt.size(), element);
  }
  EXPECT_EQ(list.hash(), rebuilt.hash());
}

TEST(WideElements, AHashOfMixedWidthsKeepsItsFields) {
  std::mt19937_64 random(1);
  LargeHash hash;
  std::map<std::string, std::string> model;
  for (int i = 0; i < 5000; ++i) {
    const std::string field = std::to_string(random() % 800);
    if (random() % 2 == 0) {
      hash.set(field, model[field] = of_any_width(random));
    } else {
      ASSERT_EQ(hash.erase(field), model.erase(field) > 0);
    }
  }
  ASSERT_EQ(hash.size(), model.size());
  for (const auto& [field, value] : hash.fields()) ASSERT_TRUE(model.at(field.name) == value);
}

TEST(WideElements, ReadingThemTakesATurnForEachMegabyteOrTwo) {
  Machine machine;
  machine.upgrade();
  for (int i = 0; i < 500; ++i) {
    const std::string wide = std::to_string(i) + std::string(kWideBytes, 'x');
    machine.run({"RPUSH", "list", wide});
    machine.run({"HSET", "hash", std::to_string(i), wide});
    machine.run({"SADD", "set", wide});
    machine.run({"ZADD", "sorted", "1", wide});
    machine.run({"XADD", "stream", "*", "field", wide});
  }
  for (const Argv& read : std::vector<Argv>{{"LRANGE", "list", "0", "-1"},
                                            {"SORT_RO", "list", "ALPHA"},
                                            {"HGETALL", "hash"},
                                            {"SMEMBERS", "set"},
                                            {"ZRANGE", "sorted", "0", "-1"},
                                            {"XRANGE", "stream", "-", "+"}}) {
    PauseCount budget;
    bool due = false;
    machine.state().read_encoded(encode_command(read), {}, due, &budget);
    EXPECT_GE(budget.take(), 5U) << read[0];
  }
}

}  // namespace kv_wide_elements_test
}  // namespace
}  // namespace synchrodb::testing
