// How an operator's command ends early. Private to this folder: Administrator returns a Result.
#pragma once

#include <string>
#include <utility>

namespace synchrodb {

struct CommandRefused {
  std::string why;  // a sentence for the operator
};

[[noreturn]] inline void refuse(std::string why) {
  throw CommandRefused{std::move(why)};
}

inline void require(bool holds, const char* why) {
  if (!holds) refuse(why);
}

}  // namespace synchrodb
