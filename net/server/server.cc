#include "net/server/server.h"

#include <kj/async-unix.h>
#include <kj/debug.h>
#include <sys/random.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "engine/env/sync.h"
#include "engine/server/admin/group_duties.h"
#include "engine/server/admin/move_memory.h"
#include "engine/server/bootstrap/bootstrap.h"
#include "engine/server/bootstrap/folder_guard.h"
#include "engine/server/bootstrap/founding.h"
#include "engine/server/command_context.h"
#include "engine/server/folder/data_directory.h"
#include "engine/server/group_listener.h"
#include "engine/server/peers/link_failures.h"
#include "engine/server/redirect.h"
#include "net/admin/administration_service.h"
#include "net/disk/directory_disk.h"
#include "net/disk/memory_disk.h"
#include "net/http/http_server.h"
#include "net/log/log.h"
#include "net/log/terminal.h"
#include "net/loop/refusal.h"
#include "net/random/seeded_stream.h"
#include "net/rpc/database_service.h"
#include "net/rpc/node_service.h"
#include "net/rpc/rpc_server.h"
#include "net/server/descriptors.h"
#include "net/server/listeners.h"
#include "net/server/metrics.h"
#include "net/tls/server_tls.h"

namespace synchrodb::net {
namespace {

constexpr Duration kDrainPatience = seconds(3);
// The transport tells at once when a leader is out of reach, or another one leads.
constexpr Duration kWaitRenewal = seconds(15);
// What watches are served from.
constexpr std::size_t kWatchHistoryBytes = std::size_t{8} << 20;

// The RPC port of the leader, as this node knows it; empty: unknown.
std::string leader_address(const ServerParts& parts) {
  const NodeId leader = parts.meta_leader();
  const NodeAddress* address = leader ? parts.book.find(leader) : nullptr;
  return address != nullptr ? address->rpc : std::string();
}

class NoBuggify final : public Buggify {
 public:
  bool buggify(const char*) override { return false; }
};

// The members stand in the order in which they need each other; all of them are used by the loop's
// fibers alone, which have unwound before any of them dies.
class Server {
 public:
  explicit Server(const ServerStart& start) : start_(start), config_(start.options) {}

  int run();

 private:
  const ServerOptions& options() const { return config_.options(); }
  bool open_disk();
  bool prepare_tls();
  bool begins_among_others() const;
  void main_fiber();
  bool founds(const Membership& membership) const;
  void raise_guard();
  void compose(Membership membership);
  void watch_options();
  void watch_news_options();
  void fit_maxclients();
  bool open_doors();
  void serve_at_doors();
  void keep_addresses();
  void keep_house();
  void note_silence();
  void note_turn(Duration took);
  void watch_signals();
  void watch_hangups();
  void renew_certificates();
  void shut_down(bool hand_over);
  void fail(const std::string& why);

