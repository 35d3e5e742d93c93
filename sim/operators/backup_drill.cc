#include "sim/operators/backup_drill.h"

#include <array>
#include <utility>
#include <vector>

#include "engine/base/numbers.h"
#include "engine/sharding/cut.h"
#include "sim/base/marks.h"

namespace synchrodb::sim {
namespace {

// Their slots are far apart.
constexpr std::array kDrillCounters{"a", "b", "c", "d", "f"};

std::int64_t counter_in(const StateMachine& state, const char* name) {
  const Record* record = state.keys().at(BackupDrill::kDatabase).find(KeyRef(name));
  return record == nullptr ? 0 : parse_integer(record->value.text()).value_or(-1);
}

}  // namespace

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

void BackupDrill::begin_backup(Process& process) {
  if (process.replica(kMetaGroup) == nullptr || !under_way_.expired()) return;
  const auto token = std::make_shared<const bool>();
  under_way_ = token;
  process.spawn_in_node("backup", [this, token](Node& node) { back_up(node); });
}

void BackupDrill::back_up(Node& node) {
  const std::int64_t least = acknowledged_;
  if (!node.routes().sharded) return;
  const Result<std::unique_ptr<SnapshotReader>> cut = node.take_cut();
  if (!cut) return;
  CutIntake intake;
  // Pieces grow, so that they end within the head, and large backups are quick.
  for (std::uint64_t offset = 0; offset < cut.value()->size();) {
    const Result<std::string> piece = cut.value()->read(offset, offset + 7);
    if (!piece) return;
    intake.add(piece.value());
    offset += piece.value().size();
  }
  const Result<StateMachine> restored = intake.finish();
  if (!restored) return wrong_("a backup cannot be restored: " + restored.error().message);
  SOMETIMES(least > 0, "a backup of several groups was restored");
  judge(restored.value(), least);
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
  wrong_("a backup has the counters" + all + ", which were incremented together " +
         std::to_string(least) + " to " + std::to_string(sent_) + " times");
}

}  // namespace synchrodb::sim
