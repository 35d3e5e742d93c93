// What Lua calls in the place of the C library (libc_for_lua.symbols names the pairs), so that a
// script has the same result on every node:
//
// - numbers are read and written, letters told apart and strings compared without regard to the
//   process' locale;
// - what is printed of an address is its place in the script's memory (arena.h);
// - copying and comparing strings and printing numbers count as the steps that they take.
#include "engine/scripting/runtime/libc_for_lua.h"

#include <locale.h>

#include <algorithm>
#include <cctype>
#include <cstdarg>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "engine/scripting/runtime/arena.h"
#include "engine/scripting/runtime/run.h"

namespace synchrodb {
namespace {

void count_steps(std::uint64_t steps) {
  if (ScriptRun* run = ScriptRun::current()) run->charge(steps);
}

void count_bytes(std::size_t bytes) {
  if (bytes < ScriptRun::kBytesPerStep) return;  // most copies: spares them the thread-local
  if (ScriptRun* run = ScriptRun::current()) run->charge_bytes(bytes);
}

locale_t plain_locale() {
  static const locale_t locale = newlocale(LC_ALL_MASK, "C", nullptr);
  return locale;
}

// A table of the "C" locale, from the function that returns the current locale's. These functions
// are part of the Linux Standard Base.
template <class Entry>
const Entry* plain_table(const Entry** (*current)()) {
  const locale_t before = uselocale(plain_locale());
  const Entry* const table = *current();
  uselocale(before);
  return table;
}

}  // namespace

double scripts::read_number(const char* text, char** end) {
  const double value = strtod_l(text, end, plain_locale());
  // Digits and blanks are passed one by one, also the blanks around what turns out to be no number.
  constexpr std::size_t kSlowerThanCopying = 16;
  const auto passed = static_cast<std::size_t>(*end - text) + std::strspn(*end, " \t\n\v\f\r");
  count_bytes(passed * kSlowerThanCopying);
  return value;
}

}  // namespace synchrodb

using synchrodb::count_bytes;
using synchrodb::count_steps;
using synchrodb::plain_locale;
using synchrodb::plain_table;

// NOLINTBEGIN(readability-identifier-naming): names in Lua's object
#pragma GCC diagnostic ignored "-Wmissing-declarations"
extern "C" {
#pragma GCC visibility push(hidden)

void* synchrodb_lua_memcpy(void* to, const void* from, std::size_t size) {
  count_bytes(size);
  return std::memcpy(to, from, size);
}

// Lua looks new strings up among those of the same hash: a hostile script has many of them.
int synchrodb_lua_memcmp(const void* a, const void* b, std::size_t size) {
  count_steps(1 + size / synchrodb::ScriptRun::kBytesPerStep);
  return std::memcmp(a, b, size);
}

// Lua calls it once for each zero byte of two strings.
int synchrodb_lua_strcoll(const char* a, const char* b) {
  count_steps(1 + std::strlen(a) / synchrodb::ScriptRun::kBytesPerStep);
  return std::strcmp(a, b);
}

double synchrodb_lua_strtod(const char* text, char** end) {
  return synchrodb::scripts::read_number(text, end);
}

int synchrodb_lua_sprintf(char* out, int, std::size_t size, const char* format, ...) {
  std::va_list arguments;
  va_start(arguments, format);
  int written = 0;
  if (std::strcmp(format, "%p") == 0) {
    const std::uint32_t place = synchrodb::Arena::place_of(va_arg(arguments, const void*));
    written = place == 0 ? std::snprintf(out, size, "(nil)")
                         : std::snprintf(out, size, "0x%08x", static_cast<unsigned>(place));
  } else {
    const locale_t before = uselocale(plain_locale());
    written = std::vsnprintf(out, size, format, arguments);
    uselocale(before);
  }
  va_end(arguments);
  constexpr std::uint64_t kStepsPerNumber = 32;
  count_steps(kStepsPerNumber + static_cast<std::uint64_t>(std::max(written, 0)));
  return written;
}

// The tables behind isalpha(), tolower() ...
const unsigned short** synchrodb_lua_ctype() {
  static const unsigned short* table = plain_table(&__ctype_b_loc);
  return &table;
}
const int** synchrodb_lua_to_lower() {
  static const int* table = plain_table(&__ctype_tolower_loc);
  return &table;
}
const int** synchrodb_lua_to_upper() {
  static const int* table = plain_table(&__ctype_toupper_loc);
  return &table;
}

// Named by functions that no script reaches: there are no files.
std::FILE* synchrodb_lua_stdin = nullptr;
std::FILE* synchrodb_lua_stdout = nullptr;
std::FILE* synchrodb_lua_stderr = nullptr;

#pragma GCC visibility pop
}
// NOLINTEND(readability-identifier-naming)
