// SADD SREM SISMEMBER SMISMEMBER SCARD SMEMBERS SMOVE SPOP SRANDMEMBER SSCAN
#include <limits>
#include <optional>

#include "consensus/defects.h"
#include "engine/base/numbers.h"
#include "engine/commands/edit.h"
#include "engine/commands/handlers.h"
#include "engine/commands/replies.h"
#include "engine/commands/reply_trial.h"
#include "engine/commands/scan_names.h"
#include "engine/commands/scan_options.h"
#include "engine/requests/errors.h"
#include "engine/types/set.h"

namespace synchrodb::commands {
namespace {

bool holds_member(const Record* set, std::string_view member) {
  return set != nullptr && set::contains(set->value, member);
}

std::vector<std::size_t> draw_ranks(const ReadContext& context, const Value& set,
                                    std::int64_t count) {
  return Draws(context.entropy).ranks(count, set.size(), [&] { context.step(); });
}

// As far as the trial keeps them.
std::vector<Reply> members_at_ranks(const ReadContext& context, const Value& set,
                                    std::span<const std::size_t> ranks, ReplyTrial& trial) {
  std::vector<Reply> drawn;
  drawn.reserve(ranks.size());
  set::for_ranks(set, ranks, [&](std::string_view member) {
    if (context.budget != nullptr) context.budget->worked(Draws::kUnits);
    if (trial.keeps(member.size())) add_element(context.budget, drawn, bulk(member));
  });
  return drawn;
}

}  // namespace

Reply sadd(WriteContext& context, Args args) {
  CollectionEdit edit(context, args[1], Type::kSet);
  if (edit.wrong_type()) return errors::wrong_type();
  std::int64_t added = 0;
  for (const std::string_view member : args.subspan(2)) {
    context.step();
    if (edit.value() != nullptr && set::contains(*edit.value(), member)) continue;
    added += set::add(edit.write(), member);
  }
  if (added > 0) edit.tell(EventClass::kSet, "sadd");
  return Reply::integer(added);
}

Reply srem(WriteContext& context, Args args) {
  CollectionEdit edit(context, args[1], Type::kSet);
  if (edit.wrong_type()) return errors::wrong_type();
  std::int64_t gone = 0;
  for (const std::string_view member : args.subspan(2)) {
    context.step();
    if (edit.value() == nullptr || !set::contains(*edit.value(), member)) continue;
    gone += set::remove(edit.write(), member);
  }
  if (gone > 0) edit.tell(EventClass::kSet, "srem");
  return Reply::integer(gone);
}

Reply sismember(const ReadContext& context, Args args) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kSet)) return errors::wrong_type();
  return Reply::integer(holds_member(record, args[2]));
}

Reply smismember(const ReadContext& context, Args args) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kSet)) return errors::wrong_type();
  std::vector<Reply> found;
  found.reserve(args.size() - 2);
  for (const std::string_view member : args.subspan(2)) {
    context.step();
    add_element(context.budget, found, Reply::integer(holds_member(record, member)));
  }
  return Reply::array(std::move(found));
}

Reply scard(const ReadContext& context, Args args) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kSet)) return errors::wrong_type();
  return size_of(record != nullptr ? &record->value : nullptr);
}

Reply smembers(const ReadContext& context, Args args) {
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kSet)) return errors::wrong_type();
  std::vector<Reply> members;
  if (record != nullptr) {
    members.reserve(record->value.size());
    set::for_each(record->value, [&](std::string_view member) {
      context.step();
      add_bulk(context.budget, members, member);
      return true;
    });
  }
  return Reply::set(std::move(members));
}

Reply smove(WriteContext& context, Args args) {
  const std::string_view member = args[3];
  CollectionEdit from(context, args[1], Type::kSet);
  if (from.value() == nullptr) return Reply::integer(0);
  if (from.wrong_type()) return errors::wrong_type();
  if (defect(Defect::kSmoveToItselfSucceeds) && args[1] == args[2]) return Reply::integer(1);
  if (args[1] == args[2]) return Reply::integer(set::contains(*from.value(), member));
  CollectionEdit to(context, args[2], Type::kSet);
  if (to.wrong_type()) return errors::wrong_type();
  if (!set::contains(*from.value(), member)) return Reply::integer(0);
  set::remove(from.write(), member);
  from.tell(EventClass::kSet, "srem");
  from.finish();
  if (to.value() == nullptr || !set::contains(*to.value(), member)) {
    set::add(to.write(), member);
    to.tell(EventClass::kSet, "sadd");
  }
  return Reply::integer(1);
}

// Which members go is a function of the log: the same on every node.
Reply spop(WriteContext& context, Args args) {
  if (args.size() > 3) return errors::syntax();
  const bool many = args.size() == 3;
  const auto count = many ? parse_integer(args[2]) : 1;
  if (!count || *count < 0) return errors::not_positive();
  CollectionEdit edit(context, args[1], Type::kSet);
  if (edit.wrong_type()) return errors::wrong_type();
  if (edit.value() == nullptr) return many ? Reply::set({}) : Reply::nil();
  const ReadContext reading = context.reading();
  ReplyTrial all = ReplyTrial::keeping_all();  // each member comes once
  std::vector<Reply> gone =
      members_at_ranks(reading, *edit.value(), draw_ranks(reading, *edit.value(), *count), all);
  for (const Reply& member : gone) {
    context.step();
    set::remove(edit.write(), member.text());
  }
  if (!gone.empty()) edit.tell(EventClass::kSet, "spop");
  return many ? Reply::set(std::move(gone)) : std::move(gone[0]);
}

Reply srandmember(const ReadContext& context, Args args) {
  if (args.size() > 3) return errors::syntax();
  const bool many = args.size() == 3;
  const auto count = many ? parse_integer(args[2]) : 1;
  if (!count) return errors::not_integer();
  if (*count == std::numeric_limits<std::int64_t>::min()) return errors::too_negative();
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kSet)) return errors::wrong_type();
  if (record == nullptr) return many ? Reply::array({}) : Reply::nil();
  if (*count < -Draws::kMaxRepeated) return errors::out_of_range();
  const std::vector<std::size_t> ranks = draw_ranks(context, record->value, *count);
  Reply drawn = reply_within_limit(context, [&](const ReadContext& pass, ReplyTrial& trial) {
    return Reply::array(members_at_ranks(pass, record->value, ranks, trial));
  });
  return many ? std::move(drawn) : only_element(std::move(drawn));
}

Reply sscan(const ReadContext& context, Args args) {
  const auto cursor = parse_cursor(args[2].empty() ? "0" : args[2]);
  if (!cursor) return Reply::error("ERR invalid cursor");
  const Record* record = context.find(args[1]);
  if (!suits(record, Type::kSet)) return errors::wrong_type();
  if (record == nullptr) return scan_reply(0, {});
  ScanOptions options;
  if (auto error = parse_scan_options(args.subspan(3), options)) return std::move(*error);
  if (options.type) return errors::syntax();

  std::vector<Reply> found;
  const auto visit = [&](std::string_view member) {
    context.step();
    if (options.matches(member)) add_element(context.budget, found, bulk(member));
    return true;
  };
  std::uint64_t rest = 0;
  if (record->value.packed() != nullptr) {
    set::for_each(record->value, visit);
  } else {
    rest = scan_names(record->value.as<LargeSet>().members(), *cursor, options.count,
                      [&](const Name& member) { visit(member.name); });
  }
  return scan_reply(rest, std::move(found));
}

}  // namespace synchrodb::commands
