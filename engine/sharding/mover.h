// Carries out the move that is under way, on the leader of its source group.
//
// It keeps nothing that a successor would need. When any step fails it gives its attempt up; the
// next one, here or at another leader, fences it off and copies the slots again.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "engine/placement/shard_operation.h"
#include "engine/sharding/import_pipeline.h"
#include "engine/sharding/script_export.h"
#include "engine/sharding/shard_host.h"
#include "engine/sharding/slot_export.h"

namespace synchrodb {

class Mover {
 public:
  // References outlive the mover.
  Mover(Env& env, ShardHost& host, std::size_t batch_bytes);

  // One attempt, if there is a move from a group that this node leads. False: it has failed. Parks.
  bool move_if_due();

 private:
  // What a key batch is sent as. The last batch of the last round activates the slots.
  enum class SendAs : std::uint8_t { kImport, kActivation };

  bool attempt();
  bool claim();
  bool transfer(SlotExport& keys, bool sealed);
  bool seal();
  bool copy_until_few_change(SlotExport& keys);
  bool copy_round(SlotExport& keys, SendAs last);
  bool copy_batch(SlotExport& keys, SendAs last);
  bool copy_collections(SlotExport& keys, SendAs last);
  // Behind all key batches before it, cut if it has to be. Waits for the answer.
  bool deliver(std::string whole, SendAs kind);
  bool copy_scripts(ScriptExport& scripts, std::size_t limit);
  std::string functions() const;
  shard_ops::MoveStep step() const;
  void delay_if_buggified();
  bool send_batch(std::string key_batch, SendAs kind);
  // Sends again while the group has more to purge, and once more in a new session if the command is
  // `idempotent`. Nothing: there is no answer, or it is an error.
  std::optional<MoveStatus> send(GroupId group, const std::vector<std::string>& command,
                                 bool idempotent = false);
  bool source_is_readable();

  Env& env_;
  ShardHost& host_;
  std::size_t batch_bytes_;
  Client client_;
  ImportPipeline pipeline_;
  std::map<GroupId, std::unique_ptr<ExportTap>> taps_;
  // Of the attempt under way.
  Move move_;
  Replica* source_ = nullptr;
  std::uint64_t attempt_ = 0;
  Index source_index_;          // of its last step there
  bool session_idle_ = false;   // the one at the target, which may have been evicted
  std::uint64_t finished_ = 0;  // the last move that this node has seen through
};

}  // namespace synchrodb
