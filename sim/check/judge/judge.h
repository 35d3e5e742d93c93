// From the bytes of any history to its verdict: what `synchrodb-sim check` and Python's `check` do.
//
// What neither the caller nor the file's label says (the model, the initial value, what a failed
// compare-and-set saw) is inferred from the operations. Where several readings fit and disagree the
// verdict is unknown, and names the option that decides. A history in which no operation succeeded
// is never valid.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "sim/check/check.h"
#include "sim/check/formats/events.h"
#include "sim/check/maelstrom/check_calls.h"
#include "sim/check/objects/check_objects.h"
#include "sim/check/transactions/check_transactions.h"

namespace synchrodb::check {

// In the words of the command line.
struct JudgeRequest {
  std::string model = "auto";
  std::string dialect = "auto";
  // "nil", an integer, or a string (quotes around it are optional).
  std::optional<std::string> initial{};
  std::string consistency = "strict-serializable";
  bool negative_balances = false;
  ReadOptions reading{};
  Limits limits{};
  std::function<void()> poll{};  // as of Options
};

// Registers, mutexes and keys.
struct JudgedKeys {
  History history;
  Options options;  // of the reading that the judgement is of
  Judgement judgement;
};

struct JudgedObject {
  ObjectHistory history;
  ObjectJudgement judgement;
  // A counter that was guessed, as a key of the model kv, for programs that read the fields of that
  // judgement. It names a key or a contradiction only if `judgement` is invalid too.
  std::optional<JudgedKeys> as_keys{};
};

struct JudgedTransactions {
  TransactionHistory history;
  TransactionOptions options;
  TransactionJudgement judgement;
};

struct Judged : EventsResult {
  std::string model;  // as asked, or guessed; "auto" leaves it to `read_history`
  // The option that the error is about, or that decides between readings: "initial", "dialect",
  // "model", "consistency" or "negative-balances". Else empty.
  std::string option;
  std::variant<std::monostate, JudgedKeys, JudgedObject, JudgedTransactions, CallsJudgement>
      found;  // or an error
};

// Never crashes: whatever the bytes and the words are, there is a verdict or an error. The bytes
// are freed before the search, unless they may have to be read in another way.
Judged judge(std::string bytes, const JudgeRequest& request = {});

// The names of the consistency models, from weak to strong.
std::string consistency_models();

}  // namespace synchrodb::check
