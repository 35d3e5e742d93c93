// Histories of objects that Python defines, judged by the search of sim/check.
#include "sim/check/own_object.h"

#include <absl/container/flat_hash_map.h>
#include <pybind11/stl.h>

#include "bindings/python/core/bind.h"
#include "bindings/python/core/convert.h"
#include "bindings/python/core/errors.h"
#include "bindings/python/core/interruption.h"

namespace synchrodb::python {
namespace {

using check::State;

// Asks a function of Python's once for each pair: (kind, state) -> the next state, or None; and
// another one once for each state how many bytes it takes.
class AskedTransitions final : public check::Transitions {
 public:
  AskedTransitions(py::function step, py::function weigh)
      : step_(std::move(step)), weigh_(std::move(weigh)) {}

  bool apply(State operation, State state, State* next) override {
    const auto [entry, fresh] = known_.try_emplace({operation, state}, kImpossible);
    if (fresh) {
      const State found = ask(operation, state);
      known_[{operation, state}] = found;
      *next = found;
      return found != kImpossible;
    }
    *next = entry->second;
    return entry->second != kImpossible;
  }

  std::size_t memory_bytes() const override { return known_.size() * kBytesEach + state_bytes_; }

 private:
  static constexpr State kImpossible = ~State{0};
  static constexpr std::size_t kBytesEach = 48;

  State ask(State operation, State state) {
    const py::gil_scoped_acquire held;
    const py::object said = step_(operation, state);
    if (said.is_none()) return kImpossible;
    const auto next = said.cast<State>();
    // States are numbered as they are met.
    for (; states_ <= next; ++states_) state_bytes_ += weigh_(states_).cast<std::size_t>();
    return next;
  }

  py::function step_;
  py::function weigh_;
  State states_ = 0;
  std::size_t state_bytes_ = 0;
  absl::flat_hash_map<std::pair<State, State>, State> known_;
};

check::OwnOperation to_own_operation(const py::tuple& told) {
  check::OwnOperation operation;
  operation.invoke = told[0].cast<check::EventOrder>();
  if (!told[1].is_none()) operation.complete = told[1].cast<check::EventOrder>();
  operation.kind = told[2].cast<State>();
  return operation;
}

py::tuple check_steps(AskedTransitions& transitions, const py::list& operations, State initial,
                      std::uint64_t steps, std::size_t memory_mib,
                      const std::optional<State>& must_end_elsewhere) {
  std::vector<check::OwnOperation> all;
  for (const py::handle each : operations) all.push_back(to_own_operation(each.cast<py::tuple>()));
  const check::Limits limits{steps, memory_mib << 20};
  const ThrowingAssertions assertions;
  check::OwnJudgement judgement;
  {
    const py::gil_scoped_release released;
    judgement = check::check_own_object(all, transitions, initial, limits, must_end_elsewhere,
                                        Interruption());
  }
  return py::make_tuple(name(judgement.verdict), judgement.order, judgement.steps,
                        judgement.exhausted);
}

}  // namespace

void bind_own_object(py::module_& module) {
  py::class_<AskedTransitions>(module, "Transitions",
                               "What operations do to states, both numbers: a function (operation, "
                               "state) -> the next state, "
                               "or None where that cannot be. It is asked once for each pair, and "
                               "`weigh` once for each state "
                               "how many bytes that takes.")
      .def(py::init<py::function, py::function>(), py::arg("step"), py::arg("weigh"))
      .def("check", &check_steps, py::arg("operations"), py::arg("initial"), py::kw_only(),
           py::arg("steps"), py::arg("memory_mib"), py::arg("must_end_elsewhere") = py::none(),
           "Judges operations (invoked, completed or None, operation), in numbers of events: the "
           "verdict, an order that explains them, the steps, and what ran out.");
}

}  // namespace synchrodb::python
