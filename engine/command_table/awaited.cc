#include "engine/command_table/awaited.h"

#include <algorithm>

#include "engine/command_table/command_table.h"
#include "engine/commands/streams/stream_read.h"
#include "engine/requests/request_reader.h"

namespace synchrodb {
namespace {

Type type_of(CommandGroup group) {
  if (group == CommandGroup::kStream) return Type::kStream;
  return group == CommandGroup::kList ? Type::kList : Type::kSortedSet;
}

std::optional<Offer> offer_of(Args args) {
  const CommandSpec* command = find_command(args[0]);
  if (command == nullptr || !command->accepts(args.size()) || !command->has(kDenyOom)) {
    return std::nullopt;
  }
  if (command->has(kAddsEntry)) return Offer{args[1], Type::kStream, 1};
  const bool list = command->group == CommandGroup::kList;
  if ((!list && command->group != CommandGroup::kSortedSet) || command->first_key != 1) {
    return std::nullopt;
  }
  const Type type = type_of(command->group);
  // LMOVE and its relatives.
  if (command->last_key == 2) return list ? std::optional(Offer{args[2], type, 1}) : std::nullopt;
  if (command->last_key != 1) return std::nullopt;
  const std::size_t added = args.size() - 2;
  return Offer{args[1], type, list ? added : added / 2};
}

}  // namespace

bool may_wait_to_take(const CommandSpec& command) {
  return command.has(kBlocking) || (command.has(kBlockOption) && command.has(kWrite));
}

std::optional<Sought> sought_by(std::string_view payload) {
  RequestHead head;
  RequestViews views;
  if (!read_request(payload, head, views)) return std::nullopt;
  if (head.waiting != Waiting::kFirst && head.waiting != Waiting::kAgain) return std::nullopt;
  const Args args(views.arguments);
  const CommandSpec* command = find_command(args[0]);
  if (command == nullptr || !may_wait_to_take(*command) || !command->accepts(args.size())) {
    return std::nullopt;
  }
  Sought sought{head.database, type_of(command->group), {}, head.waiting == Waiting::kFirst};
  if (sought.type == Type::kStream) {
    StreamReading reading;
    if (parse_reading(args, true, reading)) return std::nullopt;
    sought.group = reading.group;
  }
  for (const std::size_t at : key_positions(*command, args)) {
    sought.keys.push_back(args[at]);
    if (command->has(kDenyOom)) break;  // the other key is where the element goes
  }
  std::sort(sought.keys.begin(), sought.keys.end());
  sought.keys.erase(std::unique(sought.keys.begin(), sought.keys.end()), sought.keys.end());
  return sought;
}

Prospect prospect_of(std::string_view payload) {
  Prospect prospect;
  RequestHead head;
  RequestViews views;
  if (!read_request(payload, head, views)) return prospect;
  prospect.database = head.database;
  if (head.waiting == Waiting::kLast || head.waiting == Waiting::kOver) {
    prospect.ended = RequestName{head.session, head.sequence};
  }
  if (head.waiting == Waiting::kOver) return prospect;
  Args rest(views.arguments);
  for (const std::size_t count : views.counts) {
    if (const auto offer = offer_of(rest.first(count))) prospect.offers.push_back(*offer);
    rest = rest.subspan(count);
  }
  return prospect;
}

}  // namespace synchrodb
