#include "cmd/cli/cluster/backup_download.h"

#include <cstdint>
#include <string>

namespace synchrodb::cli {
namespace {

// Passes the node's newest snapshot to `sink`, and returns its index.
Result<std::uint64_t> copy_snapshot(Operator& op, Operator::Client& node, bool skip_lost,
                                    const std::function<Result<>(std::string_view)>& sink,
                                    net::administration::LostSlots& lost) {
  std::uint64_t index = 0;
  std::uint64_t total = 0;
  std::uint64_t received = 0;
  do {
    Result<net::administration::SnapshotPiece> asked =
        op.ask(node.read_snapshot(index, received, skip_lost));
    if (!asked) return asked.error();
    const net::administration::SnapshotPiece& piece = asked.value();
    if (received == 0) {
      index = piece.index;
      total = piece.total;
      lost = piece.lost;
      if (index == 0) return Error{ErrorCode::kNotFound, "the node has no snapshot yet"};
    }
    if (piece.index != index || piece.total != total) {
      return Error{ErrorCode::kCorrupt, "the node changed the snapshot while it was read: again"};
    }
    if (piece.bytes.empty() && received < total) {
      return Error{ErrorCode::kCorrupt, "the snapshot ended at byte " + std::to_string(received) +
                                            " of " + std::to_string(total)};
    }
    if (piece.bytes.size() > total - received) {
      return Error{ErrorCode::kCorrupt,
                   "the node sent more than the " + std::to_string(total) + " bytes it announced"};
    }
    if (Result<> written = sink(piece.bytes); !written) return written.error();
    received += piece.bytes.size();
  } while (received < total);
  return index;
}

}  // namespace

Result<DownloadedBackup> download_backup(Operator& op,
                                         const net::administration::NodeStatus& status,
                                         const BackupConcessions& concessions,
                                         const std::function<Result<>(std::string_view)>& sink) {
  const Result<Operator::Client*> node = op.node();
  if (!node) return node.error();
  DownloadedBackup backup;
  BackupHeader& header = backup.header;
  // With several groups, the node makes the snapshots when they are read, and needs all leaders.
  if (status.groups.size() <= 1) {
    header.may_lack_writes = concessions.no_snapshot;
    if (!concessions.no_snapshot) {
      const auto taken = op.ask(node.value()->take_snapshot());
      if (!taken) return taken.error();
      header.may_lack_writes = taken.value().stale;
      if (header.may_lack_writes && !concessions.allow_stale) {
        return Error{ErrorCode::kInvalid,
                     "the node reaches no leader, or has not caught up with it, so it may lack "
                     "acknowledged writes. Ask another node. If this one is all that is left, "
                     "`cluster backup --allow-stale` saves what it has"};
      }
    }
  }
  const Result<std::uint64_t> index =
      copy_snapshot(op, *node.value(), concessions.skip_lost, sink, backup.lost);
  if (!index) return index.error();
  header.cluster = status.cluster;
  header.node = status.node;
  header.election_quorum_surplus = status.election_quorum_surplus;
  header.index = index.value();
  header.lacks_slots = !backup.lost.slots.empty();
  header.may_lack_writes |= !backup.lost.locked.empty();
  return backup;
}

}  // namespace synchrodb::cli
