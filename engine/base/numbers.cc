#include "engine/base/numbers.h"

#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "engine/base/extended.h"

namespace synchrodb {
namespace {

constexpr std::size_t kMaxLongDoubleChars = 5 * 1024;

// All of a text of bounded length, unless that is NaN. Sets errno as `parse` does.
template <class Number>
std::optional<Number> parse_whole(Number (*parse)(const char*, char**), std::string_view text) {
  if (text.size() >= kMaxLongDoubleChars) return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const Number value = parse(terminated.c_str(), &end);
  if (end != terminated.c_str() + terminated.size() || std::isnan(value)) return std::nullopt;
  return value;
}

template <class Number>
std::optional<Number> parse_with(Number (*parse)(const char*, char**), std::string_view text) {
  if (text.empty() || std::isspace(static_cast<unsigned char>(text.front())) != 0) {
    return std::nullopt;
  }
  const std::optional<Number> value = parse_whole(parse, text);
  if (value && errno == ERANGE && (std::isinf(*value) || *value == 0)) return std::nullopt;
  return value;
}

}  // namespace

std::optional<std::int64_t> parse_integer(std::string_view text) {
  const bool negative = !text.empty() && text.front() == '-';
  const std::string_view digits = text.substr(negative ? 1 : 0);
  if (digits.empty() || digits.size() > 19) return std::nullopt;
  if (digits.front() == '0' && (digits.size() > 1 || negative)) return std::nullopt;
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<long double> parse_long_double(std::string_view text) {
  return parse_with(&extended::parse, text);
}

std::optional<double> parse_double(std::string_view text) {
  return parse_with(&std::strtod, text);
}

std::optional<double> parse_score_bound(std::string_view text) {
  return parse_whole(&std::strtod, text);
}

std::string format_double(double value) {
  if (std::isnan(value)) return "nan";  // some are written with a sign otherwise
  char text[40];
  return std::string(
      text, std::to_chars(text, text + sizeof text, value, std::chars_format::general, 17).ptr);
}

std::string format_long_double(long double value) {
  std::array<char, kMaxLongDoubleChars> buffer;
  const int size = std::snprintf(buffer.data(), buffer.size(), "%.17Lf", value);
  std::string_view text(buffer.data(), static_cast<std::size_t>(size));
  if (text.find('.') != std::string_view::npos) {
    while (text.back() == '0') text.remove_suffix(1);
    if (text.back() == '.') text.remove_suffix(1);
  }
  return std::string(text == "-0" ? "0" : text);
}

std::optional<std::int64_t> checked_add(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  if (__builtin_add_overflow(a, b, &sum)) return std::nullopt;
  return sum;
}

}  // namespace synchrodb
