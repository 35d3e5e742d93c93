#include "engine/server/commands/call/command_state.h"

#include "engine/base/numbers.h"

namespace synchrodb {

namespace {

bool may_keep_channels(const ClientState& client) {
  if (client.subscriber == nullptr) return true;
  for (const Topic topic : {Topic::kChannel, Topic::kPattern, Topic::kShardChannel}) {
    for (const std::string& name : client.subscriber->names(topic)) {
      if (!client.login.user->permissions.allows_channel(name, topic == Topic::kPattern))
        return false;
    }
  }
  return true;
}

}  // namespace

CommandState::CommandState(ServerContext& context) : context_(context) {
  reload_options();
}

void CommandState::reload_options() {
  open_sentinel_ = context_.option("sentinel-auth") == "no";
  const auto options =
      context_.config_get({"slowlog-log-slower-than", "slowlog-max-len",
                           "latency-monitor-threshold", "latency-tracking", "acllog-max-len"});
  for (const auto& [name, value] : options) {
    if (name == "latency-tracking") {
      statistics_.track_latency(value == "yes");
      continue;
    }
    const auto number = parse_integer(value);
    if (!number) continue;
    if (name == "slowlog-log-slower-than") slow_log_.set_threshold_us(*number);
    if (name == "slowlog-max-len") slow_log_.set_capacity(static_cast<std::size_t>(*number));
    if (name == "acllog-max-len") denials_.set_capacity(static_cast<std::size_t>(*number));
    if (name == "latency-monitor-threshold") latency_monitor_.set_threshold_ms(*number);
  }
}

void CommandState::greet(ClientState& client) {
  client.login = context_.users().anonymous();
  client.authenticated = is_open();
  client.logged_in = context_.now();
}

// As in Redis, a connection outlives its password. But one that was let in before this node knew
// the cluster's users, or while it was cut off, may never have had a right to.
void CommandState::on_users_changed() {
  const acl::KnownUsers& users = context_.users();
  for (ClientState* client : context_.clients()) {
    const acl::UserRef user = users.find(client->login);
    // A new requirepass changes no user, but may show that a doubtful login was wrong.
    if (user == client->login.user && !users.doubts_login_at(client->logged_in)) continue;
    client->login.user = user != nullptr ? user : std::make_shared<const acl::User>();
    const bool intrudes = users.doubts_login_at(client->logged_in) && client->authenticated &&
                          !acl::KnownUsers::accepts(client->login, context_.password());
    if (user != nullptr && !intrudes && may_keep_channels(*client)) continue;
    if (intrudes && is_open()) {
      // Logged out, it would go on as the default user without noticing.
      client->login.user = std::make_shared<const acl::User>();
    } else if (intrudes) {
      client->authenticated = false;
      client->login = users.anonymous();
      const bool tracks = client->tracking != nullptr && client->tracking->on();
      if (!is_subscribed(*client) && !client->monitors && !tracks && !client->blocked) continue;
    }
    stop_pushes(*client);
    (client->executing && !client->blocked ? client->close_after_reply : client->close_at_once) =
        true;
    context_.close(*client);
  }
}

std::optional<acl::Denial> CommandState::check(const ClientState& client, const acl::Login& login,
                                               const CommandSpec& command,
                                               const std::vector<std::string>& argv) {
  if (!login.is_restricted()) return std::nullopt;
  std::optional<acl::Denial> denial = login.user->permissions.check(command, argv);
  if (denial) note_denial(client, acl::DenialLog::reason_of(*denial), denial->object, login.name);
  return denial;
}

void CommandState::note_denial(const ClientState& client, std::string_view reason,
                               std::string object, std::string user) {
  const Instant now = context_.now();
  denials_.add({reason, client.session.in_transaction() ? "multi" : "toplevel", std::move(object),
                std::move(user), client_line(client, now), now});
}

void CommandState::stop_pushes(ClientState& client) {
  if (client.subscriber != nullptr) context_.subscriptions().leave(*client.subscriber);
  client.sentinel_patterns.clear();
  if (client.tracking != nullptr) client.tracking->stop();
  monitors_.remove(client);
}

}  // namespace synchrodb
