// The checkers of sim/check over any history, as `synchrodb-sim check` uses them.
#include <pybind11/stl.h>

#include <nlohmann/json.hpp>

#include "bindings/python/core/bind.h"
#include "bindings/python/core/convert.h"
#include "bindings/python/core/errors.h"
#include "bindings/python/core/history.h"
#include "bindings/python/core/interruption.h"
#include "sim/check/judge/judge.h"
#include "sim/check/transactions/report.h"
#include "sim/check/write.h"

namespace synchrodb::python {
namespace {

py::object facts_of(const nlohmann::ordered_json& json) {
  return py::module_::import("json").attr("loads")(
      json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

py::dict describe(const check::JudgedKeys& keys) {
  const auto& [history, options, judgement] = keys;
  py::dict told;
  told["verdict"] = name(judgement.verdict);
  told["model"] = name(options.model);
  told["dialect"] = name(options.dialect);
  told["initial"] = from_text(check::to_edn(history, *options.initial));
  told["algorithm"] = name(judgement.algorithm);
  told["steps"] = judgement.steps;
  told["keys"] = judgement.keys;
  told["operations"] = judgement.operations;
  told["exhausted"] = judgement.exhausted;
  const check::Value key = judgement.key ? history.key_name(*judgement.key) : check::Value();
  told["key"] = py::none();
  if (key.is_integer()) told["key"] = key.number();
  if (key.is_text()) told["key"] = from_bytes(history.bytes(key));
  told["contradiction"] = py::none();
  if (judgement.contradiction) {
    const check::Contradiction& found = *judgement.contradiction;
    py::dict contradiction;
    py::list operations;
    for (const check::OperationId id : found.operations) operations.append(id);
    contradiction["operations"] = operations;
    contradiction["minimal"] = found.minimal;
    contradiction["words"] = from_text(found.words);
    contradiction["edn"] = from_text(found.edn);
    told["contradiction"] = contradiction;
  }
  return told;
}

// As Python spells it.
std::string argument_of(const check::Judged& judged) {
  return judged.option == "negative-balances" ? "negative_balances" : judged.option;
}

py::dict describe(const check::Judged& judged) {
  py::dict told;
  told["model"] = judged.model;
  told["depends_on"] = argument_of(judged);
  py::list notes;
  for (const std::string& note : judged.notes) notes.append(from_text(note));
  told["notes"] = notes;
  if (const auto* found = std::get_if<check::JudgedTransactions>(&judged.found)) {
    told["kind"] = "transactions";
    told["words"] = from_text(to_text(found->history, found->options, found->judgement));
    told["facts"] = facts_of(to_json(found->history, found->options, found->judgement));
  } else if (const auto* object = std::get_if<check::JudgedObject>(&judged.found)) {
    told["kind"] = "object";
    py::dict facts = object->as_keys ? describe(*object->as_keys) : py::dict();
    facts.attr("update")(facts_of(to_json(object->history, object->judgement)));
    facts["model"] = judged.model;
    told["facts"] = facts;
  } else if (const auto* calls = std::get_if<check::CallsJudgement>(&judged.found)) {
    told["kind"] = "calls";
    told["verdict"] = name(calls->verdict);
    told["words"] = from_text(calls->words);
    told["facts"] = calls->counts;
    told["proof"] = calls->proof;
  } else {
    told["kind"] = "keys";
    told["facts"] = describe(std::get<check::JudgedKeys>(judged.found));
  }
  return told;
}

py::dict judge_text(const py::object& text, const std::string& format, const std::string& order,
                    const py::object& model, const py::object& dialect,
                    const std::optional<std::string>& initial, const py::object& consistency,
                    const py::object& negative_balances, const py::object& steps,
                    const py::object& memory_mib) {
  constexpr std::int64_t kMostMemoryMib = 1'048'576;
  check::JudgeRequest request;
  if (!model.is_none()) request.model = to_text(model, "model");
  if (!dialect.is_none()) request.dialect = to_text(dialect, "dialect");
  request.initial = initial;
  request.consistency = to_text(consistency, "consistency");
  request.negative_balances = to_bool(negative_balances, "negative_balances");
  request.reading = to_read_options(format, order);
  request.limits.steps = static_cast<std::uint64_t>(to_integer(steps, "steps", 1));
  request.limits.memory_bytes =
      static_cast<std::size_t>(to_integer(memory_mib, "memory_mib", 1, kMostMemoryMib)) << 20;
  request.poll = Interruption();
  std::string bytes = to_history_bytes(text);
  const ThrowingAssertions assertions;
  check::Judged judged;
  {
    const py::gil_scoped_release released;
    judged = check::judge(std::move(bytes), request);
  }
  if (!judged.error.empty()) {
    refuse_value(judged.option.empty() ? "history" : argument_of(judged), judged.error);
  }
  return describe(judged);
}

}  // namespace

void bind_check(py::module_& module) {
  module.def("judge", &judge_text, py::arg("text"), py::arg("format"), py::arg("order"),
             py::kw_only(), py::arg("model"), py::arg("dialect"), py::arg("initial"),
             py::arg("consistency"), py::arg("negative_balances"), py::arg("steps"),
             py::arg("memory_mib"), "Judges the text of any history; a dict of what was found.");
}

}  // namespace synchrodb::python
