// GET MGET STRLEN GETRANGE GETDEL GETSET MSET MSETNX SETNX APPEND SETRANGE
#include <algorithm>
#include <optional>

#include "consensus/defects.h"
#include "engine/base/numbers.h"
#include "engine/commands/handlers.h"
#include "engine/commands/replies.h"
#include "engine/commands/reply_trial.h"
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

}  // namespace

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
  if (record == nullptr) record = &context.keys.insert(key, "", kNoExpiry, context.version);
  context.lengthen(*record, at + bytes.size());
  context.keys.overwrite(*record, at, bytes, context.version);
  context.tell(EventClass::kString, "setrange", args[1]);
  return Reply::integer(static_cast<std::int64_t>(record->value.text().size()));
}

}  // namespace synchrodb::commands
