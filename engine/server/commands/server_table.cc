#include "engine/server/commands/server_table.h"

#include <algorithm>
#include <vector>

#include "engine/server/commands/acl/families.h"
#include "engine/server/commands/admin/families.h"
#include "engine/server/commands/cluster/families.h"
#include "engine/server/commands/connection/families.h"
#include "engine/server/commands/info/families.h"
#include "engine/server/commands/introspection/families.h"
#include "engine/server/commands/keys/families.h"

namespace synchrodb {
namespace {

std::vector<const ServerCommand*> gather() {
  std::vector<const ServerCommand*> all;
  for (const auto family :
       {acl_family(), admin_family(), client_family(), cluster_family(), command_family(),
        config_family(), connection_family(), debug_family(), info_family(), latency_family(),
        memory_family(), object_family(), pubsub_family(), refused_family(), module_family(),
        sentinel_family(), slow_log_family()}) {
    for (const ServerCommand& command : family) all.push_back(&command);
  }
  std::sort(all.begin(), all.end(), [](const ServerCommand* a, const ServerCommand* b) {
    return a->spec.name < b->spec.name;
  });
  return all;
}

}  // namespace

ServerCommandTable server_commands() {
  static const std::vector<const ServerCommand*> kAll = gather();
  return kAll;
}

const ServerCommand* find_server_command(std::string_view name) {
  return find_server_command(server_commands(), name);
}

}  // namespace synchrodb
