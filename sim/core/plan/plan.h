// Everything that a run injects, as an explicit value.
//
// A seed generates a plan; a plan runs without the seed that made it. It can be written as JSON,
// edited by hand, mutated, published, and kept as a regression test.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "sim/core/plan/fault_table.h"
#include "sim/core/plan/protocol_plan.h"
#include "sim/core/random/streams.h"

namespace synchrodb::sim {

// A plan of version 1 does not list its minority outage: see upgrade_from_version_1().
inline constexpr int kPlanVersion = 2;

// A plan that names no system is for this one.
inline constexpr std::string_view kDefaultSystem = "synchrodb";

using OptionMap = std::map<std::string, std::int64_t>;

// One fault at one moment. Names and parameters: fault_table.h.
struct FaultAction {
  std::string fault;
  Duration at;       // from the start of the run, true time
  Duration lasting;  // 0: momentary, or for the rest of the faulty phase where that makes sense
  // The victims: indexes 0 … nodes-1 of founding members; or empty, and `target` decides at that
  // moment: "leader", "follower", "followers" (each but the leader), "random", "minority",
  // "majority", "all", "there" (only with `on`). Without a leader, the first three are a random
  // node. The name of one of Plan::machines is a target too, and so is a role, for one that has it.
  std::vector<std::uint32_t> nodes;
  std::string target;
  std::map<std::string, std::int64_t> parameters;  // absent ones take the table's default
  // Strikes not at `at`, but when this next happens on some node ("there"): one of moment_table().
  // "": at `at`. Faults of the family "outage", and only those, wait for kEndOfFaults.
  std::string on{};
  // Of `loss` and `reordering`: only messages of this type, on their way to a victim.
  std::string message{};
  // Of `operator-action`: which of the user's actions.
  std::string action{};

  bool operator==(const FaultAction&) const = default;
};

// The action's value of a parameter, or the table's default. Both names must be in the table.
std::int64_t parameter_of(const FaultAction& action, std::string_view name);

inline constexpr std::string_view kEndOfFaults = "faulty-phase-ends";
// The action of a fault of the family "outage".
FaultAction outage(FaultKind kind);
// The minority outage of a swarm, which strikes every other run.
FaultAction swarm_minority_outage();

// Whether the action describes the network or the disks of the whole run, rather than a fault.
bool is_nature(const FaultAction& action);

// Moments of the protocol that a fault may wait for, as the event log names them.
std::span<const std::string_view> moment_table();

struct WorkloadPlan {
  std::string name = "cas-register";  // workload_table in sim/core/plan/workload_table.h
  std::uint32_t clients = 5;
  std::int64_t milli_rate = 100'000;  // operations in 1,000 seconds of all clients together
  std::uint32_t keys = 8;
  std::map<std::string, std::int64_t> mix;  // weight of each kind; one that is absent is left out

  bool operator==(const WorkloadPlan&) const = default;
};

// Every kind of operation of a workload with its weight in the table; empty for an unknown one.
std::map<std::string, std::int64_t> default_mix(std::string_view workload);

// Another future: from `at`, true time, every noise stream draws by this key too. What happens
// before is the same run, to the last event.
struct PlanBranch {
  Duration at;
  std::uint64_t noise_key = 0;

  bool operator==(const PlanBranch&) const = default;
};

// A machine besides the nodes. It runs a process of an application, a server that such a process
// uses, or a client. The simulator gives it a place on the network; the caller of the run hosts it.
struct PlannedMachine {
  std::string name;
  std::string role;  // "process", "service", "machine", "client" or "operator"
  // What a run without faults has shown. Only the caller reads the last three.
  std::vector<std::uint32_t> ports{};  // at which others have reached it
  bool serves_check = false;           // it must run until the application's check has ended
  std::string supervised{};            // why greenlets cannot host it
  std::string prepared{};              // the digest of the files that its disk begins with

  bool is_server() const { return role == "machine" || !ports.empty(); }

  bool operator==(const PlannedMachine&) const = default;
};

struct Plan {
  int version = kPlanVersion;
  // Whose rules the plan keeps (system_rules.h). Stands in JSON only where it is not the default.
  std::string system{kDefaultSystem};
  std::uint64_t seed = 0;       // that generated it; information only
  std::uint64_t noise_key = 0;  // from which all per-message, per-write … draws come
  std::uint32_t nodes = 5;      // 0: the test has only `machines`
  Duration time = seconds(60);  // of the faulty phase and the healing after it together
  // End of the faulty phase, from the start of the run: then every fault ends and what is broken is
  // healed, but for the nature of the run (`delay` and `disk-latency` from time 0 with lasting 0).
  Duration faulty_time = seconds(40);
  std::string strategy = "fifo";  // "fifo", "random", "pct"
  bool encode_messages = false;   // through the wire codec, always (the digest is the same)
  // Knobs by name, units in the name: option_table in options.h ("election-timeout-ms" …).
  std::map<std::string, std::int64_t> options;
  WorkloadPlan workload;
  std::vector<FaultAction> faults;  // sorted by `at`
  // Buggify sites that are active, with their firing probability in parts per million.
  std::map<std::string, std::int64_t> buggify;
  std::vector<DrawOverride> overrides;
  std::vector<PlanBranch> branches;  // sorted by `at`; stands in JSON only where there are some
  std::string defect;                // by name, "" none; needs a defects build
  bool beyond_budget = false;        // faults may exceed what the model promises to survive
  // Properties whose violations are counted, but are not the verdict: those of
  // sim/core/plan/property_table.h, and those of the Python code that the plan needs. Stands in
  // JSON only where there are some.
  std::vector<std::string> tolerated;
  // For a user's protocol. Its roles are targets and its events are moments, in place of the
  // engine's.
  Vocabulary protocol{};
  // What the clients of a protocol do before their final phase, sorted by `at`. Unset: their
  // workload decides.
  std::optional<std::vector<PlannedOperation>> operations{};

