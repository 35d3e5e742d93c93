// Who may listen to Sentinel's events, and the events themselves. They are a node's own view, so
// they go straight to its subscribers and not through the log.
#include <algorithm>
#include <memory>

#include "engine/acl/permissions.h"
#include "engine/base/glob.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/cluster/sentinel.h"

namespace synchrodb {
namespace {

// Clients listen to these. Only the first three are ever sent.
constexpr std::string_view kEventChannels[] = {"+switch-master",
                                               "+sdown",
                                               "+slave",
                                               "-sdown",
                                               "+odown",
                                               "-odown",
                                               "+sentinel",
                                               "+replica-reconf-done",
                                               "+slave-reconf-done"};
// A connection may have given no password. It is closed if it goes on to subscribe to more.
constexpr std::size_t kMaxSentinelPatterns = 64;
constexpr std::size_t kMaxSentinelPatternBytes = 256;

bool is_event_channel(std::string_view name) {
  return std::ranges::count(kEventChannels, name) > 0;
}

bool matches_an_event(std::string_view pattern) {
  return std::ranges::any_of(kEventChannels,
                             [&](std::string_view name) { return glob_match(pattern, name); });
}

// Some clients add patterns that match nothing, such as "switch-master".
bool are_event_patterns(std::span<const std::string> patterns) {
  const auto is_short = [](const std::string& one) {
    return one.size() <= kMaxSentinelPatternBytes;
  };
  return patterns.size() <= kMaxSentinelPatterns && std::ranges::all_of(patterns, is_short) &&
         std::ranges::any_of(patterns, matches_an_event);
}

bool may_hear_messages(ServerCall& call, const std::string& pattern) {
  if (call.commands.needs_password(call.client)) return false;
  const CommandSpec& command = find_server_command(call.table, call[0])->spec;
  return !call.client.login.user->permissions.check(command, std::vector{call[0], pattern});
}

// In Sentinel's order and words. TLS clients are told other ports, so each client gets its own.
std::vector<PublishedMessage> failover_events(const ClusterFacts& cluster,
                                              const ClientState& client, const MemberFacts& old,
                                              bool is_lost) {
  const auto address = [&](const MemberFacts& member, const char* separator = " ") {
    return member.host + separator + std::to_string(port_for(client, member));
  };
  const MemberFacts& master = *cluster.find(cluster.leader);
  std::vector<PublishedMessage> events;
  for (const std::string& name : cluster.sentinel_masters) {
    if (is_lost) events.push_back({"+sdown", "master " + name + " " + address(old)});
    events.push_back({"+switch-master", name + " " + address(old) + " " + address(master)});
    for (const MemberFacts& member : cluster.members) {
      if (&member == &master || member.port == 0 || cluster.looks_standalone(client)) continue;
      events.push_back({"+slave", "slave " + address(member, ":") + " " + address(member) + " @ " +
                                      name + " " + address(master)});
    }
  }
  return events;
}

void deliver_event(const ClientState& client, const PublishedRef& event) {
  Subscriber& subscriber = *client.subscriber;
  if (subscriber.names(Topic::kChannel).contains(event->channel))
    subscriber.on_delivery({event, nullptr});
  for (const auto* patterns : {&subscriber.names(Topic::kPattern), &client.sentinel_patterns}) {
    for (const std::string& pattern : *patterns) {
      if (glob_match(pattern, event->channel))
        subscriber.on_delivery({event, std::make_shared<const std::string>(pattern)});
    }
  }
}

}  // namespace

bool subscribes_only_to_sentinel(const CommandSpec& command, const std::vector<std::string>& argv) {
  return command.name == "subscribe" &&
         std::ranges::all_of(std::span(argv).subspan(1), is_event_channel);
}

bool is_sentinel_discovery(const CommandSpec& command, const std::vector<std::string>& argv) {
  static const acl::Permissions kDiscovery = acl::Permissions::from_text(
      "+sentinel +ping +client|setname +client|setinfo +unsubscribe +punsubscribe");
  if (command.name == "psubscribe") return are_event_patterns(std::span(argv).subspan(1));
  return subscribes_only_to_sentinel(command, argv) ||
         (!command.has(kRead | kWrite) && !kDiscovery.check(command, argv));
}

bool subscribe_to_sentinel_alone(ServerCall& call, const std::string& pattern) {
  ClientState& client = call.client;
  if (may_hear_messages(call, pattern)) {
    client.sentinel_patterns.erase(pattern);
    return false;
  }
  if (!client.subscriber->names(Topic::kPattern).contains(pattern))
    client.sentinel_patterns.insert(pattern);
  if (client.sentinel_patterns.size() > kMaxSentinelPatterns) client.close_after_reply = true;
  return true;
}

void announce_new_master(ServerContext& context, NodeId before, bool is_lost) {
  const ClusterFacts cluster = context.cluster();
  const MemberFacts* master = cluster.find(cluster.leader);
  if (master == nullptr) return;
  const MemberFacts* old = cluster.find(before);
  for (const ClientState* client : context.clients()) {
    if (!is_subscribed(*client)) continue;
    for (PublishedMessage& event : failover_events(
             cluster, *client, old != nullptr ? *old : *master, is_lost && old != nullptr))
      deliver_event(*client, std::make_shared<const PublishedMessage>(std::move(event)));
  }
}

}  // namespace synchrodb
