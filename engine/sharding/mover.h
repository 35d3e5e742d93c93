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
  using Kind = ShardStep::Kind;
  enum class Answer : std::uint8_t { kFailed, kOk, kAlreadyDone };

  bool attempt();
  bool claim();
  bool transfer(SlotExport& keys, bool sealed);
  bool copy_until_few_change(SlotExport& keys);
  bool copy_round(SlotExport& keys, Kind last);
  bool copy_batch(SlotExport& keys, Kind last);
  bool copy_collections(SlotExport& keys, Kind last);
  // Behind all key batches before it, cut if it has to be. Waits for the answer.
  bool deliver(std::string whole, Kind kind);
  bool copy_scripts(ScriptExport& scripts, std::size_t most);
  std::string functions() const;
  ShardStep step_of(Kind kind, std::uint64_t number) const;
  void dawdle();
  // To the group that takes this kind of step; again while it has more to purge.
  Answer send(Kind kind, std::optional<std::string> argument = {}, std::uint64_t number = 0);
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
