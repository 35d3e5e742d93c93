#include "engine/server/commands/acl/data_source.h"

#include <algorithm>

#include "engine/base/hash_slot.h"
#include "engine/commands/command_keys.h"
#include "engine/server/commands/call/replies.h"

namespace synchrodb {
namespace {

bool names_one_slot(const CommandSpec& command, const std::vector<std::string>& argv) {
  const std::vector<std::size_t> keys = key_positions(command, argv);
  return !keys.empty() && std::ranges::all_of(keys, [&](std::size_t at) {
    return hash_slot(argv[at]) == hash_slot(argv[keys[0]]);
  });
}

// Even after READONLY, a leader serves the server's own reads such as OBJECT, those over several
// groups, and those of a group that this node lacks.
bool is_read_locally(ServerContext& context, const CommandSpec& command,
                     const std::vector<std::string>& argv) {
  if (find_command(argv[0]) == nullptr) return false;
  const std::vector<GroupFacts> groups = context.groups();
  return groups.size() <= 1 ||
         (std::ranges::all_of(groups, &GroupFacts::local) && names_one_slot(command, argv));
}

// Whether the client would hear of what others do.
bool starts_listening(const CommandSpec& command, const std::vector<std::string>& argv) {
  if (command.name == "client|tracking")
    return std::ranges::any_of(argv, [](const std::string& word) { return is(word, "BCAST"); });
  return command.name == "monitor" ||
         (command.name.ends_with("subscribe") && !command.name.ends_with("unsubscribe"));
}

}  // namespace

DataSource data_source_of(ServerContext& context, const ClientState& client,
                          const CommandSpec& command, const std::vector<std::string>& argv) {
  if (client.session.in_transaction())
    return command.name == "exec" ? DataSource::kLeader : DataSource::kNone;
  const bool debugs_key =
      command.name == "debug" && (is(argv[1], "OBJECT") || is(argv[1], "DIGEST-VALUE"));
  if (command.has(kWrite | kAsksLeader) || command.name == "watch" || debugs_key)
    return DataSource::kLeader;
  if (starts_listening(command, argv)) return DataSource::kThisNode;
  if (!command.has(kRead)) return DataSource::kNone;
  const bool local = client.readonly && is_read_locally(context, command, argv);
  return local ? DataSource::kThisNode : DataSource::kLeader;
}

}  // namespace synchrodb
