// A group's part of a read over groups, and the fingerprint by which its client tells that the keys
// have not changed until it asks again.
//
// A version tells that of a key that is there. One that is absent both times may have been there in
// between, so it counts as changed whenever a key is added to its slot.
#include <utility>

#include "engine/kv/shards/steps.h"

namespace synchrodb::shard_steps {
namespace {

// Not a hash: equal fingerprints prove that nothing has changed.
std::string fingerprint_of(const MachineState& state, const ReadContext& context, Args names) {
  std::string out;
  // Counts of insertions compare only while these two stay the same, even between replicas.
  put_varint(state.restored_at.value, out);
  put_varint(state.changes_of_all, out);
  for (const std::string_view name : names) {
    const KeyRef key(name);
    put_varint(state.shards.map.at(key.slot).epoch, out);  // its slot may have been away
    // A key that has expired is overwritten without an insertion.
    const Record* record = context.keys.find(key);
    put_varint(record != nullptr ? record->version : 0, out);
    const bool there = context.peek(key) != nullptr;
    put_varint(there ? 0 : 1 + std::uint64_t{context.keys.insertions(key.slot)}, out);
  }
  return out;
}

}  // namespace

Reply read_part(MachineState& state, const ReadContext& context, const ShardStep& step,
                const RequestViews& commands) {
  const Reach reach = reach_of(commands, true);
  if (commands.counts.empty() || reach.runs_script) return malformed();
  if (const std::optional<Refusal> refusal = state.shards.refusal_of(reach)) {
    return refusal->reply();
  }
  std::vector<Reply> answer = replies_of(Reply::bulk(fingerprint_of(state, context, reach.keys)));
  if (step.kind == ShardStep::Kind::kReadPart) answer.push_back(state.read(context, commands));
  return Reply::array(std::move(answer));
}

}  // namespace synchrodb::shard_steps
