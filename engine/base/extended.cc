#include "engine/base/extended.h"

#include <algorithm>
#include <cerrno>
#include <cfenv>
#include <cmath>
#include <cstdlib>
#include <limits>

namespace synchrodb::extended {
namespace {

using Limits = std::numeric_limits<long double>;

constexpr int kSignificandBits = 64;
constexpr bool kNative = Limits::digits == kSignificandBits;
static_assert(kNative || Limits::digits == 113, "long double is x87's or IEEE 754's binary128");

// Rounds to nearest, ties to even. `value` was rounded once already, which may have made a tie of
// what was none: `excess()` has the sign of the exact result minus `value`.
template <class Excess>
long double narrow(long double value, Excess excess) {
  if (kNative || value == 0 || !std::isfinite(value)) return value;
  const int exponent = std::max(std::ilogb(value), Limits::min_exponent - 1);  // or subnormal
  const int shift = kSignificandBits - 1 - exponent;
  long double significand = std::ldexp(value, shift);
  if (significand - std::floor(significand) == 0.5L) {
    const long double rest = excess();
    if (rest != 0) significand += std::copysign(0.25L, rest);
  }
  return std::ldexp(std::rint(significand), -shift);
}

long double parse_towards(int direction, const char* text) {
  std::fesetround(direction);
  const long double value = std::strtold(text, nullptr);
  std::fesetround(FE_TONEAREST);
  return value;
}

}  // namespace

long double parse(const char* text, char** end) {
  const long double wide = std::strtold(text, end);
  const long double value = narrow(wide, [&] {
    return (parse_towards(FE_UPWARD, text) - wide) + (parse_towards(FE_DOWNWARD, text) - wide);
  });
  if (value != wide && (value == 0 || std::isinf(value))) errno = ERANGE;
  return value;
}

long double add(long double a, long double b) {
  const long double sum = a + b;
  // Dekker's Fast2Sum, which is exact.
  return narrow(sum, [&] { return std::fabs(a) >= std::fabs(b) ? b - (sum - a) : a - (sum - b); });
}

long double multiply(long double a, unsigned long factor) {
  return narrow(a * static_cast<long double>(factor), [] { return 0.0L; });  // fits 113 bits
}

}  // namespace synchrodb::extended
