// Pairs invocations with completions: from the events of a file to a history of registers or keys.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <string>
#include <utility>

#include "sim/check/formats/event_fields.h"
#include "sim/check/history/edn.h"
#include "sim/check/history/history.h"
#include "sim/check/remarks.h"

namespace synchrodb::check {

// What becomes of a compare-and-set that failed without an error that tells why (failures.h).
enum class UnclearCas : std::uint8_t {
  kAsRecorded,  // it failed; the dialect says what that means
  kInferred,    // the same, unless other operations fail like it, which compare nothing: refused
  kNoEffect,    // refused
};

// How much of what a file leaves unclear is taken to say nothing.
struct Leniency {
  UnclearCas cas = UnclearCas::kAsRecorded;
  bool blind_nil = false;       // a read of nil constrains nothing
  bool empty_for_none = false;  // a delete writes "", which is how the file says that there is none
};

// Sees all events (`look`, in any order) before it takes them in order of time: whether values are
// pairs of a key and its value only shows in all of them.
class HistoryBuilder {
 public:
  HistoryBuilder(History* history, Leniency leniency) : history_(*history), leniency_(leniency) {}

  // For a file that says how it is to be judged.
  void take_as_recorded() { leniency_ = {}; }

  // Both: empty, or what is wrong with the event.
  std::string look(const EventFields& event, const Edn& map);
  std::string take(const EventFields& event, const Edn& map, std::size_t line);

  // Whether the operations name their keys in a field of their own.
  bool has_key_fields() const { return key_fields_; }
  // Compare-and-sets that are kept as failed though nothing says that they compared.
  std::size_t unclear_failures() const { return unclear_failures_; }
  // Whether an operation failed because its key did not exist.
  bool missed_a_key() const { return missed_a_key_; }
  Remarks take_remarks() { return std::move(remarks_); }

 private:
  struct Open {
    OperationId id;
    Function function;
    std::size_t line;
  };

  bool is_independent() const { return any_ && independent_ && !key_fields_; }
  const Edn& payload(const Edn& value) const;
  std::string invoke(const EventFields& event, const Edn& map, Function function, std::size_t line);
  std::string complete(const EventFields& event, const Edn& map, Function function);
  Outcome failure_of(const Edn& map, const Operation& operation);

  History& history_;
  Leniency leniency_;
  absl::flat_hash_set<std::string> other_errors_;  // unclear ones of operations other than cas
  Remarks remarks_;
  std::size_t unclear_failures_ = 0;
  bool missed_a_key_ = false;
  absl::flat_hash_map<std::int32_t, Open> open_;
  std::size_t invocations_ = 0;
  bool any_ = false;
  bool independent_ = true;
  bool key_fields_ = false;
};

}  // namespace synchrodb::check
