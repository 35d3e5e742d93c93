// Strings of megabytes, which are made in turns and move instead of being copied.
#include <gtest/gtest.h>

#include <string>

#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_long_text_test {

constexpr std::size_t kLong = 2'500'001;

std::string pattern(std::size_t size, char first) {
  std::string text(size, first);
  for (std::size_t i = 0; i < size; i += 7) text[i] = static_cast<char>(first + i % 50);
  return text;
}

// What it holds can be saved and read back.
void expect_sound(Machine& machine, const std::string& key, const std::string& text) {
  EXPECT_TRUE(machine.read({"GET", key}).text() == text) << key;
  Machine copy;
  std::string bytes;
  machine.state().serialize(bytes);
  ASSERT_TRUE(copy.state().restore(bytes));
  EXPECT_EQ(copy.state().digest(), machine.state().digest());
}

TEST(LongText, GrowsToWhatIsWrittenFarBehindItsEnd) {
  Machine machine;
  machine.upgrade();
  std::string text = "abc";
  machine.run({"SET", "k", text, "PX", "100000"});
  machine.run({"SETRANGE", "k", std::to_string(kLong), "xyz"});
  text.resize(kLong);
  text += "xyz";
  expect_sound(machine, "k", text);
  EXPECT_EQ(machine.read({"PTTL", "k"}), Reply::integer(100'000));

  machine.run({"SETBIT", "k", std::to_string((2 * kLong) * 8 + 7), "1"});
  text.resize(2 * kLong);
  text += '\1';
  expect_sound(machine, "k", text);

  machine.run({"BITFIELD", "k", "SET", "u8", std::to_string(3 * kLong * 8), "65"});
  text.resize(3 * kLong);
  text += 'A';
  expect_sound(machine, "k", text);
}

TEST(LongText, IsCombinedBitByBitToTheEndOfTheLongest) {
  const std::string one = pattern(kLong, 'a');
  const std::string other = pattern(kLong / 2, '0');
  Machine machine;
  machine.upgrade();
  machine.run({"SET", "one", one});
  machine.run({"SET", "other", other});
  const auto expect = [&](const std::string& operation, auto combine) {
    Argv argv{"BITOP", operation, "result", "one"};
    if (operation != "NOT") argv.emplace_back("other");
    EXPECT_EQ(machine.run(argv), Reply::integer(kLong));
    std::string text = one;
    for (std::size_t i = 0; i < text.size(); ++i) {
      text[i] = static_cast<char>(combine(text[i], i < other.size() ? other[i] : '\0'));
    }
    expect_sound(machine, "result", text);
  };
  expect("AND", [](int a, int b) { return a & b; });
  expect("OR", [](int a, int b) { return a | b; });
  expect("XOR", [](int a, int b) { return a ^ b; });
  expect("NOT", [](int a, int) { return ~a; });
}

TEST(LongText, IsCopiedAndRenamed) {
  const std::string text = pattern(kLong, 'a');
  Machine machine;
  machine.upgrade();
  machine.run({"SET", "k", text, "PX", "100000"});
  machine.run({"SET", "old", "short"});
  machine.run({"COPY", "k", "old", "REPLACE"});
  machine.run({"APPEND", "k", "!"});
  expect_sound(machine, "old", text);
  machine.run({"RENAME", "old", "new"});
  expect_sound(machine, "new", text);
  EXPECT_EQ(machine.read({"PTTL", "new"}), Reply::integer(100'000));
  expect_sound(machine, "k", text + "!");
}

}  // namespace kv_long_text_test
}  // namespace
}  // namespace synchrodb::testing
