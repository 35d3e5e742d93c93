#include "engine/connection/connection.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "consensus/defects.h"
#include "engine/requests/errors.h"
#include "engine/requests/watch_token.h"

namespace synchrodb {
namespace {

Reply failure(const Outcome& outcome) {
  // A read over several groups may need a session too. Redis clients know of none.
  if (outcome.error == InternalError::kSessionExpired)
    return Reply::error("TRYAGAIN the node's session was evicted; nothing was changed");
  if (outcome.reply.is_error()) return outcome.reply;
  if (!outcome.why.empty()) {
    return Reply::error("TRYAGAIN " + outcome.why + "; nothing was executed");
  }
  if (outcome.kind == Outcome::Kind::kUnknown) {
    return Reply::error(
        "CLUSTERDOWN The cluster is down, or the read takes longer than command-timeout-ms; "
        "nothing was changed");
  }
  return Reply::error("CLUSTERDOWN The cluster is down: no leader in time; nothing was executed");
}

}  // namespace

Connection::Connection(Gateway& gateway, Session& session, Clock& clock, Completed completed)
    : gateway_(gateway), session_(session), clock_(clock), completed_(std::move(completed)) {}

void Connection::add_reply(Reply reply) {
  if (lost_) return;  // it would be taken for the answer to what was lost
  replies_.emplace_back();
  put_reply(replies_.size() - 1, std::move(reply));
}

void Connection::add(std::vector<std::string> argv) {
  if (lost_) return;
  Step step = session_.handle(std::move(argv));
  if (auto* reply = std::get_if<Reply>(&step)) return add_reply(std::move(*reply));
  if (auto* read = std::get_if<ReadStep>(&step)) {
    if (tracks()) tracking_->ask(read->argv);
    if (run_if_cached(*read)) return;
    return batch(std::move(read->argv), read->database, false);
  }
  cached_scripts_.clear();  // this may be SCRIPT FLUSH
  if (auto* watched = std::get_if<WatchStep>(&step)) return watch(*watched);
  if (auto* waits = std::get_if<WaitStep>(&step)) return wait(std::move(*waits));
  if (auto* follows = std::get_if<FollowStep>(&step)) return follow(std::move(*follows));
  auto& [request, has_permissions] = std::get<WriteStep>(step);
  if (tracks()) track(request);
  if (!request.transaction) {
    return batch(std::move(request.commands.front()), request.database, true);
  }
  transaction(std::move(request), has_permissions);
}

void Connection::track(const Request& request) {
  for (const std::vector<std::string>& argv : request.commands) tracking_->ask(argv);
}

void Connection::restrict_scripts(Request& request) const {
  if (login_ == nullptr || !login_->is_restricted()) return;
  const auto is_script = [](const std::vector<std::string>& argv) {
    return runs_script(*find_command(argv[0]));
  };
  if (std::ranges::any_of(request.commands, is_script))
    request.permissions = login_->user->permissions.text();
}

void Connection::transaction(Request request, bool has_permissions) {
  execute_batch();
  if (lost_) return;
  const Instant begin = clock_.now();
  replies_.emplace_back();
  const std::size_t place = replies_.size() - 1;
  if (defect(Defect::kExecIgnoresSelect)) request.database = 0;
  if (!has_permissions && !defect(Defect::kQueuedScriptUnrestricted)) restrict_scripts(request);
  Reply reply = write(request, place);
  if (lost_) return;
  if (is_refused_before_the_log(internal_error_in(reply))) {
    reply = Reply::error("EXECABORT Transaction discarded because of: " + reply.text());
  }
  put_reply(place, std::move(reply));
  completed_({"exec"}, clock_.now() - begin, replies_[place]);
}

void Connection::wait(WaitStep step) {
  execute_batch();
  if (lost_) return;
  replies_.emplace_back();
  const std::size_t place = replies_.size() - 1;
  WaitOptions wait_options = wait_options_;
  wait_options.timeout = step.timeout;
  on_block_();
  Reply reply = settled(gateway_.wait(step.request, std::move(wait_options)), place);
  if (lost_) return;
  // What waits on purpose is not slow.
  completed_(step.request.commands.front(), Duration{}, reply);
  put_reply(place, std::move(reply));
}

void Connection::watch(const WatchStep& step) {
  execute_batch();
  if (lost_) return;
  // Stale versions would let a transaction through that ought to fail.
  Request request = one_command(step.argv, step.database);
  request.commands[0][0] = watch_token::kCommand;
  Reply versions = read(encode(request), ReadConsistency::kLinearizable);
  // Until all nodes are upgraded there are no tokens, and plain versions must do.
  const InternalError error = internal_error_in(versions);
  if (error == InternalError::kFeatureGated || error == InternalError::kUnknownCommand)
    versions = read(encode(one_command(step.argv, step.database)), ReadConsistency::kLinearizable);
  replies_.push_back(session_.finish_watch(step, versions));
}

Reply Connection::read(const std::string& request, ReadConsistency consistency) {
  return reply_to_read(gateway_.read(request, consistency, led_here_));
}

Reply Connection::reply_to_read(Outcome&& outcome) {
  if (outcome.kind != Outcome::Kind::kOk) return failure(outcome);
  if (tracks()) tracking_->answered(gateway_.sharded() ? Index{} : outcome.index);
  return std::move(outcome.reply);
}

Reply Connection::write(Request& request, std::size_t place) {
  return settled(gateway_.write(request), place);
}

Reply Connection::settled(Outcome outcome, std::size_t place) {
  switch (outcome.kind) {
    case Outcome::Kind::kOk:
      if (outcome.group == kMetaGroup) last_write_ = std::max(last_write_, outcome.index);
      if (tracks() && gateway_.sharded()) {
        tracking_->answered(Index{});  // the indexes of different logs do not compare
      } else if (tracks()) {
        // What was asked for again may have the answer of an earlier entry.
        tracking_->answered(outcome.repeated ? Index{} : outcome.index);
        tracking_->wrote(outcome.index);
      }
      return std::move(outcome.reply);
    case Outcome::Kind::kFailed:
      return failure(outcome);
    case Outcome::Kind::kUnknown:
      if (defect(Defect::kUnknownWriteGetsError)) return failure(outcome);
      break;
  }
  lost_ = true;
  replies_.resize(place);
  return Reply::nil();
}

}  // namespace synchrodb
