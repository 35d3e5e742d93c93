// The arguments of the commands that list fields behind the word FIELDS. Errors have the words of
// Redis 8. What only one of Redis and Valkey accepts is accepted.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "engine/commands/context.h"
#include "engine/commands/expiry_conditions.h"

namespace synchrodb::commands {

// How a time was given.
struct TimeUnit {
  bool in_seconds;
  bool absolute;
};

enum class Presence : std::uint8_t { kAny, kAbsent, kPresent };

struct FieldArguments {
  Args fields;  // of HSETEX: each with its value behind it
  // Nothing: the command names no expiry. kNoExpiry: PERSIST.
  std::optional<std::int64_t> expiry_ms;
  ExpiryConditions conditions;
  bool keeps_expiry = false;
  Presence of_fields = Presence::kAny;  // FNX, FXX
  Presence of_key = Presence::kAny;     // Valkey's NX and XX of HSETEX
};

// Each returns the error to answer with, if there is one.

// `key FIELDS count field...`
std::optional<Reply> parse_field_list(Args args, FieldArguments& parsed);
// HEXPIRE and its three relatives.
std::optional<Reply> parse_hexpire(Args args, TimeUnit unit, std::int64_t now_ms,
                                   FieldArguments& parsed);
std::optional<Reply> parse_hgetex(Args args, std::int64_t now_ms, FieldArguments& parsed);
std::optional<Reply> parse_hsetex(Args args, std::int64_t now_ms, FieldArguments& parsed);

}  // namespace synchrodb::commands
