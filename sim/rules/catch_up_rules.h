// A follower fetches only what it lacks (thesis 3.5, 5.1). To send it more does no harm to safety,
// so nothing else would tell; but on a real cluster it is a log or a snapshot of gigabytes.
#pragma once

#include <vector>

#include "sim/rules/rules.h"

namespace synchrodb::sim {

class CatchUpRules {
 public:
  // References outlive this.
  CatchUpRules(const Raft& raft, const BrokenRule& broken) : raft_(raft), broken_(broken) {}

  // Around each message that the node receives.
  void before(NodeId from, const Message& message);
  void after(NodeId from, const Message& message);
  // Of all that those messages have caused.
  void check(const Effects& effects);

 private:
  // A request that may be refused, and how far back the refusal may send the leader.
  struct Mismatch {
    Index previous;
    Index least_hint;
  };

  const Progress* progress_of(NodeId node) const;
  void check_sent(const Message& message);

  const Raft& raft_;
  const BrokenRule& broken_;
  std::vector<Mismatch> mismatches_;  // since the last effects
  Index match_;                       // of the sender, before its message
  Index next_;
};

}  // namespace synchrodb::sim
