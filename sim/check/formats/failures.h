// What the error of an operation that failed says. In Jepsen :fail alone only means no effect.
#pragma once

#include <cstdint>
#include <string>

#include "sim/check/history/edn.h"

namespace synchrodb::check {

enum class FailureCause : std::uint8_t {
  kUnclear,      // no error, or one that is not known
  kNotExecuted,  // temporarily-unavailable, timeout, not-leader, …
  kMismatch,     // a compare-and-set met another value: precondition-failed, …
  kNoSuchKey,    // key-does-not-exist, not-found, …
};

// The error of an event; empty if it has none.
std::string error_text(const Edn& event);
// The same in lower case and without punctuation.
std::string error_words(const Edn& event);

// By the known phrases in what `error_words` gave; unclear if they are of different causes.
FailureCause cause_of(const std::string& words);

}  // namespace synchrodb::check
