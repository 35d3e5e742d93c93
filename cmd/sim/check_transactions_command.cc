#include "cmd/sim/check_transactions_command.h"

#include <nlohmann/json.hpp>

#include "sim/check/transactions/report.h"

namespace synchrodb::sim {

int print_transactions(const CheckArguments& arguments, const check::Judged& judged,
                       const check::JudgedTransactions& found) {
  if (!arguments.json) {
    return print_verdict(
        arguments, found.judgement.verdict,
        notes_of(judged) + check::to_text(found.history, found.options, found.judgement));
  }
  nlohmann::ordered_json out = json_head(arguments, judged);
  out.update(check::to_json(found.history, found.options, found.judgement));
  return print_verdict(found.judgement.verdict, out);
}

}  // namespace synchrodb::sim
