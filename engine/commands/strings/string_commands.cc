// GET MGET STRLEN GETRANGE GETDEL GETSET MSET MSETNX SETNX APPEND SETRANGE
#include <algorithm>
#include <optional>

#include "consensus/defects.h"
#include "engine/base/numbers.h"
#include "engine/commands/named_bytes.h"
#include "engine/commands/replies.h"
#include "engine/commands/reply_trial.h"
#include "engine/commands/strings/rows.h"
#include "engine/keyspace/keys_ahead.h"
#include "engine/requests/errors.h"

namespace synchrodb::commands {
namespace {

// Of a string.
Reply bulk_or_nil(const Record* record) {
  return record != nullptr ? bulk(record->value.text()) : Reply::nil();
}

void put_all(WriteContext& context, Args args) {
  KeysAhead ahead(context.keys, args, 1, 2);
  for (std::size_t i = 1; i < args.size(); i += 2) {
    context.put(ahead.at(i), args[i + 1]);
    context.tell(EventClass::kString, "set", args[i]);
  }
}

bool too_long(std::size_t size, std::size_t more) {
  return size > kMaxStringBytes || more > kMaxStringBytes - size;
}

Reply get(const ReadContext& context, Args args) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  return bulk_or_nil(record);
}

Reply mget(const ReadContext& context, Args args) {
  return reply_within_limit(context, [args](const ReadContext& pass, ReplyTrial& trial) {
    std::vector<Reply> values;
    values.reserve(args.size() - 1);
    KeysAhead ahead(pass.keys, args, 1);
    for (std::size_t i = 1; i < args.size() && !trial.exceeded(); ++i) {
      const Record* record = pass.find(ahead.at(i));
      if (!suits(record, Type::kString)) record = nullptr;
      if (trial.keeps(record != nullptr ? record->value.text().size() : 0)) {
        values.push_back(bulk_or_nil(record));
      }
    }
    return Reply::array(std::move(values));
  });
}

Reply strlen(const ReadContext& context, Args args) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  if (record == nullptr) return Reply::integer(0);
  return Reply::integer(static_cast<std::int64_t>(record->value.text().size()));
}

Reply getrange(const ReadContext& context, Args args) {
  const auto start = parse_integer(args[2]);
  const auto end = parse_integer(args[3]);
  if (!start || !end) return errors::not_integer();
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  if (record == nullptr) return Reply::bulk("");
  // Negative positions count from the end; both ends are included.
  const auto size = static_cast<std::int64_t>(record->value.text().size());
  if (*start < 0 && *end < 0 && *start > *end) return Reply::bulk("");
  const std::int64_t first = *start < 0 ? std::max<std::int64_t>(*start + size, 0) : *start;
  const std::int64_t last =
      *end < 0 ? std::max<std::int64_t>(*end + size, 0) : std::min(*end, size - 1);
  if (first > last || size == 0) return Reply::bulk("");
  return bulk(record->value.text().substr(static_cast<std::size_t>(first),
                                          static_cast<std::size_t>(last - first + 1)));
}

Reply getdel(WriteContext& context, Args args) {
  const KeyRef key(args[1]);
  const Record* record = context.find(key);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  if (record == nullptr) return Reply::nil();
  Reply value = bulk(context.keys.take(key).text());
  context.tell(EventClass::kGeneric, "del", args[1]);
  return value;
}

Reply getset(WriteContext& context, Args args) {
  const KeyRef key(args[1]);
  const Record* record = context.find(key);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  Reply old = bulk_or_nil(record);
  context.put(key, args[2]);
  context.tell(EventClass::kString, "set", args[1]);
  return old;
}

Reply mset(WriteContext& context, Args args) {
  if (args.size() % 2 == 0) return errors::wrong_arity("mset");
  put_all(context, args);
  return Reply::ok();
}

Reply msetnx(WriteContext& context, Args args) {
  if (args.size() % 2 == 0) return errors::wrong_arity("msetnx");
  KeysAhead ahead(context.keys, args, 1, 2);
  for (std::size_t i = 1; i < args.size(); i += 2) {
    const KeyRef& key = ahead.at(i);
    if (context.find(key) == nullptr) {
      if (defect(Defect::kMsetnxSetsSome)) context.put(key, args[i + 1]);
      continue;
    }
    return Reply::integer(0);
  }
  put_all(context, args);
  return Reply::integer(1);
}

Reply setnx(WriteContext& context, Args args) {
  const KeyRef key(args[1]);
  if (context.find(key) != nullptr) return Reply::integer(0);
  context.keys.insert(key, args[2], kNoExpiry, context.version);
  context.tell(EventClass::kString, "set", args[1]);
  return Reply::integer(1);
}

Reply append(WriteContext& context, Args args) {
  const KeyRef key(args[1]);
  Record* record = context.find(key);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  if (record == nullptr) {
    record = &context.keys.insert(key, args[2], kNoExpiry, context.version);
  } else {
    if (too_long(record->value.text().size(), args[2].size())) return errors::string_too_long();
    context.keys.append(*record, args[2], context.version);
  }
  context.tell(EventClass::kString, "append", args[1]);
  return Reply::integer(static_cast<std::int64_t>(record->value.text().size()));
}

