// A request that only reads, as commands for each group that has some of its keys.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/router/routes.h"

namespace synchrodb {

class SplitRead {
 public:
  using Command = std::vector<std::string>;
  using Replies = std::map<GroupId, std::vector<Reply>>;  // one for each of commands()

  // Nothing unless each command reads, and either stays within a group or answers for each key by
  // itself, as MGET, EXISTS and TOUCH do.
  static std::optional<SplitRead> of(const Request& request, const Routes& routes);

  const std::map<GroupId, std::vector<Command>>& commands() const { return commands_; }
  // What one group with all the keys would have answered.
  Reply join(Replies replies) const;

 private:
  // What one group does of a command.
  struct Piece {
    GroupId group;
    std::size_t number;               // among that group's commands
    std::vector<std::size_t> places;  // of its keys among the command's, if that is split
  };

  bool add(const Command& argv, const Routes& routes);
  void add_by_keys(const Command& argv, const SlotMap& map);
  static Reply join(const std::vector<Piece>& pieces, Replies& replies);

  bool transaction_ = false;
  std::map<GroupId, std::vector<Command>> commands_;
  std::vector<std::vector<Piece>> pieces_;  // of each command
};

}  // namespace synchrodb
