#include "sim/check/formats/failures.h"

#include <string_view>

#include "sim/check/history/lines.h"

namespace synchrodb::check {
namespace {

struct KnownError {
  std::string_view phrase;
  FailureCause cause;
};

constexpr KnownError kKnownErrors[] = {
    {"precondition", FailureCause::kMismatch},    {"valuemismatch", FailureCause::kMismatch},
    {"anothervalue", FailureCause::kMismatch},    {"foundanother", FailureCause::kMismatch},
    {"comparefailed", FailureCause::kMismatch},   {"keydoesnotexist", FailureCause::kNoSuchKey},
    {"keynotfound", FailureCause::kNoSuchKey},    {"nosuchkey", FailureCause::kNoSuchKey},
    {"errnokey", FailureCause::kNoSuchKey},       {"unavailable", FailureCause::kNotExecuted},
    {"refused", FailureCause::kNotExecuted},      {"timeout", FailureCause::kNotExecuted},
    {"timedout", FailureCause::kNotExecuted},     {"leader", FailureCause::kNotExecuted},
    {"notprimary", FailureCause::kNotExecuted},   {"notmaster", FailureCause::kNotExecuted},
    {"redirect", FailureCause::kNotExecuted},     {"quorum", FailureCause::kNotExecuted},
    {"connect", FailureCause::kNotExecuted},      {"unreachable", FailureCause::kNotExecuted},
    {"nodenotfound", FailureCause::kNotExecuted}, {"notsupported", FailureCause::kNotExecuted},
    {"notready", FailureCause::kNotExecuted},     {"malformed", FailureCause::kNotExecuted},
    {"abort", FailureCause::kNotExecuted},        {"txnconflict", FailureCause::kNotExecuted},
    {"crash", FailureCause::kNotExecuted},        {"overload", FailureCause::kNotExecuted},
    {"busy", FailureCause::kNotExecuted},         {"tryagain", FailureCause::kNotExecuted},
    {"clusterdown", FailureCause::kNotExecuted},
};

}  // namespace

std::string error_text(const Edn& event) {
  const Edn* error = event.find("error");
  if (error == nullptr || error->is_nil()) {
    // Early versions of Jepsen put it in place of the value: `:fail :read :timed-out`.
    error = event.find("value");
    if (error == nullptr || !error->is_keyword("timed-out")) return "";
  }
  const bool plain = error->kind == Edn::Kind::kKeyword || error->kind == Edn::Kind::kString;
  return plain ? error->text : error->print();
}

std::string error_words(const Edn& event) {
  return folded(error_text(event));
}

FailureCause cause_of(const std::string& words) {
  // Within a longer text, anything may be what was not found or did not match.
  if (words == "notfound") return FailureCause::kNoSuchKey;
  if (words == "mismatch") return FailureCause::kMismatch;
  FailureCause cause = FailureCause::kUnclear;
  for (const KnownError& known : kKnownErrors) {
    if (!words.contains(known.phrase)) continue;
    if (cause != FailureCause::kUnclear && cause != known.cause) return FailureCause::kUnclear;
    cause = known.cause;
  }
  return cause;
}

}  // namespace synchrodb::check
