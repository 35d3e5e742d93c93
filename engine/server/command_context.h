// What the commands about connections and the server see of the running server.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/server/commands/call/server_context.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {

class CommandContext final : public ServerContext {
 public:
  // `parts` outlives the context.
  explicit CommandContext(const ServerParts& parts);

  Instant now() override { return parts_.host.now(); }
  std::int64_t wall_us() override;

  const ServerFacts& server() override;
  ProcessFacts process() override;
  TrafficFacts traffic() override;
  ClusterFacts cluster() override;
  ReplicaFacts replica() override;
  std::vector<GroupFacts> groups() override;

  std::vector<ClientState*> clients() override { return parts_.resp->clients(); }
  void close(ClientState& client) override { parts_.resp->close(client); }
  bool unblock(ClientState& client, bool with_error) override;
  bool sees_all_nodes(const ClientState& client) override;
  bool log_counts_subscribers() override;
  Subscriptions& subscriptions() override { return parts_.subscriptions; }
  Tracking& tracking() override { return parts_.tracking; }
  KeyNotifications& notifications() override { return parts_.notifications; }
  const acl::KnownUsers& users() override { return parts_.users->known(); }
  Result<std::string> random_bytes(std::size_t count) override {
    return parts_.host.random_bytes(count);
  }
  bool has_key(std::string_view key, std::size_t database) override;
  void pause_changed() override {}  // connections that wait look again soon

  std::vector<std::pair<std::string, std::string>> config_get(
      const std::vector<std::string>& patterns) override;
  Result<> config_set(const std::vector<std::pair<std::string, std::string>>& pairs) override;
  Result<std::string> settings_with(const SettingsChange& change) override;
  bool may_require_password() override;
  Result<> config_rewrite() override;
  void reset_statistics() override;
  std::string password() override { return parts_.options().security.requirepass; }

  Result<> start_snapshot() override;
  Result<> shut_down(const ShutdownRequest& request) override;
  bool abort_shutdown() override { return false; }
  void set_active_expiry(bool) override {}  // expiry is an entry of the log: see engine/state
  void release_memory() override;

  Reply read(const std::vector<std::string>& argv, std::uint8_t database) override;
  std::optional<Reply> write(std::vector<std::string> argv) override;
  bool confirm_users() override { return parts_.users->confirm(); }
  bool confirm_users_unless_alone() override { return parts_.users->confirm_unless_alone(); }
  bool refresh_users() override { return parts_.users->refresh(); }
  std::optional<acl::Login> log_in(std::string_view name, std::string_view password) override {
    return parts_.users->log_in(name, password);
  }
  void spread_settings() override;
  std::optional<std::size_t> wait_for_members(ClientState& client, Index index, std::size_t enough,
                                              Duration patience) override;
  void sleep(ClientState& client, Duration duration) override;
  void note_published(Index index) override;
  void await_messages() override;
  bool await_counted(Uncounted change) override;
  std::optional<Reply> read_subscribers(std::vector<std::string> arguments) override;
  std::vector<Reply> ask_other_members(const std::vector<std::string>& argv) override;
  void await_feeds() override;
  Result<> save_snapshot() override;
  Result<> give_slot(std::uint16_t slot, NodeId node) override;

  // Called every so often: takes the rates of the last while, and notes who leads.
  void sample_rates();

 private:
  const ServerParts& parts_;
  ServerFacts facts_;
  Index published_;         // a follower acknowledges what it has not applied yet
  KeyStatistics reset_at_;  // what CONFIG RESETSTAT found
  struct Sample {
    Instant at;
    std::uint64_t commands = 0;
    std::uint64_t input = 0;
    std::uint64_t output = 0;
  } last_;
  double commands_per_second_ = 0;
  double input_kib_per_second_ = 0;
  double output_kib_per_second_ = 0;
};

}  // namespace synchrodb
