// HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT HPERSIST HTTL HPTTL HEXPIRETIME HPEXPIRETIME HGETEX HSETEX
// HGETDEL
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "engine/commands/edit.h"
#include "engine/commands/hashes/field_arguments.h"
#include "engine/commands/hashes/rows.h"
#include "engine/commands/replies.h"
#include "engine/commands/reply_trial.h"
#include "engine/requests/errors.h"
#include "engine/types/hash.h"

namespace synchrodb::commands {
namespace {

// What is answered for one field.
constexpr std::int64_t kNoSuchField = -2;
constexpr std::int64_t kFieldHasNoExpiry = -1;
constexpr std::int64_t kConditionNotMet = 0;
constexpr std::int64_t kExpiryChanged = 1;
constexpr std::int64_t kFieldDeleted = 2;

std::optional<std::string_view> field_in(const CollectionEdit& edit, std::string_view field) {
  return edit.value() != nullptr ? hash::find(*edit.value(), field) : std::nullopt;
}

// An array of what `answer` gives for each field.
template <class Answer>
Reply for_each_field(WorkBudget* budget, Args fields, Answer answer) {
  std::vector<Reply> answers;
  answers.reserve(fields.size());
  for (const std::string_view field : fields) {
    if (budget != nullptr) budget->worked();
    add_element(budget, answers, answer(field));
  }
  return Reply::array(std::move(answers));
}

// Gives fields one expiry, which may be kNoExpiry. A time that has come deletes them.
class ExpiryChange {
 public:
  ExpiryChange(CollectionEdit& edit, std::int64_t expiry_ms, std::int64_t now_ms)
      : edit_(edit),
        expiry_ms_(expiry_ms),
        deletes_(expiry_ms != kNoExpiry && expiry_ms <= now_ms) {}

  bool deletes() const { return deletes_; }

  std::int64_t apply(std::string_view field, const ExpiryConditions& conditions = {}) {
    if (!field_in(edit_, field)) return kNoSuchField;
    const std::int64_t current_ms = hash::expiry_of(*edit_.value(), field);
    if (current_ms == kNoExpiry && expiry_ms_ == kNoExpiry) return kFieldHasNoExpiry;
    if (!conditions.permit(current_ms, expiry_ms_)) return kConditionNotMet;
    changed_ = true;
    if (deletes_) {
      hash::erase(edit_.write(), field);
      return kFieldDeleted;
    }
    hash::set_expiry(edit_.write(), field, expiry_ms_);
    return kExpiryChanged;
  }

  // After the last field.
  void tell() const {
    if (!changed_) return;
    const char* const changed = expiry_ms_ == kNoExpiry ? "hpersist" : "hexpire";
    edit_.tell(EventClass::kHash, deletes_ ? "hdel" : changed);
  }

 private:
  CollectionEdit& edit_;
  std::int64_t expiry_ms_;
  bool deletes_;
  bool changed_ = false;
};

Reply change_expiries(WriteContext& context, CollectionEdit& edit, const FieldArguments& parsed) {
  ExpiryChange change(edit, parsed.expiry_ms.value_or(kNoExpiry), context.now_ms);
  Reply reply = for_each_field(context.budget, parsed.fields, [&](std::string_view field) {
    return Reply::integer(change.apply(field, parsed.conditions));
  });
  change.tell();
  return reply;
}

Reply set_field_expiries(WriteContext& context, Args args, TimeUnit unit) {
  CollectionEdit edit(context, args[1], Type::kHash);
  if (edit.wrong_type()) return errors::wrong_type();
  FieldArguments parsed;
  if (auto error = parse_hexpire(args, unit, context.now_ms, parsed)) return std::move(*error);
  return change_expiries(context, edit, parsed);
}

Reply hexpire(WriteContext& context, Args args) {
  return set_field_expiries(context, args, {.in_seconds = true, .absolute = false});
}
Reply hpexpire(WriteContext& context, Args args) {
  return set_field_expiries(context, args, {.in_seconds = false, .absolute = false});
}
Reply hexpireat(WriteContext& context, Args args) {
  return set_field_expiries(context, args, {.in_seconds = true, .absolute = true});
}
Reply hpexpireat(WriteContext& context, Args args) {
  return set_field_expiries(context, args, {.in_seconds = false, .absolute = true});
}

Reply hpersist(WriteContext& context, Args args) {
  CollectionEdit edit(context, args[1], Type::kHash);
  if (edit.wrong_type()) return errors::wrong_type();
  FieldArguments parsed;
  if (auto error = parse_field_list(args, parsed)) return std::move(*error);
  return change_expiries(context, edit, parsed);
}

// Unlike TTL, Redis rounds these seconds up.
Reply field_expiries(const ReadContext& context, Args args, TimeUnit unit) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kHash)) return errors::wrong_type();
  FieldArguments parsed;
  if (auto error = parse_field_list(args, parsed)) return std::move(*error);
  const std::int64_t from_ms = unit.absolute ? 0 : std::max(context.now_ms, context.clock_ms);
  return for_each_field(context.budget, parsed.fields, [&](std::string_view field) {
    if (record == nullptr || !hash::find_live(record->value, field, context.now_ms)) {
      return Reply::integer(kNoSuchField);
    }
    const std::int64_t expiry_ms = hash::expiry_of(record->value, field);
    if (expiry_ms == kNoExpiry) return Reply::integer(kFieldHasNoExpiry);
    const std::int64_t ms = std::max<std::int64_t>(expiry_ms - from_ms, 0);
    return Reply::integer(unit.in_seconds ? (ms + 999) / 1000 : ms);
  });
}

