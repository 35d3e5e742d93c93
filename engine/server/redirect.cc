#include "engine/server/redirect.h"

#include "consensus/defects.h"
#include "engine/base/hash_slot.h"
#include "engine/command_table/command_table.h"
#include "engine/server/options/host_port.h"

namespace synchrodb {
namespace {

std::optional<Reply> moved(const ServerParts& parts, const ClientState& client,
                           const CommandSpec& command, const std::vector<std::string>& argv) {
  if (!command.accepts(argv.size())) return std::nullopt;
  const std::vector<std::size_t> keys = key_positions(command, argv);
  if (keys.empty()) return std::nullopt;
  const std::uint16_t slot = hash_slot(argv[keys.front()]);
  const NodeId leader = parts.masters.redirection(slot);
  if (!leader) return std::nullopt;
  const NodeAddress* address =
      parts.book.find(defect(Defect::kMovedNamesWrongNode) ? NodeId{1} : leader);
  if (address == nullptr) return std::nullopt;
  const Result<HostPort> resp = parse_host_port(address->resp);
  if (!resp) return std::nullopt;  // not known yet
  const std::uint16_t port =
      client.tls && address->tls_port != 0 ? address->tls_port : resp.value().port;
  // An IPv6 address has no brackets here, as in Redis: the port is behind the last colon.
  return Reply::error("MOVED " + std::to_string(slot) + " " + resp.value().host + ":" +
                      std::to_string(port));
}

}  // namespace

RespServer::Redirect make_redirect(const ServerParts& parts) {
  return [&parts](const ClientState& client,
                  const std::vector<std::string>& argv) -> std::optional<Reply> {
    const bool kept_out = parts.fence.closed();
    const bool forwards =
        client.forwarded || parts.options().requests.follower_mode == FollowerMode::kForward;
    if (!kept_out && forwards) return std::nullopt;
    const CommandSpec* command = find_command(argv.front());
    if (command == nullptr) return std::nullopt;
    if (kept_out) {
      if (!command->has(kRead) && !command->has(kWrite)) return std::nullopt;
      return Reply::error("CLUSTERDOWN " + parts.fence.why() + "; nothing was executed");
    }
    if (client.readonly && command->has(kRead)) return std::nullopt;
    return moved(parts, client, *command, argv);
  };
}

}  // namespace synchrodb
