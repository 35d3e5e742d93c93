#include "net/grpc/pending_calls.h"

#include <utility>

#include "net/grpc/patience.h"
#include "net/grpc/statuses.h"
#include "net/loop/refusal.h"

namespace synchrodb::net {

void PendingCalls::begin(Asked asked) {
  over_.clear();
  under_way_.push_back({std::move(asked)});
  const Place call = std::prev(under_way_.end());
  grpc::ServerContext& context = call->asked.call->context();
  if (closed_) {
    return finish(call, not_executed(context, grpc::StatusCode::UNAVAILABLE,
                                     "the server shuts down: try another one"));
  }
  CallOptions options;
  options.timeout = patience_for(context, most_patience_);
  Begun begun = call->asked.begin(batcher_, options);
  if (!begun) return finish(call, status_of_error(begun.error(), context));
  call->work =
      std::move(begun)
          .value()
          .then(
              [this, call](const Answer& answer) { finish(call, status_of_answer(*call, answer)); },
              [this, call](const kj::Exception& exception) {
                finish(call, {grpc::StatusCode::INTERNAL, words_of(exception)});
              })
          .eagerlyEvaluate(nullptr);
}

grpc::Status PendingCalls::status_of_answer(UnderWay& call, const Answer& answer) {
  const Method method = call.asked.method;
  const bool read = method == Method::kGet || method == Method::kRead;
  // What a write did is told, whatever it weighs.
  if (answer.ok() && !call.asked.weigh() && read) {
    return not_executed(call.asked.call->context(), grpc::StatusCode::RESOURCE_EXHAUSTED,
                        "too many answers are under way");
  }
  return status_of(answer, call.asked.call->context());
}

void PendingCalls::finish(Place call, const grpc::Status& status) {
  statistics_.ended(call->asked.method, status.error_code());
  over_.splice(over_.end(), under_way_, call);
  poller_.to_poller([finished = call->asked.call, status] { finished->finish(status); });
}

void PendingCalls::sweep() {
  over_.clear();
  for (Place call = under_way_.begin(); call != under_way_.end();) {
    const Place next = std::next(call);
    if (call->asked.call->is_cancelled()) finish(call, grpc::Status::CANCELLED);
    call = next;
  }
  over_.clear();
}

}  // namespace synchrodb::net
