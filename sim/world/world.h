// A simulated world: machines, network, clients, nemesis and oracle around one kernel. One plan,
// one verdict.
//
// The phases of a run:
//   faulty    from 0 to Plan::faulty_time: clients work while the nemesis strikes
//   healing   then every fault ends; all machines, or only a random quorum of them (the core), are
//             up and connected, and must serve within the liveness budget
//   quiet     at nine tenths of Plan::time the clients stop; each kind of operation must be served
//             once more, every key is read, and all machines that are up must reach the same
//             state
//
// With the option end-after-ms a run may end right after a rare event, before a later write, leader
// or snapshot mends what it did: healing and quiet begin at once, and only a core is left.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/liveness/conditions.h"
#include "sim/liveness/readiness_watch.h"
#include "sim/liveness/service_watch.h"
#include "sim/liveness/standstill_watch.h"
#include "sim/nemesis/nemesis.h"
#include "sim/operators/admin.h"
#include "sim/operators/backup_drill.h"
#include "sim/operators/disaster_drill.h"
#include "sim/operators/rolling_restart.h"
#include "sim/operators/shard_operator.h"
#include "sim/script/application_host.h"
#include "sim/script/script_runner.h"
#include "sim/typed/typed_clients.h"
#include "sim/workload/workload.h"
#include "sim/world/client_fiber.h"
#include "sim/world/run.h"

namespace synchrodb::sim {

class Drills;

class World {
 public:
  World(const Plan& plan, const RunOptions& options);
  ~World();

  // Once.
  RunResult run();

 private:
  TrueTime clients_stop() const { return TrueTime{plan_.time.ns / 10 * 9}; }
  void hire_operators();
  void host_application(std::vector<NodeId> endpoints);
  TrueTime calm_since() const;
  void play();
  void start();
  // Runs the kernel, in slices if somebody wants to be asked in between.
  RunEnd advance(TrueTime limit, std::uint64_t max_events);
  Workload::Witnesses witnesses();
  void observe_messages();
  const char* type_for_onlookers(const PacketView& packet);
  void watch_leadership();
  void watch_service();
  void watch_followers(GroupId group);
  void watch_states();
  void contradicted(const Violation& violation);
  void note_broken_rule(Violation violation);
  void violate(Violation violation);
  void start_healing();
  void lose_power();
  // The faulty phase ends before its time; `machine` is to be among the few that stay up.
  void end_early(std::uint32_t machine);
  bool members_agree() const;
  void keep_only_a_core();
  std::vector<std::uint32_t> choose_core();
  void restart_stopped();
  void watch_liveness();
  void turn_off_removed();
  void judge_outage(Violation outage);
  bool lost_for_good(NodeId member) const;
  // Why nobody can be served, if that is not a fault of the engine's.
  std::optional<std::string> legitimate_outage() const;
  std::optional<std::string> legitimate_outage(GroupId group) const;
  void start_quiet_phase();
  void start_convergence();
  void await_convergence(TrueTime deadline);
  // What is not at rest yet.
  std::optional<Violation> unsettled();
  std::optional<Violation> unsettled(GroupId group);
  // What the servers should have done by themselves once the cluster is calm.
  std::optional<Violation> duties_left();
  void compare_contents();
  void judge(RunResult& result);
  void judge_history();
  void judge_transactions();
  Violation explain(const check::Judgement& judgement) const;
  void report_faults(RunResult& result) const;
  void tear_down(RunResult& result);
  Duration liveness_budget() const;
  // A client seeks each group's leader anew, and may first wait for every node that is down. This
  // is what the groups beyond the first add.
  Duration time_to_find_leaders(std::uint32_t down) const;
  const OperationCount& count() const;
  bool clients_idle() const;
  void finish();
  // world/watching.cc: what looks at the run from outside.
  void start_watching();
  void watch(const Invariant& invariant);
  void strike(const LiveNemesis& nemesis);
  void each_moment(const Moments& when, TrueTime last, std::function<void()> look);
  void stop_and_report();

  const Plan& plan_;
  const RunOptions& options_;
  Streams streams_;
  Kernel kernel_;
  FaultCounters counters_;
  BuggifyPlan buggify_;
  std::set<std::string> message_names_;  // of a protocol, for onlookers
  Network network_;
  Sockets sockets_;
  Trace trace_;
  Oracles oracles_;
  Surroundings surroundings_;
  Workload workload_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<Admin> admin_;
  std::unique_ptr<ShardOperator> shard_operator_;  // null with one group
  std::unique_ptr<BackupDrill> backups_;           // these three are null unless the plan has them
  std::unique_ptr<RollingRestart> rolling_restart_;
  std::unique_ptr<DisasterDrill> disaster_;
  std::unique_ptr<TypedClients> typed_clients_;  // null without the option typed-ms
  std::unique_ptr<Nemesis> nemesis_;
  std::unique_ptr<ReadinessWatch> readiness_;
  std::unique_ptr<Conditions> conditions_;
  std::unique_ptr<Drills> drills_;
  std::unique_ptr<ServiceWatch> service_;    // of the plan's own workload
  std::vector<StandstillWatch> standstill_;  // by group, from the first
  std::vector<std::unique_ptr<ClientFiber>> clients_;
  std::unique_ptr<ScriptRunner> script_;          // instead of clients_
  std::unique_ptr<ApplicationHost> application_;  // null unless the script is one
  Stream random_;

  int looks_without_leader_ = 0;
  std::optional<Violation> violation_;
  std::optional<Violation> broken_rule_;  // the first
  decltype(RunResult::last_events) before_broken_rule_;
  std::map<std::string, std::uint64_t> tolerated_;  // as RunResult::tolerated
  std::optional<std::string> unknown_;
  TrueTime healed_at_;
  std::uint64_t ok_when_healed_ = 0;
  std::uint64_t calls_when_healed_ = 0;  // of a script
  std::vector<NodeContents> contents_;
  bool finished_ = false;
  std::optional<std::uint32_t> last_struck_;  // the run ends early, with this machine in its core
};

}  // namespace synchrodb::sim