  // What the run was made with besides this plan, one line each: a Python workload, a checker, an
  // invariant. Without these it would be another run, so only whoever has them may run the plan.
  // Stands in JSON only where there are some.
  std::vector<std::string> needs{};
  // In the order of the clients' endpoints. Stands in JSON only where there are some.
  std::vector<PlannedMachine> machines{};

  bool needs_protocol() const { return !protocol.empty() || operations.has_value(); }

  bool operator==(const Plan&) const = default;
};

// The positions in Plan::machines of those that have this name or role.
std::vector<std::uint32_t> machines_called(const Plan& plan, std::string_view target);
// Whether the fault can strike one of Plan::machines.
bool suits_machines(FaultKind kind);

// Inserts the action after all that are not later.
void add_fault(Plan& plan, FaultAction action);
// Adds swarm_minority_outage(), unless it could never strike in this plan.
void add_swarm_minority_outage(Plan& plan);
// Every run of version 1 had the swarm's minority outage without listing it. The upgraded plan
// lists it, and gives the same run.
void upgrade_from_version_1(Plan& plan);

// The plan with another future from `at`, 0 to the plan's time, on: one for each key. Branches of
// the plan after `at` are dropped.
Plan branch(Plan plan, Duration at, std::uint64_t noise_key);

// What the command line fixes; the rest is drawn from the seed (swarm).
struct PlanShape {
  std::uint32_t nodes = 5;
  Duration time = seconds(60);
  std::string workload;  // "": drawn
  std::int64_t milli_rate = 100'000;
  std::uint32_t clients = 0;        // 0: drawn
  std::vector<std::string> faults;  // families, names or name prefixes; empty: swarm over all;
                                    // {"none"}: no faults
  std::map<std::string, std::int64_t> options;  // fixed knobs
  std::string defect;
  std::string strategy;  // "": drawn
  bool beyond_budget = false;
  // What is drawn instead of taken from above: all that a command line leaves open.
  bool draw_nodes = false;
  bool draw_time = false;
  bool draw_rate = false;

  bool operator==(const PlanShape&) const = default;
};

// The default system's swarm plan for a seed: each fault family and each kind of operation is left
// out with p = 1/2, drawn from a stream of its own. Pure: the same arguments give the same plan on
// every platform. The build must have that system (SystemRules::check_built()).
Plan generate_plan(std::uint64_t seed, const PlanShape& shape);

// Whether the shape's faults include this one by its name or family; or also as one of all.
bool names_fault(const PlanShape& shape, FaultKind kind);
bool permits(const PlanShape& shape, FaultKind kind);

Error invalid_field(const std::string& field, const std::string& why);
// Checks names, ranges and shape; an error names the field ("faults[3].fault: unknown fault …").
Result<> validate(const Plan& plan);
Result<> validate(const PlanShape& shape);
// For whoever has nothing but the plan. The error names Plan::needs.
Result<> check_self_contained(const Plan& plan);

// JSON with a fixed field order; times are texts such as "1.5s". read_plan rejects what validate()
// rejects, unknown and repeated fields, a later version and truncated text, and upgrades version 1.
// A workload without a mix takes default_mix().
std::string write_plan(const Plan& plan);
Result<Plan> read_plan(std::string_view json);

// Limits of a plan; validate() refuses what exceeds them.
inline constexpr std::uint32_t kMaxNodes = 31;
inline constexpr std::uint32_t kMaxClients = 1'000;
inline constexpr std::uint32_t kMaxKeys = 100'000;
inline constexpr std::int64_t kMaxMilliRate = 1'000'000'000;  // a million operations a second
inline constexpr Duration kMaxTime = seconds(7 * 24 * 3600);
inline constexpr std::size_t kMaxFaultActions = 100'000;
inline constexpr std::size_t kMaxBranches = 1'000;
inline constexpr std::size_t kMaxPlanBytes = 64 * 1024 * 1024;

// Membership changes of the swarm leave at least so many voters of `nodes` founders.
std::uint32_t smallest_membership(std::uint32_t nodes);
// How many nodes may have damaged disks in a plan that stays within the budget.
std::uint32_t damage_budget(const Plan& plan, bool membership_changes);

}  // namespace synchrodb::sim
