#include "sim/drills/drills.h"

#include <array>
#include <string_view>
#include <utility>

#include "sim/drills/drill.h"
#include "sim/plan/options.h"

namespace synchrodb::sim {
namespace {

struct DrillRow {
  std::string_view option;
  void (*add)(DrillSite&, DrillList&);
};

constexpr std::array kDrillRows{
    DrillRow{"drill-service-ms", &add_service_drill},
    DrillRow{"drill-blocking-ms", &add_blocking_drill},
    DrillRow{"drill-caching-ms", &add_caching_drill},
    DrillRow{"drill-pubsub-ms", &add_pubsub_drills},
    DrillRow{"drill-pipeline-ms", &add_pipeline_drill},
    DrillRow{"drill-server-ms", &add_server_drill},
    DrillRow{"drill-large-ms", &add_large_drill},
    DrillRow{"drill-scripts-ms", &add_script_drill},
    DrillRow{"drill-expiry-ms", &add_expiry_drill},
    DrillRow{"drill-atomicity-ms", &add_atomicity_drill},
    DrillRow{"drill-blocking-ms", &add_shutdown_drills},
    DrillRow{"drill-failover-ms", &add_failover_drill},
    DrillRow{"drill-users-ms", &add_users_drill},
    DrillRow{"drill-deleted-user-ms", &add_deleted_user_drill},
    DrillRow{"drill-scan-ms", &add_scan_drill},
    DrillRow{"drill-subscribers-ms", &add_subscribers_drill},
    DrillRow{"drill-field-expiry-ms", &add_field_expiry_drill},
    DrillRow{"eviction-ms", &add_eviction_drill},
};

// The workload pubsub has no subscribers of its own.
Duration pause_of(const DrillRow& row, const Plan& plan) {
  const bool needed = row.add == &add_pubsub_drills && plan.workload.name == "pubsub" &&
                      !plan.options.contains(std::string(row.option)) && !plan.beyond_budget;
  return milliseconds(needed ? 50 : option_value(plan, row.option));
}

}  // namespace

Drills::Drills(const Surroundings& world, Cluster& cluster, const Nemesis& nemesis,
               const Plan& plan, NodeId endpoint) {
  for (const DrillRow& row : kDrillRows) {
    const Duration pause = pause_of(row, plan);
    if (pause == Duration{} || world.behaviour != nullptr) continue;
    if (site_ == nullptr)
      site_ = std::make_unique<DrillSite>(world, cluster, nemesis, plan, endpoint);
    DrillList added;
    row.add(*site_, added);
    for (std::unique_ptr<Drill>& drill : added) drills_.push_back({std::move(drill), pause});
  }
}

Drills::~Drills() = default;

void Drills::start() {
  if (site_ == nullptr) return;
  OperatorMachine& machine = site_->machine;
  for (const Scheduled& each : drills_) {
    ++running_;
    machine.fibers.spawn("drill", [this, &each, &machine] {
      while (!site_->stopped) {
        each.drill->round();
        machine.sleep(machine.random.between(Duration{}, each.pause * 2));
      }
      --running_;
    });
  }
  machine.fibers.spawn("calm", [this, &machine] {
    for (; !idle(); machine.sleep(Calm::kLook)) look();
  });
}

void Drills::look() {
  if (!idle()) site_->calm.look();
}

void Drills::stop() {
  if (site_ != nullptr) site_->stopped = true;
}

}  // namespace synchrodb::sim
