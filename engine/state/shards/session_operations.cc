// The forwarding address of a session that has moved. It is kept as the session's last reply.
#include "consensus/defects.h"
#include "engine/placement/session_place.h"
#include "engine/state/shards/operations.h"

namespace synchrodb::shard_ops {
namespace {

std::optional<SessionPlace> address_in(const EncodedReply& reply) {
  return reply.is_push() ? SessionPlace::in(reply.decode(nullptr)) : std::nullopt;
}

std::optional<SessionPlace> address_of(const ClientSessions& sessions, SessionId id) {
  const EncodedReply* last = sessions.reply_to(id, sessions.latest(id).value_or(0));
  return last != nullptr ? address_in(*last) : std::nullopt;
}

std::optional<SessionPlace> address_asked_by(const RequestViews& request) {
  if (!begins_with_operation(request)) return std::nullopt;
  const std::optional<ShardOperation> operation = decode_shard_operation(request.arguments[1]);
  const auto* asked = operation_as<MoveSession>(operation);
  return asked != nullptr ? std::optional(asked->to) : std::nullopt;
}

}  // namespace

// Of two clients that move a session at once, the first wins: both count the same number of moves.
std::optional<Reply> forward_session(MachineState& state, const RequestHead& head,
                                     ClientSessions::Session& session) {
  std::optional<SessionPlace> address = address_in(session.reply);
  const std::optional<SessionPlace> asked = address_asked_by(state.views);
  const bool executed = head.sequence == session.sequence && !session.reply.is_push() &&
                        !defect(Defect::kSessionLeavesReplyBehind);
  if (asked && !executed && (!address || asked->moves > address->moves)) address = asked;
  if (!address) return std::nullopt;
  Reply refusal = address->refusal();
  state.sessions.record(session, head.sequence, EncodedReply(refusal, nullptr));
  return refusal;
}

bool has_moved(const ClientSessions& sessions, SessionId id) {
  return address_of(sessions, id).has_value();
}

Reply close_session(ClientSessions& sessions, SessionId id, std::uint64_t moves) {
  const std::optional<SessionPlace> address = address_of(sessions, id);
  // This reply may be lost, and this may be the only record of the address.
  if (address && address->moves > moves) return address->refusal();
  sessions.close(id);
  return Reply::ok();
}

}  // namespace synchrodb::shard_ops
