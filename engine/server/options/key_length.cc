#include "engine/server/options/key_length.h"

#include <algorithm>
#include <string>

namespace synchrodb {
namespace {

// Behind the string that begins at `at`; npos: it does not end.
std::size_t end_of_string(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string triple(3, quote);
  const bool long_string = text.substr(at, 3) == triple;
  for (std::size_t i = at + (long_string ? 3 : 1); i < text.size(); ++i) {
    if (text[i] == '\\' && quote == '"') {
      ++i;
    } else if (long_string ? text.substr(i, 3) == triple : text[i] == quote) {
      return i + (long_string ? 3 : 1);
    } else if (text[i] == '\n' && !long_string) {
      break;
    }
  }
  return std::string_view::npos;
}

bool is_part_of_key(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' ||
         c == '-' || c == ' ' || c == '\t';
}

}  // namespace

std::optional<std::size_t> line_of_long_key(std::string_view text) {
  std::size_t dots = 0;
  for (std::size_t i = 0; i < text.size();) {
    const char c = text[i];
    if (c == '"' || c == '\'') {
      i = end_of_string(text, i);
      if (i == std::string_view::npos) return std::nullopt;
      continue;
    }
    if (c == '#') {
      i = std::min(text.find('\n', i), text.size());
      continue;
    }
    if (c == '.') {
      if (++dots >= kMaxKeyParts) {
        const auto before = text.substr(0, i);
        return 1 + static_cast<std::size_t>(std::count(before.begin(), before.end(), '\n'));
      }
    } else if (!is_part_of_key(c)) {
      dots = 0;
    }
    ++i;
  }
  return std::nullopt;
}

}  // namespace synchrodb
