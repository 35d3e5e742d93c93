// Bits of strings against a row of booleans.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_bits_test {

RC_GTEST_PROP(Bits, AreARowOfBooleans, ()) {
  Machine machine;
  machine.upgrade();
  const auto bytes = *rc::gen::inRange<std::size_t>(1, 40);
  machine.run({"SET", "b", std::string(bytes, '\0')});
  std::vector<bool> model(bytes * 8);
  for (int i = *rc::gen::inRange(0, 60); i > 0; --i) {
    const auto at = *rc::gen::inRange<std::size_t>(0, model.size());
    const bool on = *rc::gen::arbitrary<bool>();
    RC_ASSERT(machine.run({"SETBIT", "b", std::to_string(at), on ? "1" : "0"}) ==
              Reply::integer(model[at]));
    model[at] = on;
  }
  const auto from = *rc::gen::inRange<std::size_t>(0, model.size());
  const auto to = *rc::gen::inRange<std::size_t>(from, model.size());
  const auto begin = model.begin() + static_cast<std::ptrdiff_t>(from);
  const auto end = model.begin() + static_cast<std::ptrdiff_t>(to) + 1;
  const Argv range{std::to_string(from), std::to_string(to), "BIT"};
  Argv count{"BITCOUNT", "b"};
  count.insert(count.end(), range.begin(), range.end());
  RC_ASSERT(machine.read(count) == Reply::integer(std::count(begin, end, true)));
  for (const bool wanted : {false, true}) {
    Argv position{"BITPOS", "b", wanted ? "1" : "0"};
    position.insert(position.end(), range.begin(), range.end());
    const auto found = std::find(begin, end, wanted);
    RC_ASSERT(machine.read(position) == Reply::integer(found == end ? -1 : found - model.begin()));
  }
}

RC_GTEST_PROP(Bits, TheOnlyOneIsFoundInALongString, (bool wanted)) {
  Machine machine;
  machine.upgrade();
  const auto bits = 8 * *rc::gen::resize(100, rc::gen::inRange(1, 300));
  const auto draw = [](int from, int end) {
    return *rc::gen::resize(100, rc::gen::inRange(from, end));
  };
  const int at = draw(0, bits);
  const int from = draw(0, bits);
  const int to = draw(from, bits);
  const std::string bit = wanted ? "1" : "0";
  machine.run(
      {"SET", "b", std::string(static_cast<std::size_t>(bits / 8), wanted ? '\0' : '\xff')});
  machine.run({"SETBIT", "b", std::to_string(at), bit});
  RC_ASSERT(machine.read({"BITPOS", "b", bit}) == Reply::integer(at));
  RC_ASSERT(machine.read({"BITPOS", "b", bit, std::to_string(from), std::to_string(to), "BIT"}) ==
            Reply::integer(from <= at && at <= to ? at : -1));
}

// Single elements are added in place, and many by decoding all registers.
TEST(HyperLogLog, IsTheSameWhetherElementsComeSinglyOrTogether) {
  Machine machine;
  machine.upgrade();
  for (int batch = 0; batch < 60; ++batch) {
    Argv together{"PFADD", "together"};
    for (int i = 0; i < 100; ++i) {
      together.push_back(std::to_string(batch * 90 + i));
      const Reply before = machine.read({"GET", "singly"});
      const std::int64_t changed = machine.run({"PFADD", "singly", together.back()}).number();
      ASSERT_EQ(changed == 1, machine.read({"GET", "singly"}) != before);
    }
    machine.run(together);
    ASSERT_EQ(machine.read({"GET", "singly"}), machine.read({"GET", "together"})) << batch;
    ASSERT_EQ(machine.read({"PFCOUNT", "singly"}), machine.read({"PFCOUNT", "singly", "together"}));
  }
  EXPECT_EQ(machine.read({"STRLEN", "singly"}), Reply::integer(12'304));  // it has become dense
}

TEST(Bits, FieldsOfAnyWidthOverflowAsAsked) {
  Machine machine;
  machine.upgrade();
  const auto integers = [&](Argv argv) {
    argv.insert(argv.begin(), {"BITFIELD", "f"});
    return to_string(machine.run(argv));
  };
  EXPECT_EQ(integers({"SET", "i5", "3", "-7", "GET", "i5", "3", "GET", "u5", "3"}),
            "1) (integer) 0\n2) (integer) -7\n3) (integer) 25");
  EXPECT_EQ(integers({"INCRBY", "u8", "#2", "300", "OVERFLOW", "SAT", "INCRBY", "u8", "#2", "300",
                      "OVERFLOW", "FAIL", "INCRBY", "u8", "#2", "1"}),
            "1) (integer) 44\n2) (integer) 255\n3) (nil)");
  EXPECT_EQ(integers({"SET", "i64", "1", "-9223372036854775808", "GET", "i64", "1"}),
            "1) (integer) 3603440452826562560\n2) (integer) -9223372036854775808");
}

}  // namespace kv_bits_test
}  // namespace
}  // namespace synchrodb::testing
