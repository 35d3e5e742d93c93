// What the server's commands keep between calls, for all connections. Handlers reach it through
// ServerCall::commands.
#pragma once

#include "engine/acl/denial_log.h"
#include "engine/server/commands/call/command_list.h"
#include "engine/server/commands/call/server_context.h"
#include "engine/server/commands/clients/client_pause.h"
#include "engine/server/commands/clients/client_state.h"
#include "engine/server/commands/clients/monitors.h"
#include "engine/server/commands/statistics/command_statistics.h"
#include "engine/server/commands/statistics/latency_monitor.h"
#include "engine/server/commands/statistics/slow_log.h"

namespace synchrodb {

class CommandState {
 public:
  // `context` must outlive this.
  explicit CommandState(ServerContext& context);

  // For a new connection: whether it has to give a password is decided now, as in Redis.
  void greet(ClientState& client);
  // Ends the subscriptions, tracking and monitoring of a connection that closes or is reset.
  void stop_pushes(ClientState& client);
  // Whether a client needs no password.
  bool is_open() { return context_.users().is_open(context_.password()); }
  bool needs_password(const ClientState& client) { return !client.authenticated && !is_open(); }
  // Whether a client may ask for the master without one.
  bool has_open_sentinel() const { return open_sentinel_; }
  // Gives each connection its user's new rules, and closes those that lose their user or a channel.
  void on_users_changed();
  // Nothing: the login may make this call of the client. A denial is noted.
  std::optional<acl::Denial> check(const ClientState& client, const acl::Login& login,
                                   const CommandSpec& command,
                                   const std::vector<std::string>& argv);
  void note_denial(const ClientState& client, std::string_view reason, std::string object,
                   std::string user);

  Tracking& tracking() { return context_.tracking(); }
  ClientPause& pause() { return pause_; }
  Monitors& monitors() { return monitors_; }
  SlowLog& slow_log() { return slow_log_; }
  acl::DenialLog& denials() { return denials_; }
  LatencyMonitor& latency_monitor() { return latency_monitor_; }
  CommandStatistics& statistics() { return statistics_; }
  // Takes over the options that matter here. Called at the start and after CONFIG SET.
  void reload_options();

 protected:
  ServerContext& context_;
  ClientPause pause_;
  Monitors monitors_;
  SlowLog slow_log_;
  acl::DenialLog denials_;
  LatencyMonitor latency_monitor_;
  CommandStatistics statistics_;
  bool open_sentinel_ = false;
};

}  // namespace synchrodb
