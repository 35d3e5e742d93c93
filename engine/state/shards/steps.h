// How a state machine executes shard steps (step.h); for its own sources.
#pragma once

#include "engine/placement/step.h"
#include "engine/state/machine_state.h"

namespace synchrodb::shard_steps {

struct Call {
  MachineState& state;
  const RequestHead& head;
  ShardStep step;
  Args arguments;  // the further ones
};

inline bool begins_with_step(const RequestViews& request) {
  return !request.counts.empty() && request.counts[0] > 1 && request.arguments[0] == kShardCommand;
}
// What follows the step.
RequestViews commands_behind(const RequestViews& request);
inline Reply malformed() {
  return Reply::error("ERR malformed shard step");
}

// steps.cc: the request in `state.views`.
Reply apply(MachineState& state, const RequestHead& head);

// scatter_gather.cc: steps that only read. `context` is of the request's database.
Reply read(MachineState& state, const ReadContext& context, const RequestViews& request);
// fingerprint.cc: kReadPart and kFingerprint.
Reply read_part(MachineState& state, const ReadContext& context, const ShardStep& step,
                const RequestViews& commands);

// session_steps.cc. The refusal of a session that has moved, or moves by this request; nothing: the
// request goes its usual way.
std::optional<Reply> forward_session(MachineState& state, const RequestHead& head,
                                     ClientSessions::Session& session);
bool has_moved(const ClientSessions& sessions, SessionId id);
// OK, or such a refusal if the forwarding address counts more than `moves` (the request's
// sequence). The session then stays: its next place is to be closed first.
Reply close_session(ClientSessions& sessions, SessionId id, std::uint64_t moves);

// directory_steps.cc
Reply plan(const Call& call);
Reply cancel(const Call& call);
Reply claim(const Call& call);
Reply done(const Call& call);

// move_steps.cc
Reply begin(const Call& call);
Reply open(const Call& call);
Reply import_keys(const Call& call);
Reply seal(const Call& call);
Reply activate(const Call& call);
Reply release(const Call& call);

// commit_steps.cc, decision.cc
Reply prepare(const Call& call);
Reply prepare_all(const Call& call);
Reply decide(const Call& call);
Reply decide_all(const Call& call);
Reply finish(const Call& call);

}  // namespace synchrodb::shard_steps
