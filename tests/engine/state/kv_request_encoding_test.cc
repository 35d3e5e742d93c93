// Small requests are encoded in a buffer of fixed size, and larger ones in a string.
#include <gtest/gtest.h>

#include <limits>
#include <string>

#include "engine/requests/command.h"

namespace synchrodb {
namespace {
namespace kv_request_encoding_test {

constexpr std::uint64_t kLongestNumber = std::numeric_limits<std::uint64_t>::max();

// Whichever part grows, it crosses the limit of that buffer.
TEST(RequestEncoding, IsTheSameForSmallAndLargeRequests) {
  Request base = one_command({"GET", "k"});
  base.session = SessionId{kLongestNumber};
  base.sequence = kLongestNumber;
  base.transaction = true;
  Request longer_argument = base;
  Request more_arguments = base;
  Request more_commands = base;
  Request more_watched = base;
  for (int i = 0; i < 1'200; ++i) {
    longer_argument.commands[0][1] += 'k';
    more_arguments.commands[0].emplace_back();
    more_commands.commands.push_back({""});
    more_watched.watched.push_back({"w", kLongestNumber});
    for (const Request* request :
         {&longer_argument, &more_arguments, &more_commands, &more_watched}) {
      ASSERT_TRUE(decode(encode(*request)).value() == *request) << i;
    }
  }
}

}  // namespace kv_request_encoding_test
}  // namespace
}  // namespace synchrodb
