// What the kinds of `synchrodb-sim check` have in common: arguments, reading the file, printing the
// verdict, exit codes.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "cmd/sim/exit_codes.h"
#include "sim/check/judge/judge.h"

namespace synchrodb::sim {

struct CheckArguments {
  std::string path;
  std::string model = "auto";
  std::string consistency = "strict-serializable";
  std::string dialect = "auto";
  std::string initial;
  std::string format = "auto";
  std::string order = "auto";
  std::uint64_t steps = check::Limits().steps;
  std::uint64_t memory_mib = check::Limits().memory_bytes >> 20;
  bool negative_balances = false;
  bool json = false;
  CLI::Option* initial_option = nullptr;

  check::JudgeRequest request() const;
};

// Of standard input for "-". Nothing if it cannot be read or cannot be a history, which is then
// told on standard error: the exit code is kExitBadInput.
std::optional<std::string> read_input(const std::string& path);

// Says on standard error what is wrong with the input at `path`; returns kExitBadInput.
int refuse_input(const std::string& path, const std::string& message);

// The same for an error of `judge`, with the option that may help.
int refuse_history(const CheckArguments& arguments, const check::Judged& judged);

// "  2 events of the nemesis skipped\n", …
std::string notes_of(const check::EventsResult& events);

// "  say which with --initial\n" where readings disagree; else empty.
std::string advice_of(const check::Judged& judged);

// The fields that the JSON of every kind begins with.
nlohmann::ordered_json json_head(const CheckArguments& arguments, const check::Judged& judged);

// Print the verdict and give the exit code: kExitOk valid, kExitViolation invalid, kExitUnknown
// unknown; kExitBadInput if standard output did not take it.
int print_verdict(const CheckArguments& arguments, check::Verdict verdict, const std::string& text);
int print_verdict(check::Verdict verdict, const nlohmann::ordered_json& json);

}  // namespace synchrodb::sim
