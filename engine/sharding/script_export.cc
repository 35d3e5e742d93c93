#include "engine/sharding/script_export.h"

#include <algorithm>

#include "engine/placement/shard_operation.h"

namespace synchrodb {

ScriptCache::Kept ScriptExport::due(const ScriptCache& of_source, const ScriptCache* of_target,
                                    std::size_t limit) const {
  ScriptCache::Kept scripts = of_source.kept();
  std::ranges::reverse(scripts);
  scripts.resize(std::min(scripts.size(), kRecent));
  std::erase_if(scripts, [&](const auto& script) {
    return sent_.contains(script->sha) ||
           (of_target != nullptr && of_target->find(script->sha) != nullptr);
  });
  scripts.resize(std::min(scripts.size(), limit));
  return scripts;
}

bool ScriptExport::send(GroupClient& target, const ScriptCache::Kept& scripts) {
  // In the order of their use, by which the target evicts them.
  for (auto next = scripts.rbegin(); next != scripts.rend(); ++next) {
    const auto& script = *next;
    Request load = one_command(shard_command(shard_ops::RunLocal{}));
    load.commands.push_back({"SCRIPT", "LOAD", script->text});
    // The session has been idle while the keys were copied.
    const Outcome outcome = target.execute_idempotent(load);
    if (outcome.kind != Outcome::Kind::kOk) return false;
    if (outcome.reply.kind() == Reply::Kind::kBulk) sent_.insert(script->sha);
  }
  return true;
}

}  // namespace synchrodb
