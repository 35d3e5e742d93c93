#include "cmd/cli/transfer/export/snapshot_export.h"

#include <algorithm>
#include <bitset>
#include <functional>
#include <string>
#include <utility>

#include "cmd/cli/cluster/backup_download.h"
#include "cmd/cli/transfer/failure.h"
#include "cmd/cli/transfer/large_key.h"
#include "engine/base/hash_slot.h"
#include "engine/keyspace/databases.h"
#include "engine/placement/recovery.h"
#include "engine/placement/shard_state.h"
#include "engine/rdb/dump.h"
#include "engine/scripting/catalog/function_libraries.h"
#include "engine/sharding/cut.h"

namespace synchrodb::cli::transfer {
namespace {

using SlotSet = std::bitset<kHashSlots>;

DownloadedBackup download_to(TemporaryFile& payload, const Context& context, Cluster& cluster,
                             Progress& progress, bool skip_lost) {
  Operator op(context);
  const Result<Operator::Client*> node = op.node();
  if (!node) throw Failure(node.error().message);
  const auto status = op.ask(node.value()->status(), "no snapshot was taken");
  if (!status) throw Failure(status.error().message);
  // Behind a proxy or a mapped port, the default RPC port may be another cluster's.
  const std::string meant = info_field(cluster.info("replication"), "master_replid");
  if (!meant.contains(net::administration::to_hex(status.value().cluster))) {
    throw Failure("the RPC port " + context.options.rpc.text() +
                  " is of another cluster; name the right one with --rpc");
  }
  Result<DownloadedBackup> backup =
      download_backup(op, status.value(), {.skip_lost = skip_lost}, [&](std::string_view piece) {
        payload.append(piece);
        progress.show("fetching a snapshot: " + format_bytes(payload.size()));
        progress.tick();
        return Result<>();
      });
  if (!backup) throw Failure(backup.error().message);
  return std::move(backup).value();
}

// Calls `take` with the state of each group, from the first on.
Result<> load_groups(const TemporaryFile& payload, Progress& progress,
                     const CutIntake::Take& take) {
  constexpr std::uint64_t kPieceBytes = 1 << 20;
  const auto piece_at = [&payload](std::uint64_t at) {
    return payload.read(at, std::min(+kPieceBytes, payload.size() - at));
  };
  const auto feed = [&](auto& intake) {
    for (std::uint64_t at = 0; at < payload.size(); at += kPieceBytes) {
      intake.add(piece_at(at));
      progress.tick();
    }
  };
  if (begins_cut(piece_at(0))) {
    CutIntake cut(take);
    feed(cut);
    return cut.end();
  }
  SnapshotIntake only({}, payload.size());
  feed(only);
  if (Result<> whole = only.finish(); !whole) return whole;
  return take(only.take_state());
}

// A group may also hold copies of keys whose slots are on their way to it or from it.
void add_keys_of(const StateMachine& group, const SlotSet& wanted, Progress& progress,
                 ExportFile& file) {
  const std::int64_t now_ms = group.stamp().ns / milliseconds(1).ns;
  const rdb::Step tick = [&progress] { progress.tick(); };
  group.keys().for_each([&](std::size_t database, const Keyspace& keys) {
    keys.for_each([&](const Record& record) {
      const bool expires = record.expiry_ms != kNoExpiry;
      if (!wanted[hash_slot(record.key())] || (expires && record.expiry_ms < now_ms) ||
          is_temporary_name(record.key())) {
        return;
      }
      const Dump dump{rdb::dump(record.value, tick), nullptr};
      file.add_key(database, std::string(record.key()), dump, expires ? record.expiry_ms : -1);
      if (file.keys() % 1000 == 0) progress.show("exporting: " + counted(file.keys(), "key"));
    });
  });
}

}  // namespace

std::vector<SlotRange> slots_to_leave_out(const net::administration::LostSlots& lost) {
  std::vector<SlotRange> ranges;
  for (const auto* list : {&lost.slots, &lost.locked}) {
    for (const auto [first, last] : *list) ranges.push_back({first, last});
  }
  return merge_ranges(std::move(ranges));
}

void export_snapshot(const Context& context, Cluster& cluster, Progress& progress, bool skip_lost,
                     ExportFile& file) {
  TemporaryFile payload;
  const std::vector<SlotRange> left_out =
      slots_to_leave_out(download_to(payload, context, cluster, progress, skip_lost).lost);
  file.write_header(left_out, true);
  SlotSet missing;
  missing.set();
  for (const SlotRange slots : left_out) {
    for (std::size_t slot = slots.first; slot <= slots.last; ++slot) missing.reset(slot);
  }
  const Result<> loaded = load_groups(payload, progress, [&](const StateMachine& group) {
    const ShardState& shards = group.shards();
    if (shards.self == kMetaGroup) {
      for (const auto& library : group.functions().all()) file.add_library(library->code);
    }
    SlotSet served;
    for (std::uint16_t slot = 0; slot < kHashSlots; ++slot) {
      served[slot] = missing[slot] && (!shards.in_use() || shards.serves(slot));
    }
    missing &= ~served;
    add_keys_of(group, served, progress, file);
    return Result<>();
  });
  if (!loaded) {
    throw Failure("cannot read the snapshot: " + loaded.error().message +
                  ". If the server is newer, use its synchrodb-cli");
  }
  if (missing.any()) throw Failure("some slots were between two groups; try again");
}

}  // namespace synchrodb::cli::transfer
