// Histories as Python sees them.
#pragma once

#include <pybind11/pybind11.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/check.h"
#include "sim/check/formats/events.h"
#include "sim/check/history/history.h"
#include "sim/check/remarks.h"

namespace synchrodb::python {

// A history with what its source says about how to judge it. Never changes once it is made.
struct HistoryObject {
  check::History history;
  check::Model model = check::Model::kCasRegister;
  check::Dialect dialect = check::Dialect::kJepsenLog;
  std::optional<check::Value> initial{};
  std::vector<std::string> notes;  // as of check::EventsResult
  bool guessed = false;    // its source says nothing: model, dialect and initial are guesses
  check::Remarks remarks;  // of such a source
};

// Of a text or bytes; raises for anything else.
std::string to_history_bytes(const pybind11::object& text);
// Raises for unknown words.
check::ReadOptions to_read_options(const std::string& format, const std::string& order);

}  // namespace synchrodb::python
