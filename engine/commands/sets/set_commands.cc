// SADD SREM SISMEMBER SMISMEMBER SCARD SMEMBERS SMOVE SPOP SRANDMEMBER SSCAN
#include <limits>
#include <optional>

#include "consensus/defects.h"
#include "engine/base/numbers.h"
#include "engine/commands/edit.h"
#include "engine/commands/replies.h"
#include "engine/commands/reply_trial.h"
#include "engine/commands/scan_names.h"
#include "engine/commands/scan_options.h"
#include "engine/commands/sets/rows.h"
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

constexpr CommandSpec kSetRows[] = {
    command_row(CommandGroup::kSet, "sadd", -3, kWrite | kFast | kDenyOom, {key_at(1, "RW insert")},
                &sadd, 1, "key member [member ...]", "Adds one or more members to a set.", "1.0.0",
                "O(1) for each element added, so O(N) to add N elements when the command is called "
                "with multiple arguments"),
    command_row(CommandGroup::kSet, "scard", 2, kRead | kFast, {key_at(1, "RO")}, &scard, 1, "key",
                "Gets the number of members in a set.", "1.0.0", "O(1)"),
    command_row(CommandGroup::kSet, "sismember", 3, kRead | kFast, {key_at(1, "RO")}, &sismember, 1,
                "key member", "Determines if a given value is a member of a set.", "1.0.0", "O(1)"),
    command_row(CommandGroup::kSet, "smembers", 2, kRead, {key_at(1, "RO access")}, &smembers, 1,
                "key", "Gets all the members in a set.", "1.0.0",
                "O(N) where N is the set cardinality", "nondeterministic_output_order"),
    command_row(CommandGroup::kSet, "smismember", -3, kRead | kFast, {key_at(1, "RO access")},
                &smismember, 1, "key member [member ...]",
                "Returns the membership associated with the given elements for a set.", "6.2.0",
                "O(N) where N is the number of elements being checked for membership"),
    command_row(CommandGroup::kSet, "smove", 4, kWrite | kFast,
                {key_at(1, "RW access delete"), key_at(2, "RW insert")}, &smove, 1,
                "source destination member", "Moves a member from one set to another.", "1.0.0",
                "O(1)"),
    command_row(
        CommandGroup::kSet, "spop", -2, kWrite | kFast, {key_at(1, "RW access delete")}, &spop, 1,
        "key [count]", "Removes and returns one or multiple random members from a set.", "1.0.0",
        "Without the count argument O(1), otherwise O(N) where N is the value of the passed count",
        "nondeterministic_output"),
    command_row(CommandGroup::kSet, "srandmember", -2, kRead, {key_at(1, "RO access")},
                &srandmember, 1, "key [count]", "Gets one or multiple random members from a set.",
                "1.0.0",
                "Without the count argument O(1), otherwise O(N) where N is the absolute value of "
                "the passed count",
                "nondeterministic_output"),
    command_row(CommandGroup::kSet, "srem", -3, kWrite | kFast, {key_at(1, "RW delete")}, &srem, 1,
                "key member [member ...]", "Removes one or more members from a set.", "1.0.0",
                "O(N) where N is the number of members to be removed"),
    command_row(CommandGroup::kSet, "sscan", -3, kRead, {key_at(1, "RO access")}, &sscan, 1,
                "key cursor [MATCH pattern] [COUNT count]", "Iterates over the members of a set.",
                "2.8.0", "O(1) for every call, O(N) for a complete iteration",
                "nondeterministic_output"),
};

}  // namespace

CommandRows set_rows() {
  return kSetRows;
}

}  // namespace synchrodb::commands
