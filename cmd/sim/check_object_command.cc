#include "cmd/sim/check_object_command.h"

#include <nlohmann/json.hpp>

namespace synchrodb::sim {

int print_object(const CheckArguments& arguments, const check::Judged& judged,
                 const check::JudgedObject& found, nlohmann::ordered_json out) {
  if (!arguments.json) {
    return print_verdict(
        arguments, found.judgement.verdict,
        notes_of(judged) + check::to_text(found.history, found.judgement) + advice_of(judged));
  }
  nlohmann::ordered_json own = check::to_json(found.history, found.judgement);
  if (out.contains("operations")) own.erase("operations");
  out.update(own);
  out["model"] = judged.model;
  return print_verdict(found.judgement.verdict, out);
}

}  // namespace synchrodb::sim