Reply httl(const ReadContext& context, Args args) {
  return field_expiries(context, args, {.in_seconds = true, .absolute = false});
}
Reply hpttl(const ReadContext& context, Args args) {
  return field_expiries(context, args, {.in_seconds = false, .absolute = false});
}
Reply hexpiretime(const ReadContext& context, Args args) {
  return field_expiries(context, args, {.in_seconds = true, .absolute = true});
}
Reply hpexpiretime(const ReadContext& context, Args args) {
  return field_expiries(context, args, {.in_seconds = false, .absolute = true});
}

// A field that is named twice is gone the second time, so the reply is no larger than the hash.
Reply take_fields(WriteContext& context, CollectionEdit& edit, Args fields) {
  bool any = false;
  Reply reply = for_each_field(context.budget, fields, [&](std::string_view field) {
    Reply value = bulk_or_nil(field_in(edit, field));
    if (!value.is_nil()) any |= hash::erase(edit.write(), field);
    return value;
  });
  if (any) edit.tell(EventClass::kHash, "hdel");
  return reply;
}

Reply hgetdel(WriteContext& context, Args args) {
  CollectionEdit edit(context, args[1], Type::kHash);
  if (edit.wrong_type()) return errors::wrong_type();
  FieldArguments parsed;
  if (auto error = parse_field_list(args, parsed)) return std::move(*error);
  return take_fields(context, edit, parsed.fields);
}

Reply values_within_limit(const ReadContext& context, const CollectionEdit& edit, Args fields) {
  return reply_within_limit(context, [&](const ReadContext& pass, ReplyTrial& trial) {
    std::vector<Reply> values;
    values.reserve(fields.size());
    for (std::size_t i = 0; i < fields.size() && !trial.exceeded(); ++i) {
      pass.step();
      const std::optional<std::string_view> value = field_in(edit, fields[i]);
      if (trial.keeps(value.value_or("").size()))
        add_element(pass.budget, values, bulk_or_nil(value));
    }
    return Reply::array(std::move(values));
  });
}

Reply hgetex(WriteContext& context, Args args) {
  CollectionEdit edit(context, args[1], Type::kHash);
  if (edit.wrong_type()) return errors::wrong_type();
  FieldArguments parsed;
  if (auto error = parse_hgetex(args, context.now_ms, parsed)) return std::move(*error);
  ExpiryChange change(edit, parsed.expiry_ms.value_or(kNoExpiry), context.now_ms);
  if (change.deletes()) return take_fields(context, edit, parsed.fields);
  Reply values = values_within_limit(context.reading(), edit, parsed.fields);
  if (values.is_error() || !parsed.expiry_ms) return values;
  for (const std::string_view field : parsed.fields) {
    context.step();
    change.apply(field);
  }
  change.tell();
  return values;
}

bool is_as_wanted(Presence wanted, bool present) {
  return wanted == Presence::kAny || present == (wanted == Presence::kPresent);
}

Reply hsetex(WriteContext& context, Args args) {
  FieldArguments parsed;
  if (auto error = parse_hsetex(args, context.now_ms, parsed)) return std::move(*error);
  CollectionEdit edit(context, args[1], Type::kHash);
  if (edit.wrong_type()) return errors::wrong_type();
  const Args pairs = parsed.fields;
  if (!is_as_wanted(parsed.of_key, edit.value() != nullptr)) return Reply::integer(0);
  for (std::size_t i = 0; i < pairs.size() && parsed.of_fields != Presence::kAny; i += 2) {
    context.step();
    if (!is_as_wanted(parsed.of_fields, field_in(edit, pairs[i]).has_value()))
      return Reply::integer(0);
  }
  ExpiryChange change(edit, parsed.expiry_ms.value_or(kNoExpiry), context.now_ms);
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    context.step();
    if (parsed.expiry_ms || parsed.keeps_expiry) {
      hash::update(edit.write(), pairs[i], pairs[i + 1]);
    } else {
      hash::set(edit.write(), pairs[i], pairs[i + 1]);
    }
    if (parsed.expiry_ms) change.apply(pairs[i]);
  }
  edit.tell(EventClass::kHash, "hset");
  change.tell();
  return Reply::integer(1);
}

