#include "sim/rules/catch_up_rules.h"

#include <algorithm>

#include "sim/oracle/text.h"

namespace synchrodb::sim {

const Progress* CatchUpRules::progress_of(NodeId node) const {
  const role::Leader* leader = raft_.leader_state();
  return leader != nullptr ? leader->find(node) : nullptr;
}

void CatchUpRules::before(NodeId from, const Message& message) {
  if (const auto* request = std::get_if<AppendRequest>(&message)) {
    const Log& log = raft_.log();
    const Index previous = request->prev_index;
    if (request->term < raft_.term()) {
      mismatches_.push_back({previous, Index{}});
    } else if (previous >= log.base() && log.term_at(previous) != request->prev_term) {
      mismatches_.push_back({previous, std::min(raft_.commit(), log.last())});
    }
  } else if (const Progress* peer = progress_of(from)) {
    match_ = peer->match;
    next_ = peer->next;
  }
}

void CatchUpRules::after(NodeId from, const Message& message) {
  const auto* reply = std::get_if<AppendReply>(&message);
  // A follower that has lost entries says so, and then anything may be sent again.
  if (reply == nullptr || reply->recovery != 0) return;
  const Progress* peer = progress_of(from);
  if (peer == nullptr) return;
  const auto follower = [from] { return "n" + std::to_string(from.value); };
  if (peer->match < match_) {
    broken_("forgets that " + follower() + " has " + text(match_) + ", which it has not lost");
  }
  const bool agreed = !reply->success && reply->hint_index < reply->index &&
                      raft_.term_at(reply->hint_index) == reply->hint_term;
  if (agreed && peer->next < next_ && peer->next <= reply->hint_index) {
    broken_("goes back to " + text(peer->next) + " for " + follower() +
            ", whose log agrees up to " + text(reply->hint_index));
  }
}

void CatchUpRules::check(const Effects& effects) {
  for (const OutgoingMessage& out : effects.send) check_sent(out.message);
  for (const GatedMessage& out : effects.gated) check_sent(out.message);
  mismatches_.clear();
  for (const auto& piece : effects.snapshots) {
    const Progress* peer = progress_of(piece.to);
    if (peer == nullptr || peer->next <= raft_.log().base()) continue;
    broken_("sends a snapshot to n" + std::to_string(piece.to.value) + ", although its log has " +
            text(peer->next));
  }
}

void CatchUpRules::check_sent(const Message& message) {
  const auto* reply = std::get_if<AppendReply>(&message);
  // A conflict at index 0 is only a sign of life.
  if (reply == nullptr || reply->success || reply->index == Index{}) return;
  const auto explains = [reply](const Mismatch& mismatch) {
    return mismatch.previous == reply->index && mismatch.least_hint <= reply->hint_index;
  };
  if (std::any_of(mismatches_.begin(), mismatches_.end(), explains)) return;
  broken_("asks again for what follows " + text(reply->hint_index) + ", although it has more");
}

}  // namespace synchrodb::sim
