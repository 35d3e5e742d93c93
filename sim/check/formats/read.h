// Reads histories that anybody recorded.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sim/check/check.h"
#include "sim/check/formats/build.h"
#include "sim/check/formats/events.h"
#include "sim/check/history/history.h"

namespace synchrodb::check {

struct ReadResult : EventsResult {
  History history;
  // What the file itself says (write.h, Label), or what its form implies.
  std::optional<Model> model;
  std::optional<Dialect> dialect;
  std::optional<Value> initial;
  // Whether the file itself says these.
  bool states_dialect = false;
  bool states_initial = false;
  // As of HistoryBuilder.
  std::size_t unclear_failures = 0;
  bool missed_a_key = false;
  Remarks remarks;
};

// Never crashes: whatever the bytes are, there is a history or an error.
//
// Operations on a key have a field `:key`, or (Jepsen's independent keys) values `[key value]`; the
// latter is assumed if every operation of the file looks like that.
//
// What the form implies, where there is no label: Jepsen logs are of the dialect jepsen-log, EDN
// of the dialect knossos; operations on named keys, appends, increments and deletes mean the model
// kv; keys in a field `:key` start as the empty string (Porcupine's convention); acquire and
// release mean the model mutex. These are conventions: judge/judge.h does not let them decide.
//
// `leniency` holds unless the file says its dialect.
ReadResult read_history(std::string_view bytes, const ReadOptions& options = {},
                        Leniency leniency = {});

}  // namespace synchrodb::check
