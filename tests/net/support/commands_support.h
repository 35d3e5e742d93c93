// A server of one connection or several without sockets: what ServerCommands asks for, made up.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "consensus/entry.h"
#include "engine/acl/user_commands.h"
#include "engine/base/glob.h"
#include "engine/requests/command.h"
#include "engine/server/commands/server_commands.h"
#include "engine/state/state_machine.h"

namespace synchrodb::net::testing {

using Argv = std::vector<std::string>;

class FakeSubscriber final : public Subscriber {
 public:
  std::vector<std::string> heard;  // "channel: text"
  void on_delivery(Delivery delivery) override {
    heard.push_back(delivery.message->channel + ": " + delivery.message->text);
  }
  void on_gap() override { heard.emplace_back("gap"); }
};

// One node that leads a cluster of its own, with a state machine and a few options; a test changes
// what it likes.
class FakeContext : public ServerContext {
 public:
  FakeContext();

  Instant time{1'000'000'000'000};
  std::int64_t wall = 1'700'000'000'000'000;
  ServerFacts server_facts;
  ProcessFacts process_facts;
  TrafficFacts traffic_facts;
  ClusterFacts cluster_facts;
  ReplicaFacts replica_facts;
  std::vector<GroupFacts> group_facts;
  std::vector<std::unique_ptr<FakeSubscriber>> subscribers;  // of the connections, one each
  Tracking all_tracking;
  std::vector<std::unique_ptr<TrackingClient>> trackers;  // likewise
  std::vector<std::unique_ptr<ClientState>> connections;
  std::map<std::string, std::string> options;
  StateMachine machine;
  acl::KnownUsers known_users;
  std::function<void()> on_write = [] {};    // before a command of the server is applied
  std::function<void()> on_refresh = [] {};  // after `known_users` is refreshed
  Subscriptions all_subscriptions;
  KeyNotifications key_notifications{all_subscriptions};
  std::string stale;             // what connections were told to forget: "2: a b; "
  std::vector<std::string> log;  // what was asked for: "close 2", "sleep 1500 ms" ...
  std::size_t members_holding = 0;
  bool all_nodes = false;            // sees_all_nodes()
  std::vector<Reply> other_members;  // what they answer to any command about clients
  bool has_secret = true;
  bool fail = false;  // requests are answered with the error "no"

  ClientState& connect();
  Reply apply(const Request& request);

  Instant now() override { return time; }
  std::int64_t wall_us() override { return wall; }
  const ServerFacts& server() override { return server_facts; }
  ProcessFacts process() override { return process_facts; }
  TrafficFacts traffic() override { return traffic_facts; }
  ClusterFacts cluster() override { return cluster_facts; }
  ReplicaFacts replica() override { return replica_facts; }
  std::vector<GroupFacts> groups() override { return group_facts; }
  std::vector<ClientState*> clients() override;
  void close(ClientState& client) override { note("close " + std::to_string(client.id)); }
  bool unblock(ClientState& client, bool with_error) override;
  bool sees_all_nodes(const ClientState& client) override { return all_nodes && !client.is_member; }
  bool log_counts_subscribers() override { return true; }
  bool await_counted(Uncounted) override { return !fail; }
  std::optional<Reply> read_subscribers(Argv arguments) override {
    arguments.insert(arguments.begin(), "synchrodb.subscribers");
    return read(arguments, 0);
  }
  std::vector<Reply> ask_other_members(const Argv&) override { return other_members; }
  Subscriptions& subscriptions() override { return all_subscriptions; }
  Tracking& tracking() override { return all_tracking; }
  KeyNotifications& notifications() override { return key_notifications; }
  bool has_key(std::string_view key, std::size_t database) override {
    return machine.version_of(key, database) != 0;
  }
  const acl::KnownUsers& users() override { return known_users; }
  Result<std::string> random_bytes(std::size_t count) override { return std::string(count, 'r'); }
  std::optional<Reply> write(Argv argv) override {
    on_write();
    if (argv[0] == acl::kSetSettingsAs) return Reply::integer(1);
    return apply(one_command(std::move(argv)));
  }
  bool confirm_users() override { return true; }
  bool confirm_users_unless_alone() override { return true; }
  bool refresh_users() override {
    known_users.replace(machine.users());
    on_refresh();
    return true;
  }
  std::optional<acl::Login> log_in(std::string_view name, std::string_view given) override {
    return known_users.log_in(name, given, password());
  }
  void pause_changed() override { note("pause changed"); }
  std::vector<std::pair<std::string, std::string>> config_get(
      const std::vector<std::string>& patterns) override;
  Result<> config_set(const std::vector<std::pair<std::string, std::string>>& pairs) override;
  // The options take effect at once, since there is no cluster to bring them back.
  Result<std::string> settings_with(const SettingsChange& change) override;
  bool may_require_password() override { return has_secret; }
  void spread_settings() override {}
  Result<> config_rewrite() override { return outcome("rewrite"); }
  void reset_statistics() override { note("reset statistics"); }
  std::string password() override { return options["requirepass"]; }
  Result<> start_snapshot() override { return outcome("start snapshot"); }
  Result<> shut_down(const ShutdownRequest& request) override;
  bool abort_shutdown() override { return false; }
  void set_active_expiry(bool enabled) override {
    note(enabled ? "active expiry on" : "active expiry off");
  }
  void release_memory() override { note("release memory"); }
  Reply read(const std::vector<std::string>& argv, std::uint8_t database) override {
    Request request;
    request.commands.push_back(argv);
    request.database = database;
    bool due = false;
    return machine.read_encoded(encode(request), machine.stamp(), due);
  }
  std::optional<std::size_t> wait_for_members(ClientState& client, Index index, std::size_t enough,
                                              Duration patience) override;
  void sleep(ClientState& client, Duration duration) override;
  void note_published(Index) override {}
  void await_messages() override {}
  Result<> save_snapshot() override { return outcome("save snapshot"); }
  Result<> give_slot(std::uint16_t slot, NodeId node) override {
    return outcome("give slot " + std::to_string(slot) + " to " + std::to_string(node.value));
  }

 private:
  void note(std::string what) { log.push_back(std::move(what)); }
  Result<> outcome(std::string what);
};

// What the RESP server does with a command: the reply, whether or not it is to be sent.
Reply serve(ServerCommands& commands, FakeContext& context, ClientState& client, const Argv& argv);

// On one line, as tests/data/net/record.py writes it: maps as arrays in RESP2.
std::string line_of(const Reply& reply, int resp = 2);

}  // namespace synchrodb::net::testing