constexpr std::string_view kPerField = "O(N) where N is the number of specified fields";

constexpr CommandSpec kFieldExpiryRows[] = {
    command_row(CommandGroup::kHash, "hexpire", -6, kWrite | kFast, {key_at(1, "RW update")},
                &hexpire, kFieldExpiryLevel,
                "key seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
                "Sets the expiration time of hash fields in seconds.", "7.4.0", kPerField),
    command_row(CommandGroup::kHash, "hexpireat", -6, kWrite | kFast, {key_at(1, "RW update")},
                &hexpireat, kFieldExpiryLevel,
                "key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
                "Sets the expiration time of hash fields to a Unix timestamp.", "7.4.0", kPerField),
    command_row(CommandGroup::kHash, "hexpiretime", -5, kRead | kFast, {key_at(1, "RO access")},
                &hexpiretime, kFieldExpiryLevel, "key FIELDS numfields field [field ...]",
                "Returns the expiration time of hash fields as a Unix timestamp.", "7.4.0",
                kPerField),
    command_row(CommandGroup::kHash, "hgetdel", -5, kWrite | kFast, {key_at(1, "RW access delete")},
                &hgetdel, kFieldExpiryLevel, "key FIELDS numfields field [field ...]",
                "Returns the values of hash fields after deleting them.", "8.0.0", kPerField),
    command_row(CommandGroup::kHash, "hgetex", -5, kWrite | kFast, {key_at(1, "RW access update")},
                &hgetex, kFieldExpiryLevel,
                "key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                "unix-time-milliseconds | PERSIST] FIELDS numfields field [field ...]",
                "Returns the values of hash fields after setting their expiration time.", "8.0.0",
                kPerField),
    command_row(CommandGroup::kHash, "hpersist", -5, kWrite | kFast, {key_at(1, "RW update")},
                &hpersist, kFieldExpiryLevel, "key FIELDS numfields field [field ...]",
                "Removes the expiration time of hash fields.", "7.4.0", kPerField),
    command_row(CommandGroup::kHash, "hpexpire", -6, kWrite | kFast, {key_at(1, "RW update")},
                &hpexpire, kFieldExpiryLevel,
                "key milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
                "Sets the expiration time of hash fields in milliseconds.", "7.4.0", kPerField),
    command_row(CommandGroup::kHash, "hpexpireat", -6, kWrite | kFast, {key_at(1, "RW update")},
                &hpexpireat, kFieldExpiryLevel,
                "key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
                "Sets the expiration time of hash fields to a Unix milliseconds timestamp.",
                "7.4.0", kPerField),
    command_row(CommandGroup::kHash, "hpexpiretime", -5, kRead | kFast, {key_at(1, "RO access")},
                &hpexpiretime, kFieldExpiryLevel, "key FIELDS numfields field [field ...]",
                "Returns the expiration time of hash fields as a Unix milliseconds timestamp.",
                "7.4.0", kPerField),
    command_row(CommandGroup::kHash, "hpttl", -5, kRead | kReadsClock | kFast,
                {key_at(1, "RO access")}, &hpttl, kFieldExpiryLevel,
                "key FIELDS numfields field [field ...]",
                "Returns the time to live of hash fields in milliseconds.", "7.4.0", kPerField,
                "nondeterministic_output"),
    command_row(
        CommandGroup::kHash, "hsetex", -6, kWrite | kFast | kDenyOom, {key_at(1, "RW update")},
        &hsetex, kFieldExpiryLevel,
        "key [NX | XX] [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
        "unix-time-milliseconds | KEEPTTL] FIELDS numfields field value [field value ...]",
        "Sets the values and the expiration time of hash fields.", "8.0.0", kPerField),
    command_row(CommandGroup::kHash, "httl", -5, kRead | kReadsClock | kFast,
                {key_at(1, "RO access")}, &httl, kFieldExpiryLevel,
                "key FIELDS numfields field [field ...]",
                "Returns the time to live of hash fields in seconds.", "7.4.0", kPerField,
                "nondeterministic_output"),
};

}  // namespace

CommandRows field_expiry_rows() {
  return kFieldExpiryRows;
}

}  // namespace synchrodb::commands
