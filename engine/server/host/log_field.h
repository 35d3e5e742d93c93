// One named value of a line in the server's log.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace synchrodb {

struct LogField {
  LogField(std::string_view field, std::string text) : name(field), value(std::move(text)) {}
  LogField(std::string_view field, const char* text) : name(field), value(text) {}
  LogField(std::string_view field, std::uint64_t number)
      : name(field), value(std::to_string(number)) {}

  std::string_view name;
  std::string value;
};

}  // namespace synchrodb
