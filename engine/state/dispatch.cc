#include "engine/state/dispatch.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "consensus/defects.h"
#include "engine/base/long_vectors.h"
#include "engine/command_table/requeue.h"
#include "engine/requests/errors.h"
#include "engine/requests/large_replies.h"
#include "engine/state/shards/operations.h"

namespace synchrodb {
namespace {

Reply dispatch(MachineState& state, const RequestHead& head) {
  if (shard_ops::begins_with_operation(state.views) && state.feature_level >= kShardsLevel) {
    return shard_ops::apply(state, head);
  }
  const std::optional<Refusal> refusal = state.refusal_of(state.views, head.transaction);
  return refusal ? refusal->reply() : state.run(head);
}

// The blocked client has disconnected without the answer: requeues what was popped for it.
Reply end_wait(MachineState& state, const RequestHead& head, ClientSessions::Session& session) {
  Reply taken = session.reply.decode(state.budget);
  std::vector<std::string> back = giving_back(Args(state.views.arguments), taken, state.budget);
  if (back.empty()) return taken;
  if (state.refusal_of(state.views, false)) {
    Reply elsewhere = Refusal{Refusal::Why::kRequeue, std::move(taken)}.reply();
    state.sessions.record(session, head.sequence, EncodedReply(elsewhere, state.budget));
    return elsewhere;
  }
  discard(taken, state.budget);
  std::vector<std::string_view> words;
  for (const std::string_view word : back) append_in_turns(state.budget, words, word);
  WriteContext context = state.writing(head);
  state.execute(context, Args(words));
  truncate_in_turns(state.budget, back);
  state.sessions.record(session, head.sequence, EncodedReply(Reply::nil_array(), nullptr));
  return Reply::nil_array();
}

Reply apply_in_session(MachineState& state, const RequestHead& head) {
  if (head.sequence == 0) return Reply::error("ERR session: invalid sequence");
  ClientSessions::Session* session = state.sessions.use(head.session, state.applied);
  if (session == nullptr) {
    if (defect(Defect::kEvictedSessionServed)) return dispatch(state, head);
    return error_reply(InternalError::kSessionExpired);
  }
  if (head.sequence < session->sequence && !defect(Defect::kOlderRequestExecuted))
    return error_reply(InternalError::kStaleSequence);
  if (state.shards.in_use()) {
    std::optional<Reply> moved = shard_ops::forward_session(state, head, *session);
    if (moved) return *std::move(moved);
  }
  if (head.sequence == session->sequence && head.waiting == Waiting::kOver) {
    return end_wait(state, head, *session);
  }
  if (head.sequence == session->sequence && !defect(Defect::kDuplicateCommandApplied)) {
    const bool compares = state.views.arguments.size() == 5 && state.views.arguments[3] == "IFEQ";
    if (!compares || !defect(Defect::kCasRetryExecuted)) return session->reply.decode(state.budget);
  }
  Reply reply = head.waiting == Waiting::kOver ? Reply::nil_array() : dispatch(state, head);
  if (state.goes_on_waiting(head, reply)) return error_reply(InternalError::kNothingYet);
  if (defect(Defect::kRefusalNotRemembered) && Refusal::is(reply)) return reply;
  state.sessions.record(*session, head.sequence, EncodedReply(reply, state.budget));
  return reply;
}

Reply apply_request(MachineState& state, std::string_view payload) {
  state.executing = state.parse(payload);
  if (!state.executing) return error_reply(InternalError::kMalformedEntry);
  const RequestHead& head = *state.executing;
  switch (head.kind) {
    case RequestKind::kOpenSession:
      return Reply::integer(static_cast<std::int64_t>(state.sessions.open(state.applied).value));
    case RequestKind::kCloseSession:
      return shard_ops::close_session(state.sessions, head.session, head.sequence);
    case RequestKind::kStamp:
      return Reply::nil();
    case RequestKind::kExecute:
      return head.session ? apply_in_session(state, head) : dispatch(state, head);
    case RequestKind::kPart:
      break;  // which read_request() does not take for a request
  }
  return Reply::nil();
}

}  // namespace

Reply apply_command(MachineState& state, std::string_view payload) {
  const std::optional<RequestPart> part = read_part(payload);
  if (!part || feature_level_of(RequestKind::kPart) > state.feature_level)
    return apply_request(state, payload);
  if (state.budget != nullptr) state.budget->worked(part->bytes.size() / WorkBudget::kBytesPerUnit);
  const std::optional<std::string> whole = state.parts.add(*part);
  if (!whole) return Reply::nil();
  Reply reply = apply_request(state, *whole);
  state.views.clear();  // of what is about to go
  return reply;
}

}  // namespace synchrodb
