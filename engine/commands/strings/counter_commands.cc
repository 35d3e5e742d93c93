// INCR DECR INCRBY DECRBY INCRBYFLOAT
#include <charconv>
#include <cmath>
#include <limits>

#include "consensus/defects.h"
#include "engine/base/extended.h"
#include "engine/base/numbers.h"
#include "engine/commands/strings/rows.h"
#include "engine/requests/errors.h"

namespace synchrodb::commands {
namespace {

// Writes a new value and keeps the expiry.
void store(WriteContext& context, const KeyRef& key, Record* record, std::string_view value) {
  if (record != nullptr) {
    const bool forgets = defect(Defect::kIncrementDropsExpiry);
    context.keys.assign(*record, value, forgets ? kNoExpiry : record->expiry_ms, context.version);
  } else {
    context.keys.insert(key, value, kNoExpiry, context.version);
  }
}

Reply add(WriteContext& context, std::string_view name, std::int64_t increment) {
  const KeyRef key(name);
  Record* record = context.find(key);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  std::int64_t old = 0;
  if (record != nullptr) {
    const auto number = parse_integer(record->value.text());
    if (!number) return errors::not_integer();
    old = *number;
  }
  const auto sum = checked_add(old, increment);
  if (!sum) return errors::increment_overflow();
  char text[24];
  const auto end = std::to_chars(text, text + sizeof text, *sum).ptr;
  store(context, key, record, {text, static_cast<std::size_t>(end - text)});
  context.tell(EventClass::kString, "incrby", name);
  return Reply::integer(*sum);
}

Reply incr(WriteContext& context, Args args) {
  return add(context, args[1], 1);
}

Reply decr(WriteContext& context, Args args) {
  return add(context, args[1], -1);
}

Reply incrby(WriteContext& context, Args args) {
  const auto increment = parse_integer(args[2]);
  if (!increment) return errors::not_integer();
  return add(context, args[1], *increment);
}

Reply decrby(WriteContext& context, Args args) {
  const auto decrement = parse_integer(args[2]);
  if (!decrement) return errors::not_integer();
  if (*decrement == std::numeric_limits<std::int64_t>::min()) {
    return Reply::error("ERR decrement would overflow");
  }
  return add(context, args[1], -*decrement);
}

Reply incrbyfloat(WriteContext& context, Args args) {
  const KeyRef key(args[1]);
  Record* record = context.find(key);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  const auto old = record != nullptr ? parse_long_double(record->value.text()) : 0.0L;
  const auto increment = parse_long_double(args[2]);
  if (!old || !increment) return errors::not_float();
  const long double sum = extended::add(*old, *increment);
  if (std::isnan(sum) || std::isinf(sum)) {
    return Reply::error("ERR increment would produce NaN or Infinity");
  }
  std::string text = format_long_double(sum);
  store(context, key, record, text);
  context.tell(EventClass::kString, "incrbyfloat", args[1]);
  return Reply::bulk(std::move(text));
}

constexpr CommandSpec kCounterRows[] = {
    command_row(CommandGroup::kString, "decr", 2, kWrite | kFast | kDenyOom,
                {key_at(1, "RW access update")}, &decr, 0, "key",
                "Decrements the integer value of a key by one. Uses 0 as initial value if the key "
                "doesn't exist.",
                "1.0.0", "O(1)"),
    command_row(CommandGroup::kString, "decrby", 3, kWrite | kFast | kDenyOom,
                {key_at(1, "RW access update")}, &decrby, 0, "key decrement",
                "Decrements a number from the integer value of a key. Uses 0 as initial value if "
                "the key doesn't exist.",
                "1.0.0", "O(1)"),
    command_row(CommandGroup::kString, "incr", 2, kWrite | kFast | kDenyOom,
                {key_at(1, "RW access update")}, &incr, 0, "key",
                "Increments the integer value of a key by one. Uses 0 as initial value if the key "
                "doesn't exist.",
                "1.0.0", "O(1)"),
    command_row(CommandGroup::kString, "incrby", 3, kWrite | kFast | kDenyOom,
                {key_at(1, "RW access update")}, &incrby, 0, "key increment",
                "Increments the integer value of a key by a number. Uses 0 as initial value if the "
                "key doesn't exist.",
                "1.0.0", "O(1)"),
    command_row(CommandGroup::kString, "incrbyfloat", 3, kWrite | kFast | kDenyOom,
                {key_at(1, "RW access update")}, &incrbyfloat, 0, "key increment",
                "Increments the floating point value of a key by a number. Uses 0 as initial value "
                "if the key doesn't exist.",
                "2.6.0", "O(1)"),
};

}  // namespace

CommandRows counter_rows() {
  return kCounterRows;
}

}  // namespace synchrodb::commands
