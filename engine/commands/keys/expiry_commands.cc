// EXPIRE PEXPIRE EXPIREAT PEXPIREAT TTL PTTL EXPIRETIME PEXPIRETIME PERSIST
#include <algorithm>
#include <limits>

#include "engine/base/numbers.h"
#include "engine/commands/expiry_conditions.h"
#include "engine/commands/keys/rows.h"
#include "engine/requests/errors.h"

namespace synchrodb::commands {
namespace {

// Null on success, else the error to answer with.
std::optional<Reply> parse_conditions(Args options, ExpiryConditions& conditions) {
  for (const std::string_view option : options) {
    if (conditions.take(option)) continue;
    // Redis prints it as C does.
    return Reply::error("ERR Unsupported option " +
                        std::string(option.substr(0, option.find('\0'))));
  }
  return conditions.conflict();
}

Reply expire_generic(WriteContext& context, Args args, std::int64_t base_ms, bool in_seconds,
                     std::string_view command) {
  constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
  constexpr std::int64_t kMin = std::numeric_limits<std::int64_t>::min();
  ExpiryConditions conditions;
  if (auto error = parse_conditions(args.subspan(3), conditions)) return std::move(*error);
  const auto number = parse_integer(args[2]);
  if (!number) return errors::not_integer();
  if (in_seconds && (*number > kMax / 1000 || *number < kMin / 1000)) {
    return errors::invalid_expire(command);
  }
  const auto when = checked_add(in_seconds ? *number * 1000 : *number, base_ms);
  if (!when) return errors::invalid_expire(command);
  const KeyRef key(args[1]);
  Record* record = context.find(key);
  if (record == nullptr || !conditions.permit(record->expiry_ms, *when)) {
    return Reply::integer(0);
  }
  if (*when <= context.now_ms) {
    context.keys.erase(key);
    context.tell(EventClass::kGeneric, "del", args[1]);
  } else {
    context.keys.set_expiry(*record, *when, context.version);
    context.tell(EventClass::kGeneric, "expire", args[1]);
  }
  return Reply::integer(1);
}

Reply ttl_generic(const ReadContext& context, Args args, bool in_seconds, bool absolute) {
  const Record* record = context.find(args[1]);
  if (record == nullptr) return Reply::integer(-2);
  if (record->expiry_ms == kNoExpiry) return Reply::integer(-1);
  const std::int64_t left = absolute ? record->expiry_ms : context.left_ms(*record);
  return Reply::integer(in_seconds ? left / 1000 + (left % 1000 >= 500 ? 1 : 0) : left);
}

Reply expire(WriteContext& context, Args args) {
  return expire_generic(context, args, context.now_ms, true, "expire");
}
Reply pexpire(WriteContext& context, Args args) {
  return expire_generic(context, args, context.now_ms, false, "pexpire");
}
Reply expireat(WriteContext& context, Args args) {
  return expire_generic(context, args, 0, true, "expireat");
}
Reply pexpireat(WriteContext& context, Args args) {
  return expire_generic(context, args, 0, false, "pexpireat");
}

Reply ttl(const ReadContext& context, Args args) {
  return ttl_generic(context, args, true, false);
}
Reply pttl(const ReadContext& context, Args args) {
  return ttl_generic(context, args, false, false);
}
Reply expiretime(const ReadContext& context, Args args) {
  return ttl_generic(context, args, true, true);
}
Reply pexpiretime(const ReadContext& context, Args args) {
  return ttl_generic(context, args, false, true);
}

Reply persist(WriteContext& context, Args args) {
  Record* record = context.find(KeyRef(args[1]));
  if (record == nullptr || record->expiry_ms == kNoExpiry) return Reply::integer(0);
  context.keys.set_expiry(*record, kNoExpiry, context.version);
  context.tell(EventClass::kGeneric, "persist", args[1]);
  return Reply::integer(1);
}

constexpr CommandSpec kExpiryRows[] = {
    command_row(CommandGroup::kGeneric, "expire", -3, kWrite | kFast | kKeyspaceCategory,
                {key_at(1, "RW update")}, &expire, 0, "key seconds [NX | XX | GT | LT]",
                "Sets the expiration time of a key in seconds.", "1.0.0", "O(1)"),
    command_row(CommandGroup::kGeneric, "expireat", -3, kWrite | kFast | kKeyspaceCategory,
                {key_at(1, "RW update")}, &expireat, 0, "key unix-time-seconds [NX | XX | GT | LT]",
                "Sets the expiration time of a key to a Unix timestamp.", "1.2.0", "O(1)"),
    command_row(CommandGroup::kGeneric, "expiretime", 2, kRead | kFast | kKeyspaceCategory,
                {key_at(1, "RO access")}, &expiretime, 0, "key",
                "Returns the expiration time of a key as a Unix timestamp.", "7.0.0", "O(1)"),
    command_row(CommandGroup::kGeneric, "persist", 2, kWrite | kFast | kKeyspaceCategory,
                {key_at(1, "RW update")}, &persist, 0, "key",
                "Removes the expiration time of a key.", "2.2.0", "O(1)"),
    command_row(CommandGroup::kGeneric, "pexpire", -3, kWrite | kFast | kKeyspaceCategory,
                {key_at(1, "RW update")}, &pexpire, 0, "key milliseconds [NX | XX | GT | LT]",
                "Sets the expiration time of a key in milliseconds.", "2.6.0", "O(1)"),
    command_row(
        CommandGroup::kGeneric, "pexpireat", -3, kWrite | kFast | kKeyspaceCategory,
        {key_at(1, "RW update")}, &pexpireat, 0, "key unix-time-milliseconds [NX | XX | GT | LT]",
        "Sets the expiration time of a key to a Unix milliseconds timestamp.", "2.6.0", "O(1)"),
    command_row(CommandGroup::kGeneric, "pexpiretime", 2, kRead | kFast | kKeyspaceCategory,
                {key_at(1, "RO access")}, &pexpiretime, 0, "key",
                "Returns the expiration time of a key as a Unix milliseconds timestamp.", "7.0.0",
                "O(1)"),
    command_row(CommandGroup::kGeneric, "pttl", 2, kRead | kReadsClock | kFast | kKeyspaceCategory,
                {key_at(1, "RO access")}, &pttl, 0, "key",
                "Returns the expiration time in milliseconds of a key.", "2.6.0", "O(1)",
                "nondeterministic_output"),
    command_row(CommandGroup::kGeneric, "ttl", 2, kRead | kReadsClock | kFast | kKeyspaceCategory,
                {key_at(1, "RO access")}, &ttl, 0, "key",
                "Returns the expiration time in seconds of a key.", "1.0.0", "O(1)",
                "nondeterministic_output"),
};

}  // namespace

CommandRows expiry_rows() {
  return kExpiryRows;
}

}  // namespace synchrodb::commands