Reply setrange(WriteContext& context, Args args) {
  const auto offset = parse_integer(args[2]);
  if (!offset) return errors::not_integer();
  if (*offset < 0) return errors::offset_out_of_range();
  const KeyRef key(args[1]);
  const std::string_view bytes = args[3];
  Record* record = context.find(key);
  if (!suits(record, Type::kString)) return errors::wrong_type();
  const std::size_t size = record != nullptr ? record->value.text().size() : 0;
  if (bytes.empty()) return Reply::integer(static_cast<std::int64_t>(size));
  const auto at = static_cast<std::size_t>(*offset);
  if (too_long(at, bytes.size())) return errors::string_too_long();
  if (!context.may_lengthen(record, at + bytes.size())) return context.growth->refusal();
  if (record == nullptr) record = &context.keys.insert(key, "", kNoExpiry, context.version);
  context.lengthen(*record, at + bytes.size());
  context.keys.overwrite(*record, at, bytes, context.version);
  context.tell(EventClass::kString, "setrange", args[1]);
  return Reply::integer(static_cast<std::int64_t>(record->value.text().size()));
}

std::size_t bytes_of_strings(const ReadContext& context, Args args) {
  return sum_in_turns(context.budget, args.subspan(1), [&](std::string_view key) {
    const Value* held = live_value(context, key, Type::kString);
    return held != nullptr ? held->text().size() : 0;
  });
}

constexpr CommandSpec kStringRows[] = {
    command_row(CommandGroup::kString, "append", 3, kWrite | kFast | kDenyOom,
                {key_at(1, "RW insert")}, &append, 0, "key value",
                "Appends a string to the value of a key. Creates the key if it doesn't exist.",
                "2.0.0", "O(1)"),
    command_row(CommandGroup::kString, "get", 2, kRead | kFast, {key_at(1, "RO access")}, &get, 0,
                "key", "Returns the string value of a key.", "1.0.0", "O(1)")
        .with_hooks({.named_bytes = &bytes_of_strings}),
    command_row(CommandGroup::kString, "getdel", 2, kWrite | kFast, {key_at(1, "RW access delete")},
                &getdel, 0, "key", "Returns the string value of a key after deleting the key.",
                "6.2.0", "O(1)"),
    command_row(CommandGroup::kString, "getrange", 4, kRead, {key_at(1, "RO access")}, &getrange, 0,
                "key start end", "Returns a substring of the string stored at a key.", "2.4.0",
                "O(N) in the length of the returned string"),
    command_row(CommandGroup::kString, "getset", 3, kWrite | kFast | kDenyOom,
                {key_at(1, "RW access update")}, &getset, 0, "key value",
                "Returns the previous string value of a key after setting it to a new value.",
                "1.0.0", "O(1)"),
    command_row(CommandGroup::kString, "mget", -2, kRead | kFast | kKeyByKey,
                {keys_from(1, "RO access")}, &mget, 0, "key [key ...]",
                "Atomically returns the string values of one or more keys.", "1.0.0",
                "O(N) in the number of keys", "request_policy:multi_shard")
        .with_hooks({.named_bytes = &bytes_of_strings}),
    command_row(CommandGroup::kString, "mset", -3, kWrite | kDenyOom,
                {keys_from(1, "OW update", -1, 2)}, &mset, 0, "key value [key value ...]",
                "Atomically creates or modifies the string values of one or more keys.", "1.0.1",
                "O(N) in the number of keys",
                "request_policy:multi_shard response_policy:all_succeeded"),
    command_row(
        CommandGroup::kString, "msetnx", -3, kWrite | kDenyOom, {keys_from(1, "OW insert", -1, 2)},
        &msetnx, 0, "key value [key value ...]",
        "Atomically modifies the string values of one or more keys only when all keys don't exist.",
        "1.0.1", "O(N) in the number of keys",
        "request_policy:multi_shard response_policy:agg_min"),
    command_row(CommandGroup::kString, "setnx", 3, kWrite | kFast | kDenyOom,
                {key_at(1, "OW insert")}, &setnx, 0, "key value",
                "Set the string value of a key only when the key doesn't exist.", "1.0.0", "O(1)"),
    command_row(CommandGroup::kString, "setrange", 4, kWrite | kDenyOom | kAmplifies,
                {key_at(1, "RW update")}, &setrange, 0, "key offset value",
                "Overwrites a part of a string value with another by an offset. Creates the key if "
                "it doesn't exist.",
                "2.2.0", "O(N) in the length of the new part"),
    command_row(CommandGroup::kString, "strlen", 2, kRead | kFast, {key_at(1, "RO")}, &strlen, 0,
                "key", "Returns the length of a string value.", "2.2.0", "O(1)"),
    command_row(CommandGroup::kString, "substr", 4, kRead, {key_at(1, "RO access")}, &getrange, 1,
                "key start end", "The former name of GETRANGE.", "1.0.0",
                "O(N) in the length of the returned string"),
};

}  // namespace

CommandRows string_rows() {
  return kStringRows;
}

}  // namespace synchrodb::commands
