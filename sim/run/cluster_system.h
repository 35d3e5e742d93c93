// What all systems under test have in common: machines on a network, and a nemesis that strikes
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/core/plan/system_rules.h"
#include "sim/core/world/world.h"
#include "sim/machine/machines.h"
#include "sim/machine/nemesis/nemesis.h"
#include "sim/run/run_options.h"
#include "sim/run/script_client.h"

namespace synchrodb::sim {

class ClusterSystem : public System {
 public:
  ClusterSystem(const ClusterSystem&) = delete;
  ClusterSystem& operator=(const ClusterSystem&) = delete;

  Duration liveness_budget() const override { return seconds(16); }
  Duration longest_client_wait() const override;
  void start() override;
  void begin_faults() override { nemesis().start(); }
  void poll() override {}
  void end_faults() override;
  void recover() override;
  void tear_down() override;
  std::optional<std::string> excuse_for_outage() const override;

  const MachineContext& context() const { return context_; }
  const Plan& plan() const { return plan_; }
  Machines& machines() { return machines_; }
  virtual Nemesis& nemesis() = 0;
  // Empty unless the run has ended at RunOptions::stop_at.
  std::vector<NodeContents>& contents() { return contents_; }

  // The ids of the plan's clients on the network. The first are those of Plan::machines.
  std::vector<NodeId> client_endpoints() const;
  // Makes one of a script's clients, which are numbered from 0.
  virtual std::unique_ptr<ScriptClient> make_script_client(std::uint32_t number,
                                                           NodeId endpoint) = 0;

  // The system calls this when it has something to tell an application.
  std::function<void()> on_news;

 protected:
  struct Hardware {
    std::uint32_t spare_machines = 0;
    NetworkCodec codec = {};
    bool sockets_carry_all_traffic = false;
  };

  // The references outlive the system. Throws ScriptError if the rules refuse the plan.
  ClusterSystem(World& world, const Plan& plan, const RunOptions& options, const SystemRules& rules,
                Hardware hardware);

  virtual void start_machines();
  // Called between the healing and an outage at its end.
  virtual void end_own_faults() {}

  World& world_;
  const Plan& plan_;
  const RunOptions& options_;
  Kernel& kernel_;
  FaultCounters counters_;
  Network network_;
  Sockets sockets_;
  MachineContext context_;
  Machines machines_;

 private:
  void lose_power();

  // onlookers.cc
  void observe_messages();
  const char* type_of(const PacketView& packet);
  // watching.cc
  void start_watching();
  void watch(const Invariant& invariant);
  void strike(const LiveNemesis& live);
  void each_moment(const Moments& when, TrueTime last, std::function<void()> look);
  void stop_and_report();

  const SystemRules& rules_;
  std::set<std::string> message_names_;
  std::vector<NodeContents> contents_;
};

// A system under test with its clients. The workloads are destroyed first.
struct Assembly {
  std::unique_ptr<ClusterSystem> system;
  Workloads workloads;
};

// A build links either sim/systems/with_store.cc or without_store.cc, which define this.
Assembly assemble_default_system(World& world, const Plan& plan, const RunOptions& options);

}  // namespace synchrodb::sim
