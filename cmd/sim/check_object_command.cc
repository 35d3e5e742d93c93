#include "cmd/sim/check_object_command.h"

#include <nlohmann/json.hpp>

namespace synchrodb::sim {

int print_object(const CheckArguments& arguments, const check::Judged& judged,
                 const check::JudgedObject& found) {
  if (!arguments.json) {
    return print_verdict(
        arguments, found.judgement.verdict,
        notes_of(judged) + check::to_text(found.history, found.judgement) + advice_of(judged));
  }
  nlohmann::ordered_json out = json_head(arguments, judged);
  out.update(check::to_json(found.history, found.judgement));
  return print_verdict(found.judgement.verdict, out);
}

}  // namespace synchrodb::sim
