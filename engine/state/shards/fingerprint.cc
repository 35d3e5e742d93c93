// A group's part of a read over groups, and the fingerprint by which its client tells that the keys
// have not changed until it asks again.
//
// A version tells that of a key that is there. One that is absent both times may have been there in
// between, so it counts as changed whenever a key is added to its slot.
#include <algorithm>
#include <utility>

#include "engine/command_table/named_values.h"
#include "engine/command_table/routing.h"
#include "engine/requests/errors.h"
#include "engine/requests/large_replies.h"
#include "engine/requests/reply_limit.h"
#include "engine/state/shards/operations.h"
#include "engine/types/hash.h"

namespace synchrodb::shard_ops {
namespace {

// Fields that expire change a hash before their removal gives it a new version. The mark is 0, or
// above every count of insertions.
std::uint64_t mark_of_expired_fields(const Record& record, std::int64_t now_ms) {
  return std::uint64_t{hash::ExpiredFields(record.value, now_ms).count()} << 33;
}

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
    const bool there = context.peek(key) != nullptr && record != nullptr;
    put_varint(there ? mark_of_expired_fields(*record, context.now_ms)
                     : 1 + std::uint64_t{context.keys.insertions(key.slot)},
               out);
  }
  return out;
}

// The sum of what `bytes_of_command` gives, as far as it takes to exceed every limit.
template <class BytesOf>
std::size_t sum_over(const RequestViews& commands, BytesOf bytes_of_command) {
  std::size_t bytes = 0;
  Args rest(commands.arguments);
  for (std::size_t i = 0; i < commands.counts.size() && bytes <= kMaxReplyBytes; ++i) {
    bytes += bytes_of_command(rest.first(commands.counts[i]));
    rest = rest.subspan(commands.counts[i]);
  }
  return bytes;
}

// Holds no more than one command's reply at a time.
std::size_t measure(ReadContext context, const RequestViews& commands) {
  context.statistics = nullptr;
  return sum_over(commands, [&](Args args) -> std::size_t {
    if (const auto named = bytes_of_named_values(context, args)) return *named;
    const CommandSpec* command = find_command(args[0]);
    if (command == nullptr || command->read == nullptr || !command->accepts(args.size())) return 0;
    Reply reply = command->read(context, args);
    const std::size_t bytes = bytes_of(reply, context.budget);
    discard(reply, context.budget);
    return bytes;
  });
}

// Adds the commands' reply to `answer`; or, if that has more than `max_mib`, nil and its size.
void add_part(MachineState& state, const ReadContext& context, const RequestViews& commands,
              std::uint64_t max_mib, std::vector<Reply>& answer) {
  if (max_mib == 0) return answer.push_back(state.read(context, commands, kMaxReplyBytes));
  const std::size_t max_bytes = std::min<std::uint64_t>(max_mib, kMaxReplyBytes >> 20) << 20;
  const auto named = [&](Args args) { return bytes_of_named_values(context, args).value_or(0); };
  if (sum_over(commands, named) <= max_bytes) {
    Reply reply = state.read(context, commands, max_bytes);
    const bool fits = internal_error_in(reply) != InternalError::kReplyTooLarge;
    if (fits) return answer.push_back(std::move(reply));
  }
  answer.emplace_back();
  answer.push_back(Reply::integer(static_cast<std::int64_t>(measure(context, commands))));
}

}  // namespace

Reply read_part(MachineState& state, const ReadContext& context, const RequestViews& commands,
                const ReadPart* part) {
  const RoutingScope scope = routing_scope_of(commands, true);
  if (commands.counts.empty() || scope.runs_script) return malformed();
  if (const std::optional<Refusal> refusal = state.shards.refusal_of(scope)) {
    return refusal->reply();
  }
  std::vector<Reply> answer = replies_of(Reply::bulk(fingerprint_of(state, context, scope.keys)));
  if (part != nullptr) add_part(state, context, commands, part->max_mib, answer);
  return Reply::array(std::move(answer));
}

}  // namespace synchrodb::shard_ops
