// A Text is the string that was written to it, whatever its size was before.
#include "engine/types/text.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "engine/types/hash.h"
#include "engine/types/value.h"

namespace synchrodb {
namespace {
namespace kv_text_test {

// Around the sizes at which it moves, too.
std::string some_bytes() {
  const int around = *rc::gen::element(0, 11, 12, 13, 16, 17, 128, 129, 160, 1'000, 70'000);
  const int size = std::max(0, around + *rc::gen::inRange(-1, 2));
  return std::string(static_cast<std::size_t>(size), *rc::gen::inRange('a', 'z'));
}

RC_GTEST_PROP(Text, IsWhatAStringWouldBe, ()) {
  Text text;
  std::string model;
  for (int step = 0; step < 20; ++step) {
    const std::string bytes = some_bytes();
    switch (*rc::gen::inRange(0, 7)) {
      case 0:
        text.assign(bytes);
        model = bytes;
        break;
      case 1:
        text.append(bytes);
        model.append(bytes);
        break;
      case 2: {
        const std::size_t size = *rc::gen::inRange<std::size_t>(0, model.size() + 40);
        text.resize(size);
        model.resize(size);
        break;
      }
      case 3: {
        const std::size_t from = *rc::gen::inRange<std::size_t>(0, model.size() + 1);
        const std::size_t count = *rc::gen::inRange<std::size_t>(0, model.size() - from + 1);
        text.replace(from, count, bytes);
        model.replace(from, count, bytes);
        break;
      }
      case 4: {
        Text copy(text);
        text.assign("gone");
        text = std::move(copy);
        break;
      }
      case 5:
        if (!model.empty()) {
          const std::size_t from = *rc::gen::inRange<std::size_t>(0, model.size());
          text.assign(text.view().substr(from));
          model.erase(0, from);
        }
        break;
      default: {
        const Text copy = text;
        text = Text(bytes);
        text = copy;
        break;
      }
    }
    RC_ASSERT(text.view() == model);
    RC_ASSERT((text.size() <= 12 ? text.heap_bytes() == 0 : text.heap_bytes() >= text.size()));
  }
}

TEST(Value, HoldsOneOfThreeAndMoves) {
  std::vector<Value> values;
  values.emplace_back("short");
  values.emplace_back(std::string(1'000, 'x'));
  values.push_back(Value::empty(Type::kHash));
  hash::set(values.back(), "field", "value");
  values.push_back(Value::empty(Type::kHash));
  hash::set(values.back(), "field", std::string(100, 'y'));  // too long for a packed one
  const std::vector<Value> copies = values;
  for (Value& value : values) {
    Value moved = std::move(value);
    value = Value("other");
    std::swap(moved, value);
    EXPECT_EQ(moved.text(), "other");
  }
  for (const std::vector<Value>* each : {&copies, &std::as_const(values)}) {
    EXPECT_EQ((*each)[0].text(), "short");
    EXPECT_EQ((*each)[1].text(), std::string(1'000, 'x'));
    EXPECT_NE((*each)[2].packed(), nullptr);
    EXPECT_EQ(hash::find((*each)[2], "field"), "value");
    EXPECT_NE((*each)[3].large(), nullptr);
    EXPECT_EQ(hash::find((*each)[3], "field"), std::string(100, 'y'));
  }
}

}  // namespace kv_text_test
}  // namespace
}  // namespace synchrodb
