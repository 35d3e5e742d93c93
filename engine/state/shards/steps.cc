#include "engine/state/shards/steps.h"
#include "engine/commands/table/routing.h"

namespace synchrodb::shard_steps {
namespace {

using Kind = ShardStep::Kind;

Reply run_locally(const Call& call) {
  const RequestViews next = commands_behind(call.state.views);
  if (routing_scope_of(next, false).kind != RoutingScope::Kind::kScriptCaches) return malformed();
  WriteContext context = call.state.writing(call.head);
  return call.state.execute(context, next.arguments);
}

Reply place(const Call& call) {
  switch (call.step.kind) {
    case Kind::kPlan:
      return plan(call);
    case Kind::kCancel:
      return cancel(call);
    case Kind::kClaim:
      return claim(call);
    case Kind::kDone:
      return done(call);
    case Kind::kBegin:
      return begin(call);
    case Kind::kOpen:
      return open(call);
    case Kind::kImport:
      return import_keys(call);
    case Kind::kSeal:
      return seal(call);
    case Kind::kActivate:
      return activate(call);
    case Kind::kRelease:
      return release(call);
    default:
      return malformed();
  }
}

Reply apply_step(const Call& call) {
  ShardState& shards = call.state.shards;
  // Until there are shards, nothing of them is in digests and snapshots.
  if (!shards.in_use() && call.step.kind != Kind::kPlan) {
    return Reply::error("ERR the cluster has one group");
  }
  switch (call.step.kind) {
    case Kind::kPrepare:
      return prepare(call);
    case Kind::kPrepareAll:
      return prepare_all(call);
    case Kind::kDecide:
      return decide(call);
    case Kind::kDecideAll:
      return decide_all(call);
    case Kind::kAbort:
      return Refusal{}.reply();
    case Kind::kFinish:
      return finish(call);
    case Kind::kForget:
      shards.transactions.forget(call.step.transaction);
      return Reply::ok();
    case Kind::kLocal:
      return run_locally(call);
    default:
      Reply reply = place(call);
      shards.changed();
      return reply;
  }
}

}  // namespace

RequestViews commands_behind(const RequestViews& request) {
  const auto skipped = static_cast<std::ptrdiff_t>(request.counts[0]);
  return {{request.arguments.begin() + skipped, request.arguments.end()},
          {request.counts.begin() + 1, request.counts.end()},
          request.watched};
}

// Only kFinish and kForget come several in a request.
Reply apply(MachineState& state, const RequestHead& head) {
  Args rest(state.views.arguments);
  for (const std::size_t count : state.views.counts) {
    const bool is_step = count > 1 && rest[0] == kShardCommand;
    const std::optional<ShardStep> step = is_step ? ShardStep::decode(rest[1]) : std::nullopt;
    if (!step) return malformed();
    const bool repeats = step->kind == Kind::kFinish || step->kind == Kind::kForget;
    if (!repeats && rest.size() < state.views.arguments.size()) return malformed();
    Reply reply = apply_step({state, head, *step, rest.subspan(2, count - 2)});
    if (!repeats || reply.is_error()) return reply;
    rest = rest.subspan(count);
  }
  return Reply::ok();
}

}  // namespace synchrodb::shard_steps