  const ServerStart& start_;
  RuntimeConfig config_;
  Loop loop_;
  RealClock clock_;
  SeededStream random_;
  NoBuggify buggify_;
  std::string folder_;
  std::unique_ptr<DirectoryDisk> directory_;
  std::unique_ptr<MemoryDisk> memory_;
  std::unique_ptr<FaultyDisk> faulty_;
  Disk* disk_ = nullptr;
  Membership membership_;
  ServerTls tls_;
  std::unique_ptr<PeerDialer> dialer_;
  std::unique_ptr<ServerObserver> observer_;
  LinkFailures link_failures_;
  std::unique_ptr<RpcTransport> transport_;
  std::unique_ptr<Fence> fence_;
  std::unique_ptr<FolderGuard> guard_;
  std::unique_ptr<Env> env_;
  GroupHistories changes_{kWatchHistoryBytes};
  Subscriptions subscriptions_;
  KeyNews key_news_;
  KeyNotifications notifications_{subscriptions_};
  Tracking tracking_;
  ChangeAudience audience_{changes_, subscriptions_, key_news_, notifications_, tracking_};
  std::map<GroupId, GroupListener> listeners_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<Masters> masters_;
  std::unique_ptr<Gateway> gateway_;
  std::unique_ptr<ServerParts> parts_;
  std::unique_ptr<Health> health_;
  std::unique_ptr<DatabaseHost> database_;
  std::unique_ptr<CommandContext> context_;
  std::unique_ptr<ServerCommands> commands_;
  std::unique_ptr<RespServer> resp_;
  std::unique_ptr<HttpServer> http_;
  std::unique_ptr<RpcServer> rpc_;
  kj::ForkedPromise<void> composed_ = nullptr;  // there is somebody to serve at the doors
  kj::Own<kj::PromiseFulfiller<void>> when_composed_;
  std::optional<Event> addresses_changed_;
  std::optional<Duration> cpu_after_turn_;  // while the latency monitor is on
  std::vector<int> looks_without_leader_;   // in a row, for each group
  bool shutting_down_ = false;
  int exit_code_ = 0;
};

int Server::run() {
  if (Result<> opened = open_log(options().logging.logfile, options().logging.log_format,
                                 options().logging.loglevel);
      !opened) {
    complain("synchrodb-server", opened.error().message);
    return 1;
  }
  for (const std::string& note : start_.notes) log_event(LogLevel::kWarning, "options", note);
  fit_maxclients();
  if (!prepare_tls() || !open_disk()) return 1;
  loop_.run([this] { main_fiber(); });
  log_event(LogLevel::kInfo, "server", "stopped");
  return exit_code_;
}

void Server::fail(const std::string& why) {
  complain("synchrodb-server", why);
  log_event(LogLevel::kError, "server", "stops", {{"why", why}});
  exit_code_ = 1;
  loop_.stop();
}

bool Server::prepare_tls() {
  Result<ServerTls> tls = ServerTls::make(options());
  if (!tls) {
    fail(tls.error().message);
    return false;
  }
  tls_ = std::move(tls).value();
  if (!tls_.unfit_for_peers().empty() && begins_among_others()) {
    fail(tls_.unfit_for_peers());
    return false;
  }
  dialer_ = std::make_unique<PeerDialer>(loop_, tls_.peers(), options().tls.tls_peer_name);
  return true;
}

// With a certificate that nobody lets in, it would wait for ever. One that is a member already, or
// alone, may do without.
bool Server::begins_among_others() const {
  const ClusterSettings& cluster = options().cluster;
  std::error_code ignored;
  return (cluster.initial_cluster.size() > 1 || !cluster.join.empty()) &&
         !std::filesystem::exists(std::filesystem::path(options().node.dir) / kIdentityName,
                                  ignored);
}

bool Server::open_disk() {
  if (options().node.persistence == Persistence::kNone) {
    memory_ = std::make_unique<MemoryDisk>();
    disk_ = memory_.get();
    folder_ = "memory";
  } else {
    folder_ = options().node.dir;
    if (Result<> ours = check_not_of_others(folder_); !ours) {
      fail(ours.error().message);
      return false;
    }
    Result<std::unique_ptr<DirectoryDisk>> opened = DirectoryDisk::open(loop_, folder_);
    if (!opened) {
      fail(opened.error().message);
      return false;
    }
    directory_ = std::move(opened).value();
    disk_ = directory_.get();
  }
  if (options().testing.enable_fault_injection) {
    faulty_ = std::make_unique<FaultyDisk>(loop_, *disk_);
    disk_ = faulty_.get();
    log_event(LogLevel::kWarning, "server", "fault injection is enabled: for tests only");
  }
  return true;
}

void Server::main_fiber() {
  watch_signals();
  loop_.spawn("hangups", [this] { watch_hangups(); });
  Result<Membership> membership = find_membership(loop_, *dialer_, *disk_, options(), folder_);
  if (!membership) return fail(membership.error().message);
  if (founds(membership.value())) {
    membership.value().objections =
        ask_founders(loop_, *dialer_, options(), membership.value().identity);
  }
  const bool is_founder =
      !membership.value().settled && !membership.value().founders.voters.empty();
  if (!open_doors()) return;
  const Result<> settled = settle(*disk_, options(), membership.value(), folder_);
  if (!settled) return fail(settled.error().message);
  compose(std::move(membership).value());
  loop_.spawn("node", [this] { node_->run(); });
  loop_.spawn("addresses", [this] { keep_addresses(); });
  loop_.spawn("house", [this] { keep_house(); });
  loop_.spawn("health", [this] { health_->watch(); });
  loop_.spawn("groups", [this, is_founder] { follow_groups_option(*parts_, is_founder); });
  loop_.spawn("rebalance", [this] { keep_slots_even(*parts_); });
  loop_.spawn("move memory", [this] { share_out_memory_during_moves(*parts_); });
  transport_->learn(membership_.book.all());
  serve_at_doors();
  if (membership_.settled) {
    loop_.spawn("moved peers", [this] {
      ask_for_addresses(loop_, *dialer_, options(), membership_, [this] {
        transport_->learn(membership_.book.all());
        addresses_changed_->set();
      });
    });
  }
}

void Server::compose(Membership membership) {
  membership_ = std::move(membership);
  membership_.identity.feature_level_in_use = [this] {
    const Replica* replica = parts_ != nullptr ? parts_->meta_replica() : nullptr;
    return replica != nullptr ? replica->state_machine().feature_level() : 0;
  };
  addresses_changed_.emplace(loop_);
  observer_ = std::make_unique<ServerObserver>(
      [this](GroupId group) { transport_->abandon_requests(group, parts_->leader(group)); },
      [this](const std::string& why) { fail(why); });
  transport_ = std::make_unique<RpcTransport>(loop_, *dialer_, membership_.identity,
                                              membership_.book, random_, TransportOptions());
  transport_->on_learned = [this] { addresses_changed_->set(); };
  transport_->on_accepted = [this](NodeId node) { guard_->accepted(node); };
  transport_->at_work = [this](GroupId group) {
    const Replica* replica = node_ != nullptr ? node_->replica(group) : nullptr;
    return replica != nullptr && replica->mid_command();
  };
  transport_->on_refused = [this](NodeId node, const std::string& why) {
    guard_->refused(node, why);
    log_event(link_failures_.level(node, why, monotonic_now()), "peer", "no connection",
              {{"node", node.value}, {"why", why}});
  };
  fence_ = std::make_unique<Fence>(*transport_);
  raise_guard();
  env_ = std::make_unique<Env>(Env{membership_.identity.node, clock_, loop_, *fence_, *disk_,
                                   random_, buggify_, *observer_});
  NodeOptions node = node_options(options());
  node.before_feature_level = [this](std::uint32_t level) {
    return raise_storage_format(*disk_, folder_, level, kSoftware);
  };
  node.changes_of_others = [this](GroupId group) {
    return &listeners_.try_emplace(group, audience_, group).first->second;
  };
  ChangeListener* listener = node.changes_of_others(kMetaGroup);
  node_ = std::make_unique<Node>(
      *env_, std::move(node),
      std::vector<GroupOptions>{GroupOptions{kMetaGroup, membership_.founders, listener}});
  GatewayOptions gateway;
  gateway.retry.wait_renewal = kWaitRenewal;
  gateway.key_news = &key_news_;
  gateway.routes = &node_->routes();
  gateway.leader_of = [this](GroupId group) { return parts_->leader(group); };
  gateway.state = [this]() -> const StateMachine* {
    const Replica* replica = parts_->meta_replica();
    return replica != nullptr ? &replica->state_machine() : nullptr;
  };
  gateway_ = std::make_unique<Gateway>(
      clock_, loop_, *transport_, random_, membership_.identity.node,
      [this] { return parts_->meta_leader(); }, gateway);
  masters_ = std::make_unique<Masters>(*node_, membership_.identity.node);
  parts_ = std::make_unique<ServerParts>(
      ServerParts{loop_, clock_, config_, membership_.identity, membership_.book, *transport_,
                  *node_, *masters_, *gateway_, *observer_, random_, subscriptions_, notifications_,
                  tracking_, monotonic_now(), faulty_.get()});
  parts_->addresses_changed = [this] { addresses_changed_->set(); };
  parts_->shut_down = [this](bool hand_over) { shut_down(hand_over); };
  database_ = std::make_unique<DatabaseHost>(DatabaseParts{
      loop_, *gateway_, changes_, [this](GroupId group) { return node_->replica(group); },
      [this] { return leader_address(*parts_); }});
  context_ = std::make_unique<CommandContext>(*parts_, start_.config_file);
  commands_ = std::make_unique<ServerCommands>(*context_);
  resp_ = std::make_unique<RespServer>(loop_, clock_, *gateway_, *commands_, options(),
                                       make_redirect(*parts_));
  health_ = std::make_unique<Health>(*parts_);
  parts_->health = health_.get();
  parts_->fence = fence_.get();
  parts_->dialer = dialer_.get();
  parts_->commands = commands_.get();
  parts_->resp = resp_.get();
  commands_->reload_options();
  watch_options();
  loop_.observe_turns([this](Duration took) { note_turn(took); });
}

// A node in memory loses its folder by its nature, and founds again.
bool Server::founds(const Membership& membership) const {
  return !membership.settled && !membership.founders.voters.empty() &&
         options().node.persistence != Persistence::kNone;
}

void Server::raise_guard() {
  const NodeAddress self = *membership_.book.find(membership_.identity.node);
  guard_ = std::make_unique<FolderGuard>(
      FolderGuard::Self{self, founds(membership_)}, membership_.objections, *fence_,
      [this] { addresses_changed_->set(); },
      [this, version = self.version](NodeId node) {
        const NodeAddress* address = membership_.book.find(node);
        if (address == nullptr) return;
        loop_.spawn("founder", [this, version, node, rpc = address->rpc] {
          Objections found;
          const Result<> asked =
              ask_whether_remembered(loop_, *dialer_, {node, parse_host_port(rpc).value()},
                                     membership_.identity, version, GreetingPatience(), found);
          if (asked && !found.empty()) guard_->object(node, found.why());
        });
      });
}

void Server::watch_options() {
  const auto limit_commands = [this](const ServerOptions& now) {
    const Duration timeout = milliseconds(now.requests.command_timeout_ms);
    // The transport ends a call by itself when its connection breaks or another node leads.
    gateway_->set_timeouts(timeout, timeout * 4 / 5);
  };
  limit_commands(options());
  config_.on_change("command-timeout-ms", limit_commands);
  config_.on_change("maxclients", [this](const ServerOptions&) { fit_maxclients(); });
  config_.on_change("maxmemory", [this](const ServerOptions&) { share_out_memory(*parts_); });
  watch_news_options();
  config_.on_change("loglevel",
                    [](const ServerOptions& now) { set_log_level(now.logging.loglevel); });
  for (const char* name :
       {"slowlog-log-slower-than", "slowlog-max-len", "latency-monitor-threshold"}) {
    config_.on_change(name, [this](const ServerOptions&) { commands_->reload_options(); });
  }
}

// What clients hear of keys without asking.
void Server::watch_news_options() {
  const auto choose_events = [this](const ServerOptions& now) {
    notifications_.choose(now.requests.notify_keyspace_events);
  };
  const auto limit_tracking = [this](const ServerOptions& now) {
    tracking_.set_most_keys(static_cast<std::size_t>(now.limits.tracking_table_max_keys));
  };
  choose_events(options());
  limit_tracking(options());
  config_.on_change("notify-keyspace-events", choose_events);
  config_.on_change("tracking-table-max-keys", limit_tracking);
}

// Clients beyond what the system gives descriptors for would be dropped without a word.
void Server::fit_maxclients() {
  const auto wanted = static_cast<std::size_t>(options().limits.maxclients);
  const std::size_t room = make_room_for_clients(wanted);
  if (room == wanted) return;
  log_event(LogLevel::kWarning, "server", "maxclients is lowered: see the system's limit of files",
            {{"wanted", wanted}, {"clients", room}});
  const Result<> set = config_.set(std::vector<std::string>{"maxclients", std::to_string(room)});
  SYNCHRODB_ASSERT(set.ok(), "fewer clients are always allowed");
}

// Whoever comes waits until serve_at_doors(). False: it has failed.
bool Server::open_doors() {
  auto composed = kj::newPromiseAndFulfiller<void>();
  composed_ = composed.promise.fork();
  when_composed_ = kj::mv(composed.fulfiller);
  const Listeners listeners(loop_, options());
  try {
    listeners.rpc([this](kj::Own<kj::ConnectionReceiver> door) {
      loop_.await(composed_.addBranch());
      rpc_->serve(kj::mv(door));
    });
    listeners.resp([this](kj::Own<kj::ConnectionReceiver> door, Listeners::RespPort port) {
      loop_.await(composed_.addBranch());
      resp_->serve(kj::mv(door), port.with_tls ? tls_.clients() : nullptr, port.forwards);
    });
    listeners.http([this](kj::Own<kj::ConnectionReceiver> door) {
      loop_.await(composed_.addBranch());
      http_->serve(kj::mv(door));
    });
    return true;
  } catch (const kj::Exception& exception) {
    fail(words_of(exception));
    return false;
  }
}

void Server::serve_at_doors() {
  auto metrics = [this] { return metrics_text(*parts_); };
  rpc_ = std::make_unique<RpcServer>(
      loop_, tls_.peers(), [this, metrics](Visitor visitor) -> wire::Node::Client {
        return kj::heap<NodeService>(
            membership_.identity, membership_.book, *transport_,
            [this] { addresses_changed_->set(); },
            [this]() -> const SecuritySettings& { return options().security; },
            [this, metrics]() -> wire::Administration::Client {
              return kj::heap<AdministrationService>(*parts_, metrics);
            },
            [this] { return database_->login(); }, std::move(visitor),
            [this](wire::Hello::Reader hello, const std::string& why) {
              guard_->greeted(hello, why);
            });
      });
  parts_->rpc = rpc_.get();
  parts_->tls = &tls_;
  http_ = std::make_unique<HttpServer>(
      loop_, HttpAnswers{metrics, [this] { return health_->why_not_ready(); }});
  when_composed_->fulfill();
  log_event(LogLevel::kInfo, "server", "ready for connections",
            {{"node", membership_.identity.node.value},
             {"resp", to_string(advertised_resp(options()))},
             {"rpc", to_string(advertised_rpc(options()))}});
}

void Server::keep_addresses() {
  while (true) {
    addresses_changed_->wait();
    if (const Result<> saved = save_addresses(*disk_, membership_.book); !saved) {
      log_event(LogLevel::kWarning, "peer", "the addresses were not saved",
                {{"why", saved.error().message}});
    }
    if (const Result<> saved = save_objections(*disk_, guard_->objections()); !saved) {
      log_event(LogLevel::kWarning, "peer", "the objections were not saved",
                {{"why", saved.error().message}});
    }
  }
}

void Server::note_turn(Duration took) {
  TurnStatistics& turns = parts_->turns;
  ++turns.turns;
  turns.busy = turns.busy + took;
  turns.longest = std::max(turns.longest, took);
  LatencyMonitor& latency = commands_->latency_monitor();
  if (latency.threshold_ms() == 0) return cpu_after_turn_.reset();
  // CPU time tells the node's own work from a busy machine. It includes the RPC callbacks that ran
  // while the loop waited for this turn.
  const Duration cpu_now = thread_cpu_time();
  const Duration cpu_before = std::exchange(cpu_after_turn_, cpu_now).value_or(cpu_now);
  const Duration cpu = cpu_now - cpu_before;
  if (!latency.is_spike(std::max(took, cpu))) return;
  const std::int64_t wall_seconds = context_->wall_us() / 1'000'000;
  latency.add("event-loop", took, wall_seconds);
  latency.add("event-loop-cpu", cpu, wall_seconds);
}

void Server::keep_house() {
  while (true) {
    sleep_until(loop_, monotonic_now() + seconds(1));
    context_->sample_rates();
    share_out_memory(*parts_);  // of a node that has recovered since the option was set
    note_silence();
  }
}

// A node that is cut off applies nothing, and would let its clients trust for ever what they keep.
// A mere election is over by the second look. Each group counts by itself: while one is silent,
// clients go on caching the keys of the others.
void Server::note_silence() {
  looks_without_leader_.resize(std::max<std::size_t>(node_->replicas().size(), 1));
  for (std::size_t i = 0; i < looks_without_leader_.size(); ++i) {
    const NodeId leader = i == 0 ? parts_->meta_leader() : node_->summary(i).leader;
    looks_without_leader_[i] = leader ? 0 : looks_without_leader_[i] + 1;
  }
  if (std::ranges::count(looks_without_leader_, 2) > 0) tracking_.on_silence();
}

void Server::watch_signals() {
  loop_.spawn("signals", [this] {
    kj::UnixEventPort& port = loop_.io().unixEventPort;
    const siginfo_t caught =
        loop_.await(port.onSignal(SIGTERM).exclusiveJoin(port.onSignal(SIGINT)));
    log_event(LogLevel::kInfo, "server", "stopping on a signal",
              {{"signal", static_cast<std::uint64_t>(caught.si_signo)}});
    shut_down(true);
    // A second one means now.
    loop_.await(port.onSignal(SIGTERM).exclusiveJoin(port.onSignal(SIGINT)));
    loop_.stop();
  });
}

// Others rotate the log and renew certificates, and send this when they have.
void Server::watch_hangups() {
  while (true) {
    loop_.await(loop_.io().unixEventPort.onSignal(SIGHUP));
    if (const Result<> reopened = reopen_log(); !reopened) {
      log_event(LogLevel::kError, "server", "the log goes on in its old file",
                {{"why", reopened.error().message}});
    }
    renew_certificates();
  }
}

void Server::renew_certificates() {
  const Result<> renewed = tls_.renew(options());
  if (tls_.expires() == 0) {
    log_event(LogLevel::kInfo, "tls", "SIGHUP: there are no certificates to read again");
  } else if (renewed) {
    log_event(LogLevel::kInfo, "tls", "certificates were read again",
              {{"expires", static_cast<std::uint64_t>(tls_.expires())}});
  } else {
    log_event(LogLevel::kError, "tls", "certificates are as before: the new ones cannot be used",
              {{"why", renewed.error().message}});
  }
}

void Server::shut_down(bool hand_over) {
  if (std::exchange(shutting_down_, true)) return;
  if (resp_ == nullptr) return loop_.stop();
  health_->on_shutdown();
  loop_.spawn("shutdown", [this, hand_over] {
    resp_->stop_accepting();
    database_->shut_down();
    if (hand_over) hand_groups_over(*parts_);
    const Instant deadline = monotonic_now() + kDrainPatience;
    while (resp_->busy() && monotonic_now() < deadline) {
      resp_->end_waits();
      sleep_until(loop_, monotonic_now() + milliseconds(5));
    }
    if (hand_over && parts_->sharded())
      hand_groups_over(*parts_);  // one may have come back meanwhile
    loop_.stop();
  });
}

}  // namespace

int run_server(const ServerStart& start) {
  // Before there is any thread: one that does not block these signals would get them, and the
  // process would end at once instead of in good order.
  kj::UnixEventPort::captureSignal(SIGTERM);
  kj::UnixEventPort::captureSignal(SIGINT);
  kj::UnixEventPort::captureSignal(SIGHUP);
  signal(SIGPIPE, SIG_IGN);
  Server server(start);
  return server.run();
}

}  // namespace synchrodb::net
