#include "engine/server/commands/subscriber_mode.h"

#include "engine/command_table/command_table.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/server_table.h"

namespace synchrodb {

std::optional<Reply> answer_to_subscriber(const std::vector<std::string>& argv) {
  const CommandSpec* spec = find_command(argv[0]);
  if (spec == nullptr) {
    const ServerCommand* command = find_server_command(argv[0]);
    if (command != nullptr) spec = &command->spec;
  }
  if (spec == nullptr || !spec->accepts(argv.size())) return std::nullopt;
  if (spec->name == "ping" && argv.size() <= 2) {
    return Reply::array({bulk("pong"), bulk(argv.size() == 2 ? argv[1] : "")});
  }
  if (spec->has(kWhileSubscribed)) return std::nullopt;
  return Reply::error("ERR Can't execute '" + std::string(spec->name) +
                      "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                      "in this context");
}

}  // namespace synchrodb
