// The checkers that need no order of operations.
#include "sim/check/maelstrom/check_calls.h"

namespace synchrodb::check {

CallsJudgement check_echo(const std::vector<Call>& calls) {
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const Call& call = calls[i];
    const std::string sent = call.argument.print();
    if (call.outcome != Outcome::kOk || call.result.print() == sent) continue;
    const Edn* field = call.result.kind == Edn::Kind::kMap ? call.result.find("echo") : nullptr;
    const std::string got = (field == nullptr ? call.result : *field).print();
    if (got == sent) continue;
    return {Verdict::kInvalid,
            call.caller()
                .append(" sent ")
                .append(sent)
                .append(", but got ")
                .append(got)
                .append(" back"),
            {i}};
  }
  return {};
}

CallsJudgement check_unique_ids(const std::vector<Call>& calls) {
  CallsJudgement judgement;
  std::map<std::string, std::size_t> first;
  std::size_t repeats = 0;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (calls[i].outcome != Outcome::kOk) continue;
    const auto [earlier, fresh] = first.try_emplace(calls[i].result.print(), i);
    if (!fresh && repeats++ == 0) judgement.proof = {earlier->second, i};
  }
  const std::size_t acknowledged = first.size() + repeats;
  judgement.counts = {{"acknowledged", acknowledged}, {"duplicated", repeats}};
  if (repeats == 0) return judgement;
  const Call& one = calls[judgement.proof[0]];
  judgement.verdict = Verdict::kInvalid;
  judgement.words = one.caller() + " and " + calls[judgement.proof[1]].caller() +
                    " both got the id " + one.result.print() + "; " + std::to_string(repeats) +
                    " of " + std::to_string(acknowledged) + " ids are repeats";
  return judgement;
}

}  // namespace synchrodb::check
