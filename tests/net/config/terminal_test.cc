#include "net/log/terminal.h"

#include <gtest/gtest.h>

namespace synchrodb::net {
namespace {
namespace terminal_test {

TEST(Terminal, NoControlCharacterPasses) {
  EXPECT_EQ(without_controls("a\x1b[31mb\x7f\rc"), "a\\x1b[31mb\\x7f\\x0dc");
  EXPECT_EQ(without_controls("\xc2\x9b\x32J"), "\\x9b2J");
  EXPECT_EQ(without_controls("two\r\nlines\tand ü, 漢, \xff"), "two\r\nlines\tand ü, 漢, \xff");
}

}  // namespace terminal_test
}  // namespace
}  // namespace synchrodb::net
