#include "engine/server/monitor/service_report.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "engine/acl/known_users.h"
#include "engine/acl/secrets.h"
#include "engine/health/cluster_health.h"
#include "engine/server/options/option_table.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {
namespace {

// With different values, one client gets different answers from different nodes. The limits that
// follow the size of a machine, such as maxmemory and maxclients, may well differ.
constexpr auto kOptionsThatClientsNotice = std::to_array<std::string_view>(
    {"client-scope", "command-timeout-ms", "follower-mode", "maxmemory-policy",
     "notify-keyspace-events", "pipeline-order", "protected-mode", "proto-max-bulk-len", "reads",
     "redis-mode", "sentinel-auth", "sentinel-masters", "timeout"});

// These 20 bits tell two passwords apart. They are keyed with the cluster's secret and id, and too
// few to single out a password even for somebody who knows both.
std::string password_fingerprint(const ServerParts& parts) {
  constexpr std::size_t kHexDigits = 5;
  const std::string& password = parts.options().security.requirepass;
  if (password.empty()) return "";
  const std::string key = hash_password(parts.identity.cluster + parts.identity.secret);
  return hash_password(key + acl::hash_of_requirepass(password)).substr(0, kHexDigits);
}

WallTime wall_reading(const ServerParts& parts) {
  const WallInterval now = parts.host.clock().wall_now();
  return now.earliest + (now.latest - now.earliest) / 2;
}

}  // namespace

NodeCondition::Service describe_service(const ServerParts& parts) {
  const ServerOptions& options = parts.options();
  NodeCondition::Service service{
      .clients = parts.resp->client_count(),
      .max_clients = static_cast<std::uint64_t>(options.limits.maxclients),
      .time = wall_reading(parts),
      .wanted_groups = static_cast<std::uint64_t>(options.cluster.groups),
      .wanted_copies = parse_copies(options.cluster.copies).value_or(0)};
  for (const std::string_view name : kOptionsThatClientsNotice)
    service.options.emplace(name, effective_text(options, *find_option(name)));
  service.options.emplace(kPasswordOption, password_fingerprint(parts));
  return service;
}

Survey::ClockOffset clock_offset_of(const NodeCondition::Service& answer, const ServerParts& parts,
                                    Instant asked) {
  // Within these bounds, no difference of two offsets overflows.
  const auto bounded = [](WallTime time) {
    return std::clamp(time, WallTime{}, WallTime{std::int64_t{4'000'000'000} * 1'000'000'000});
  };
  const Duration least = bounded(answer.time) - bounded(wall_reading(parts));
  return {least, least + (parts.host.now() - asked)};
}

}  // namespace synchrodb
