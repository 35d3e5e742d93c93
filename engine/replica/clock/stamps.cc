#include "engine/replica/clock/stamps.h"

#include <algorithm>

#include "consensus/defects.h"
#include "engine/requests/command.h"

namespace synchrodb {
namespace {

// Of the messages' kinds, those that only leaders send.
bool is_of_leader(const Message& message) {
  return std::holds_alternative<AppendRequest>(message) ||
         std::holds_alternative<SnapshotChunk>(message) ||
         std::holds_alternative<TimeoutNow>(message);
}

}  // namespace

void Stamps::hear(const PeerMessage& message) {
  if (message.sent == WallTime{}) return;  // of a version that does not say
  clock_.hear(env_.clock.now(), message.from, message.sent, is_of_leader(message.message));
}

void Stamps::begin_turn(const Now& now) {
  now_ = now;
  clock_.advance(now, state_machine_.stamp(), protocol_.configuration().voters,
                 protocol_.status().role == Role::kLeader);
  time_ = clock_.read(now.mono);
  protocol_.shift_stamps(time_ - stamp_reading(now.wall));
  if (clock_.far() == far_) return;
  far_ = clock_.far();
  env_.observer.on_clock(group_, clock_.own_ahead(), far_);
}

WallTime Stamps::time_for(const Message& message) const {
  return is_of_leader(message) ? time_ : stamp_reading(now_.wall);
}

void Stamps::propose_if_due() {
  if (!under_way() && state_machine_.stamp_due(time_)) propose();
}

Instant Stamps::deadline() const {
  const std::optional<WallTime> due = state_machine_.earliest_expiry();
  if (!due || under_way() || protocol_.status().role != Role::kLeader) return kNever;
  return now_.mono + std::max(*due - time_, milliseconds(1));
}

void Stamps::catch_up() {
  if (lags(state_machine_.stamp()) && !under_way()) propose();
}

std::optional<Index> Stamps::bring_up() {
  const bool too_old = stamp_ < time_ && !defect(Defect::kReadAwaitsOlderStamp);
  if ((!under_way() || too_old) && !propose()) return std::nullopt;
  return proposed_.index;
}

// The first stamp of all is not bounded by the one before.
bool Stamps::lags(WallTime stamp) const {
  return stamp != WallTime{} && stamp + kMaxStampJump < time_;
}

// A successor may have overwritten it.
bool Stamps::under_way() const {
  return proposed_.index > state_machine_.applied() &&
         protocol_.term_at(proposed_.index) == proposed_.term;
}

// As many as it takes to bring the log to the group's time, for each moves the stamp by a bounded
// jump. False if this node cannot.
bool Stamps::propose() {
  if (protocol_.status().role != Role::kLeader) return false;
  Request request;
  request.kind = RequestKind::kStamp;
  const std::string payload = encode(request);
  WallTime before = state_machine_.stamp();
  while (true) {
    const ProposeResult result = protocol_.propose(now_, payload);
    const auto* at = std::get_if<Proposed>(&result);
    if (at == nullptr) return false;
    proposed_ = *at;
    stamp_ = time_;
    if (!lags(before)) return true;
    before = before + kMaxStampJump;
  }
}

}  // namespace synchrodb
