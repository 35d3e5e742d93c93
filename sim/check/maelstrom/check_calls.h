// The checkers of Maelstrom's echo, unique-ids and kafka workloads.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "sim/check/check.h"
#include "sim/check/maelstrom/calls.h"

namespace synchrodb::check {

struct CallsJudgement {
  Verdict verdict = Verdict::kValid;
  std::string words{};               // the first anomaly, or why the verdict is unknown
  std::vector<std::size_t> proof{};  // positions of the calls that show it
  std::map<std::string, std::size_t> counts{};
  std::string error{};  // instead of a verdict: a value has the wrong shape
};

// Each call returns its argument, or a message whose :echo is that.
CallsJudgement check_echo(const std::vector<Call>& calls);

// No two calls return the same value.
CallsJudgement check_unique_ids(const std::vector<Call>& calls);

// Each offset of a log has one message, and polls see all messages in order. A send has the value
// [[:send key message]], with [offset message] in place of the message once it is ok. A poll
// returns
// [[:poll {key [[offset message] …]}]]. Without a poll after a rewind, a message that no poll has
// seen makes the verdict unknown. `counts` has the anomalies, by Jepsen's names.
CallsJudgement check_kafka(const std::vector<Call>& calls);

}  // namespace synchrodb::check
