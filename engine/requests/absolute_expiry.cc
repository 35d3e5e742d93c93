#include "engine/requests/absolute_expiry.h"

#include <algorithm>
#include <vector>

#include "engine/base/ascii.h"
#include "engine/base/numbers.h"
#include "engine/requests/command.h"

namespace synchrodb {
namespace {

bool move(std::string& number, Duration by, bool in_seconds) {
  const auto value = parse_integer(number);
  if (!value) return false;
  const std::int64_t unit = in_seconds ? seconds(1).ns : milliseconds(1).ns;
  const auto moved = checked_add(*value, by.ns / unit);
  if (!moved) return false;
  number = std::to_string(*moved);
  return true;
}

// The options of SET from `at` on, of which GETEX has some. The value after IFEQ is any text.
bool move_options(std::vector<std::string>& argv, std::size_t at, Duration by) {
  bool moved = false;
  while (at + 1 < argv.size()) {
    const bool exat = equals_ignoring_case(argv[at], "exat");
    const bool pxat = equals_ignoring_case(argv[at], "pxat");
    if (exat || pxat) moved = move(argv[at + 1], by, exat) || moved;
    at += exat || pxat || equals_ignoring_case(argv[at], "ifeq") ? 2 : 1;
  }
  return moved;
}

bool restores_until(const std::vector<std::string>& argv) {
  return equals_ignoring_case(argv[0], "restore") && argv[2] != "0" && argv.size() > 4 &&
         std::any_of(argv.begin() + 4, argv.end(), [](const std::string& option) {
           return equals_ignoring_case(option, "absttl");
         });
}

bool move(std::vector<std::string>& argv, Duration by) {
  if (argv.size() < 3) return false;
  if (restores_until(argv)) return move(argv[2], by, false);
  const std::string& name = argv[0];
  if (equals_ignoring_case(name, "set")) return move_options(argv, 3, by);
  if (equals_ignoring_case(name, "getex")) return move_options(argv, 2, by);
  const bool expireat = equals_ignoring_case(name, "expireat");
  return (expireat || equals_ignoring_case(name, "pexpireat")) && move(argv[2], by, expireat);
}

}  // namespace

void move_absolute_expiry(std::string& payload, Duration by) {
  Result<Request> request = decode(payload);
  if (!request) return;
  bool moved = false;
  for (auto& argv : request.value().commands) moved = move(argv, by) || moved;
  if (moved) payload = encode(request.value());
}

}  // namespace synchrodb
