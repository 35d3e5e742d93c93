// sin(), exp(), pow() and the like, for Lua (libc_for_lua.symbols).
//
// The C library has them in several versions, takes what suits the processor, and their last digits
// differ. These are computed in integers, with twice the digits that a double has, and rounded.
#ifndef __clang_analyzer__
#include <boost/multiprecision/cpp_bin_float.hpp>
#endif
#include <cmath>

#include "engine/scripting/runtime/run.h"

namespace synchrodb {
namespace {

#ifdef __clang_analyzer__  // which would read Boost's numbers for minutes
using Wide = long double;
#else
using Wide = boost::multiprecision::cpp_bin_float_quad;
#endif

constexpr std::uint64_t kStepsPerFunction = 1500;  // some 10 microseconds

void count_function() {
  if (ScriptRun* run = ScriptRun::current()) run->charge(kStepsPerFunction);
}

// What a function has for zero, infinity and NaN, the standard says, and all libraries agree.
bool is_special(double x) {
  return x == 0 || !std::isfinite(x);
}

template <class Function>
double rounded(Function function, double (*standard)(double), double x) {
  if (is_special(x)) return standard(x);
  count_function();
  return static_cast<double>(function(Wide(x)));
}

// Boost's reduction of angles differs between its versions, in the last digits from about 1e15 on.
// Replicas must agree whatever they were built with, so angles are reduced here. The results are
// those of Boost 1.74, which earlier releases have: they take an angle above kHugeAngle for 0.
constexpr double kHugeAngle = 0x1p112;

// An angle without its sign and its whole half turns, mirrored into the first quadrant.
struct ReducedAngle {
  explicit ReducedAngle(const Wide& x) {
    static const Wide pi = acos(Wide(-1));
    half_turns = trunc(fabs(x) / pi);
    whole = half_turns * pi;
    odd = fmod(half_turns, Wide(2)) != 0;
    angle = fabs(x) - whole;
    mirrored = angle > pi / 2;
    if (mirrored) angle = pi - angle;
    complement = pi / 2 - angle;
  }

  Wide half_turns;
  Wide whole;  // the angle of these
  Wide angle;
  Wide complement;
  bool odd;
  bool mirrored;
};

Wide wide_sine(const Wide& x) {
  const ReducedAngle reduced(x);
  if (reduced.whole > kHugeAngle) return 0;
  const Wide value = sin(reduced.angle);
  return reduced.odd != (x < 0) ? -value : value;
}

Wide wide_cosine(const Wide& x) {
  const ReducedAngle reduced(x);
  if (reduced.half_turns > kHugeAngle) return 1;
  const Wide value = reduced.angle < 0.1 ? cos(reduced.angle) : sin(reduced.complement);
  return reduced.odd != reduced.mirrored ? -value : value;
}

Wide wide_tangent(const Wide& x) {
  return wide_sine(x) / wide_cosine(x);
}

// Powers that take no rounding, or one. Nothing: neither.
bool simple_power(double x, double y, double& power) {
  constexpr double kExact = 9007199254740992.0;  // whole numbers have all their digits up to here
  if (is_special(x) || is_special(y)) {
    power = std::pow(x, y);
  } else if (y == 1) {
    power = x;
  } else if (y == 2) {
    power = x * x;
  } else if (y == 0.5 && x > 0) {
    power = std::sqrt(x);
  } else if (x == 2 && std::trunc(y) == y && std::fabs(y) < 2000) {
    power = std::ldexp(1, static_cast<int>(y));
  } else if (y > 0 && y < 54 && std::trunc(y) == y && std::trunc(x) == x) {
    power = 1;
    for (int i = 0; i < static_cast<int>(y) && std::fabs(power) <= kExact; ++i) power *= x;
    return std::fabs(power) <= kExact;
  } else {
    return false;
  }
  return true;
}

}  // namespace
}  // namespace synchrodb

#define SYNCHRODB_FOR_LUA extern "C" __attribute__((visibility("hidden")))

#define SYNCHRODB_ROUNDED(name, function)                                                       \
  SYNCHRODB_FOR_LUA double synchrodb_lua_##name(double x);                                      \
  double synchrodb_lua_##name(double x) {                                                       \
    return synchrodb::rounded(                                                                  \
        [](const synchrodb::Wide& wide) -> synchrodb::Wide { return function(wide); }, &(name), \
        x);                                                                                     \
  }
SYNCHRODB_ROUNDED(acos, acos)
SYNCHRODB_ROUNDED(asin, asin)
SYNCHRODB_ROUNDED(atan, atan)
SYNCHRODB_ROUNDED(cos, synchrodb::wide_cosine)
SYNCHRODB_ROUNDED(cosh, cosh)
SYNCHRODB_ROUNDED(exp, exp)
SYNCHRODB_ROUNDED(log, log)
SYNCHRODB_ROUNDED(log10, log10)
SYNCHRODB_ROUNDED(sin, synchrodb::wide_sine)
SYNCHRODB_ROUNDED(sinh, sinh)
SYNCHRODB_ROUNDED(tan, synchrodb::wide_tangent)
SYNCHRODB_ROUNDED(tanh, tanh)

SYNCHRODB_FOR_LUA double synchrodb_lua_atan2(double y, double x);
double synchrodb_lua_atan2(double y, double x) {
  if (synchrodb::is_special(x) || synchrodb::is_special(y)) return std::atan2(y, x);
  synchrodb::count_function();
  // NOLINTNEXTLINE(readability-redundant-casting): not with Boost's Wide
  return static_cast<double>(atan2(synchrodb::Wide(y), synchrodb::Wide(x)));
}

SYNCHRODB_FOR_LUA double synchrodb_lua_pow(double x, double y);
double synchrodb_lua_pow(double x, double y) {
  double power = 0;
  if (synchrodb::simple_power(x, y, power)) return power;
  synchrodb::count_function();
  // NOLINTNEXTLINE(readability-redundant-casting): not with Boost's Wide
  return static_cast<double>(pow(synchrodb::Wide(x), synchrodb::Wide(y)));
}
