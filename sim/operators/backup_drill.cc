#include "sim/operators/backup_drill.h"

#include <array>
#include <utility>
#include <vector>

#include "engine/base/numbers.h"
#include "engine/node/offline.h"
#include "engine/server/offline/offline_storage.h"
#include "sim/base/marks.h"
#include "sim/plan/options.h"

namespace synchrodb::sim {
namespace {

// Their slots are far apart.
constexpr std::array kDrillCounters{"a", "b", "c", "d", "f"};

// While one backup is taken.
constexpr int kMaxIncrements = 20;

std::int64_t counter_in(const StateMachine& state, const char* name) {
  const Record* record = state.keys().at(BackupDrill::kDatabase).find(KeyRef(name));
  return record == nullptr ? 0 : parse_integer(record->value.text()).value_or(-1);
}

// What a node would start with.
Result<MergedGroups> restore_and_load(const Backup& backup) {
  const ServerOptions options = with_small_segments({});
  DiskImage disk;
  const Result<Restored> restored = restore_backup(backup, {disk, disk, "/restored"}, options);
  if (!restored) return restored.error();
  OfflineStorage offline(disk, options);
  const auto groups = offline.storage().recover();
  if (!groups) return groups.error();
  return salvage(offline.storage(), groups.value());
}

}  // namespace

BackupDrill::BackupDrill(const Surroundings& world, Cluster& cluster, NodeId endpoint,
                         Duration interval)
    : world_(world), cluster_(cluster), machine_(world, endpoint, "backups"), interval_(interval) {}

void BackupDrill::start() {
  counting_ = true;
  machine_.fibers.spawn("counters", [this] { keep_counting(); });
}

std::optional<Violation> BackupDrill::pending() const {
  if (!counting_ && !backing_up_) return std::nullopt;
  return Violation{"liveness", "the operator was not answered"};
}

void BackupDrill::keep_counting() {
  Client client = machine_.make_client({}, cluster_.ids());
  while (!stopped_) {
    const std::vector<NodeId> nodes = cluster_.ids();
    client.set_nodes(nodes);
    increment(client);
    if (!std::exchange(backing_up_, true)) {
      machine_.fibers.spawn("backup", [this, node = nodes[machine_.random.below(nodes.size())]] {
        back_up(node);
        backing_up_ = false;
      });
    }
    for (int i = 0; i < (backing_up_ ? kMaxIncrements : 3) && !stopped_; ++i) increment(client);
    machine_.sleep(machine_.random.between(interval_ / 2, interval_ * 3 / 2));
  }
  counting_ = false;
}

void BackupDrill::increment(Client& client) {
  Request request;
  request.transaction = true;
  request.database = kDatabase;
  for (const char* name : kDrillCounters) request.commands.push_back({"INCR", name});
  ++sent_;
  const Outcome outcome = client.execute(request);
  if (outcome.kind != Outcome::Kind::kOk || outcome.reply.kind() != Reply::Kind::kArray) return;
  acknowledged_ = outcome.reply.elements().front().number();
}

void BackupDrill::back_up(NodeId node) {
  const std::int64_t least = acknowledged_;
  const Result<Backup> backup = take_backup(machine_, node, machine_.clock.now() + seconds(10));
  if (!backup) return;
  const Result<MergedGroups> restored = restore_and_load(backup.value());
  if (!restored) {
    return world_.contradicted(
        {"wrong-answer", "a backup cannot be restored: " + restored.error().message});
  }
  SOMETIMES(least > 0 && cluster_.groups() > 1, "a backup of several groups was restored");
  SOMETIMES(backup.value().stale, "a node without a leader gave a backup");
  judge(restored.value().state, backup.value().stale ? 0 : least);
}

void BackupDrill::judge(const StateMachine& restored, std::int64_t least) const {
  const std::int64_t first = counter_in(restored, kDrillCounters.front());
  std::string all;
  bool equal = true;
  for (const char* name : kDrillCounters) {
    const std::int64_t count = counter_in(restored, name);
    all += " " + std::to_string(count);
    equal = equal && count == first;
  }
  if (equal && first >= least && first <= sent_) return;
  world_.contradicted(
      {"wrong-answer", "a backup has the counters" + all + ", which were incremented together " +
                           std::to_string(least) + " to " + std::to_string(sent_) + " times"});
}

std::unique_ptr<Workload> make_backup_drill(const WorkloadContext& context) {
  const Duration interval = milliseconds(option_value(context.plan, "backup-ms"));
  if (interval == Duration{}) return nullptr;
  return std::make_unique<BackupDrill>(context.store.surroundings(), context.store.cluster(),
                                       context.endpoint, interval);
}

}  // namespace synchrodb::sim
