// Histories that others recorded and judged, where a folder of them is at hand: the environment
// variable SYNCHRODB_HISTORIES names it. Its verdicts.json lists them:
//   [{"file": "porcupine/jepsen/etcd_000.log", "model": "cas-register", "dialect": "jepsen-log",
//     "init": null, "linearizable": false}, …]
// Those of other models have "valid" instead: sets, counters, banks, and transactions, whose
// consistency model may follow ("list-append serializable").
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/check/check.h"
#include "sim/check/history/history.h"

namespace synchrodb::check::testing {

struct PublicHistory {
  std::string file;
  History history;
  Options options;  // model, dialect and initial value as listed
  Verdict verdict = Verdict::kUnknown;
};

// Of a model that `check` knows nothing of here: transactions and objects.
struct OtherHistory {
  std::string file;
  std::string model;
  std::string consistency;  // of transactions
  Verdict verdict = Verdict::kUnknown;
};

std::string read_file(const std::string& path);

// The folder, with a slash at its end; nothing if the variable is not set.
std::optional<std::string> histories_folder();

// All of the folder. They fail the test where one cannot be read.
std::vector<PublicHistory> public_histories();
std::vector<OtherHistory> other_histories();

}  // namespace synchrodb::check::testing

// In tests that need the folder.
#define SYNCHRODB_NEEDS_HISTORIES()                                              \
  if (!::synchrodb::check::testing::histories_folder()) {                        \
    GTEST_SKIP() << "SYNCHRODB_HISTORIES names no folder of histories to judge"; \
  }                                                                              \
  static_assert(true, "takes the semicolon")
