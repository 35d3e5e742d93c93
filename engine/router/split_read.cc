#include "engine/router/split_read.h"
#include "engine/command_table/routing.h"

#include <utility>

namespace synchrodb {

std::optional<SplitRead> SplitRead::of(const Request& request, const Routes& routes) {
  const bool pipeline = !request.transaction && request.commands.size() != 1;
  if (pipeline || !request.watched.empty()) return std::nullopt;
  SplitRead read;
  read.transaction_ = request.transaction;
  for (const Command& argv : request.commands) {
    if (!read.add(argv, routes)) return std::nullopt;
  }
  return read;
}

bool SplitRead::add(const Command& argv, const Routes& routes) {
  const CommandSpec* command = find_command(argv[0]);
  if (command == nullptr || !command->accepts(argv.size())) return false;
  if (!command->has(kRead) || command->has(kCondition)) return false;
  if (command->has(kReadsClock)) return false;  // A fingerprint does not show that time has passed.
  const RoutingScope scope = routing_scope_of(argv);
  if (scope.runs_script) return false;
  if (const GroupId group = routes.group_for(scope)) {
    pieces_.push_back({{group, commands_[group].size(), {}}});
    commands_[group].push_back(argv);
    return true;
  }
  if (!command->has(kKeyByKey)) return false;
  add_by_keys(argv, routes.map);
  return true;
}

void SplitRead::add_by_keys(const Command& argv, const SlotMap& map) {
  std::map<GroupId, std::vector<std::size_t>> places;
  for (std::size_t place = 0; place + 1 < argv.size(); ++place) {
    places[map.owner(hash_slot(argv[place + 1]))].push_back(place);
  }
  std::vector<Piece>& pieces = pieces_.emplace_back();
  for (auto& [group, own] : places) {
    std::vector<Command>& commands = commands_[group];
    Command& part = commands.emplace_back(1, argv[0]);
    for (const std::size_t place : own) part.push_back(argv[place + 1]);
    pieces.push_back({group, commands.size() - 1, std::move(own)});
  }
}

Reply SplitRead::join(Replies replies) const {
  std::vector<Reply> all;
  all.reserve(pieces_.size());
  for (const std::vector<Piece>& pieces : pieces_) all.push_back(join(pieces, replies));
  return transaction_ ? Reply::array(std::move(all)) : std::move(all.front());
}

// Counts are added up, and values go to the places of their keys.
Reply SplitRead::join(const std::vector<Piece>& pieces, Replies& replies) {
  std::size_t keys = 0;
  for (const Piece& piece : pieces) keys += piece.places.size();
  std::uint64_t count = 0;
  std::vector<Reply> values;
  for (const Piece& piece : pieces) {
    Reply& reply = replies.at(piece.group).at(piece.number);
    if (pieces.size() == 1 || reply.is_error()) return std::move(reply);
    if (reply.kind() == Reply::Kind::kInteger) {
      count += static_cast<std::uint64_t>(reply.number());
      continue;
    }
    if (!reply.has_elements() || reply.elements().size() != piece.places.size()) {
      return Reply::error("ERR malformed answer of another group");
    }
    values.resize(keys);
    std::vector<Reply> some = std::move(reply).elements();
    for (std::size_t i = 0; i < some.size(); ++i) values[piece.places[i]] = std::move(some[i]);
  }
  return values.empty() ? Reply::integer(static_cast<std::int64_t>(count))
                        : Reply::array(std::move(values));
}

}  // namespace synchrodb
