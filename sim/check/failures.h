// What the error of an operation that failed says. In Jepsen :fail alone only means no effect.
#pragma once

#include <cstdint>
#include <string>

#include "sim/check/edn.h"

namespace synchrodb::check {

enum class FailureCause : std::uint8_t {
  kUnclear,      // no error, or one that is not known
  kNotExecuted,  // temporarily-unavailable, timeout, not-leader, …
  kMismatch,     // a compare-and-set met another value: precondition-failed, …
  kNoSuchKey,    // key-does-not-exist, not-found, …
};

// The error of an event, in lower case and without punctuation; empty if it has none.
std::string error_words(const Edn& event);

// By the first known phrase in what `error_words` gave.
FailureCause cause_of(const std::string& words);

}  // namespace synchrodb::check
