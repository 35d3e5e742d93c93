// The command `check`, run within the process.
#include "cmd/sim/check_command.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

// The command is linked into the simulator's binary only; here it is compiled in.
#include "cmd/sim/check_command.cc"               // NOLINT
#include "cmd/sim/check_input.cc"                 // NOLINT
#include "cmd/sim/check_object_command.cc"        // NOLINT
#include "cmd/sim/check_transactions_command.cc"  // NOLINT
#include "cmd/sim/output.cc"                      // NOLINT

namespace synchrodb::sim {
namespace {
namespace check_command_test {

struct Outcome {
  int code = 0;
  std::string out;
  std::string err;
};

// As the main program does: what CLI11 refuses is a usage error.
Outcome run_command(std::vector<std::string> arguments) {
  CLI::App app;
  int code = 0;
  app.require_subcommand(1);
  add_check_command(app, code);
  std::reverse(arguments.begin(), arguments.end());
  ::testing::internal::CaptureStdout();
  ::testing::internal::CaptureStderr();
  try {
    app.parse(arguments);
  } catch (const CLI::ParseError& error) {
    code = error.get_exit_code() == 0 ? 0 : 2;
  }
  Outcome outcome;
  outcome.code = code;
  outcome.out = ::testing::internal::GetCapturedStdout();
  outcome.err = ::testing::internal::GetCapturedStderr();
  return outcome;
}

// A file with that text; its path.
std::string file_with(const std::string& text, const std::string& name = "history") {
  // Tests run side by side.
  const std::string test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
  const std::string path = ::testing::TempDir() + test + "_check_command_" + name;
  std::ofstream(path, std::ios::binary) << text;
  return path;
}

const std::string kStaleRead = R"(
{:process 0, :type :invoke, :f :write, :value 1, :time 1000}
{:process 0, :type :ok, :f :write, :value 1, :time 2000}
{:process 1, :type :invoke, :f :read, :value nil, :time 3000}
{:process 1, :type :ok, :f :read, :value 0, :time 4000}
)";

// Each read what the other was about to append: snapshot isolation allows that.
const std::string kWriteSkew = R"(
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:append :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x []] [:append :y 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y []] [:append :x 1]]}
{:process 2, :type :invoke, :f :txn, :value [[:r :x nil] [:r :y nil]]}
{:process 2, :type :ok, :f :txn, :value [[:r :x [1]] [:r :y [1]]]}
)";

const std::string kGarbage = R"(
{:process 0, :type :invoke, :f :txn, :value [[:w :x 1] [:r :y nil]]}
{:process 0, :type :ok, :f :txn, :value [[:w :x 1] [:r :y 2]]}
)";

const std::string kOverdraft = R"(
{"process":0,"type":"invoke","f":"transfer","value":{"from":1,"to":2,"amount":5}}
{"process":0,"type":"ok","f":"transfer","value":{"from":1,"to":2,"amount":5}}
{"process":0,"type":"invoke","f":"read","value":null}
{"process":0,"type":"ok","f":"read","value":{"1":-3,"2":10}}
)";

// Many open writes of few values: more than a hundred steps decide.
std::string hard_history() {
  std::string text;
  for (int i = 0; i < 40; ++i) {
    const std::string process = "{:process " + std::to_string(i);
    text += process + " :type :invoke :f :cas :value [" + std::to_string(i % 3) + " " +
            std::to_string((i + 1) % 3) + "]}\n";
  }
  for (int i = 0; i < 40; ++i) {
    text += "{:process " + std::to_string(i) + " :type :ok :f :cas :value [" +
            std::to_string(i % 3) + " " + std::to_string((i + 1) % 3) + "]}\n";
  }
  return text + "{:process 0 :type :invoke :f :read}{:process 0 :type :ok :f :read :value 7}";
}

TEST(CheckCommandTest, ExitCodesTellTheVerdict) {
  const std::string stale = file_with(kStaleRead, "stale");
  EXPECT_EQ(run_command({"check", stale}).code, 1);
  EXPECT_EQ(run_command({"check", stale, "--model", "register", "--dialect", "jepsen-log"}).code,
            1);
  EXPECT_EQ(run_command(
                {"check", file_with(kStaleRead.substr(0, kStaleRead.find(":value 0")) + ":value 1}",
                                    "fresh")})
                .code,
            0);
  const std::string hard = file_with(hard_history(), "hard");
  EXPECT_EQ(run_command({"check", hard}).code, 1);
  EXPECT_EQ(run_command({"check", hard, "--steps", "10"}).code, 3);
}

TEST(CheckCommandTest, TheInitialValueCounts) {
  const std::string path = file_with(
      "{:process 0 :type :invoke :f :read}{:process 0 :type :ok :f :read :value 3}", "initial");
  EXPECT_EQ(run_command({"check", path}).code, 3);
  EXPECT_EQ(run_command({"check", path, "--initial", "3"}).code, 0);
  EXPECT_EQ(run_command({"check", path, "--initial", "nil"}).code, 1);
}

TEST(CheckCommandTest, JsonCarriesTheContradiction) {
  const Outcome outcome = run_command({"check", file_with(kStaleRead), "--json"});
  EXPECT_EQ(outcome.code, 1);
  const auto json = nlohmann::json::parse(outcome.out);
  EXPECT_EQ(json["verdict"], "invalid");
  EXPECT_EQ(json["model"], "cas-register");
  EXPECT_EQ(json["dialect"], "knossos");
  EXPECT_EQ(json["initial"], "0");
  EXPECT_EQ(json["notes"].size(), 0U);
  EXPECT_LE(json["contradiction"]["operations"].get<int>(), 4);
  EXPECT_NE(json["contradiction"]["edn"].get<std::string>().find(":type :invoke"),
            std::string::npos);
}

TEST(CheckCommandTest, TextTellsTheStory) {
  const Outcome outcome = run_command({"check", file_with(kStaleRead)});
  EXPECT_EQ(outcome.out.rfind("invalid: ", 0), 0U) << outcome.out;
  EXPECT_NE(outcome.out.find("operations cannot all be explained"), std::string::npos);
}

TEST(CheckCommandTest, LinesOutOfOrderAndTheNemesisAreMentioned) {
  const std::size_t half = kStaleRead.find("{:process 1");
  const std::string path = file_with("{:process :nemesis :type :info :f :start}" +
                                     kStaleRead.substr(half) + kStaleRead.substr(0, half));
  const Outcome outcome = run_command({"check", path});
  EXPECT_EQ(outcome.code, 1);
  EXPECT_NE(outcome.out.find("sorted by :time"), std::string::npos) << outcome.out;
  EXPECT_NE(outcome.out.find("1 event of the nemesis skipped"), std::string::npos) << outcome.out;
  EXPECT_EQ(run_command({"check", path, "--order", "lines", "--initial", "0"}).code, 0);
  EXPECT_EQ(nlohmann::json::parse(run_command({"check", path, "--json"}).out)["notes"].size(), 2U);
}

TEST(CheckCommandTest, TransactionsAndOtherObjects) {
  const std::string skew = file_with(kWriteSkew, "skew");
  const std::string garbage = file_with(kGarbage, "garbage");
  const std::string bank = file_with(kOverdraft, "bank");
  const struct {
    std::vector<std::string> arguments;
    int code;
  } kCases[] = {
      {{skew}, 1},
      {{skew, "--model", "list-append"}, 1},
      {{skew, "--model", "list-append", "--consistency", "serializable"}, 1},
      {{skew, "--consistency", "snapshot-isolation"}, 0},
      {{garbage}, 1},
      {{garbage, "--model", "rw-register"}, 1},
      {{garbage, "--model", "rw-register", "--dialect", "elle"}, 0},
      {{bank}, 1},
      {{bank, "--model", "bank"}, 1},
      {{bank, "--model", "bank", "--negative-balances"}, 0},
      {{bank, "--negative-balances", "--initial", "7"}, 0},
      {{bank, "--negative-balances", "--initial", "8"}, 1},
  };
  for (const auto& [arguments, code] : kCases) {
    std::vector<std::string> all = {"check"};
    all.insert(all.end(), arguments.begin(), arguments.end());
    EXPECT_EQ(run_command(all).code, code) << arguments[0] << " " << arguments.back();
  }
}

TEST(CheckCommandTest, TransactionsAsJson) {
  const Outcome outcome = run_command({"check", file_with(kWriteSkew), "--json"});
  const auto json = nlohmann::json::parse(outcome.out);
  EXPECT_EQ(json["verdict"], "invalid");
  EXPECT_EQ(json["model"], "list-append");
  EXPECT_EQ(json["not"][0], "repeatable-read");
  EXPECT_EQ(json["cases"][0]["anomaly"], "G2-item");
  EXPECT_EQ(json["cases"][0]["steps"].size(), 2U);
  const Outcome bank = run_command({"check", file_with(kOverdraft), "--json"});
  EXPECT_EQ(nlohmann::json::parse(bank.out)["findings"]["negative-balance"], 1);
}

TEST(CheckCommandTest, BadInputIsRefused) {
  const std::string stale = file_with(kStaleRead, "stale");
  const std::string skew = file_with(kWriteSkew, "skew");
  const std::string bank = file_with(kOverdraft, "bank");
  const std::vector<std::vector<std::string>> cases = {
      {"check"},
      {"check", "/nonexistent/history.edn"},
      {"check", ::testing::TempDir()},
      {"check", file_with("", "empty")},
      {"check", file_with("a,b\n1,2\n", "table")},
      {"check", file_with("{:process :nemesis :type :info :f :start}", "nemesis")},
      {"check", stale, "--model", "heap"},
      {"check", stale, "--dialect", "klingon"},
      {"check", stale, "--format", "jepsen-log"},
      {"check", stale, "--order", "alphabet"},
      {"check", stale, "--order", "index"},
      {"check", stale, "--steps", "0"},
      {"check", stale, "--model", "mutex"},
      {"check", stale, "--model", "list-append"},
      {"check", stale, "--dialect", "elle"},
      {"check", stale, "--negative-balances"},
      {"check", skew, "--model", "rw-register"},
      {"check", skew, "--dialect", "knossos"},
      {"check", skew, "--initial", "0"},
      {"check", skew, "--consistency", "perfect"},
      {"check", skew, "--model", "kv"},
      {"check", bank, "--model", "queue"},
      {"check", bank, "--initial", "x"},
      {"check", "/nonexistent", "--model", "bank"},
  };
  for (const auto& arguments : cases) {
    const Outcome outcome = run_command(arguments);
    EXPECT_EQ(outcome.code, 2) << arguments.back();
    EXPECT_EQ(outcome.out, "") << arguments.back();
  }
  const auto says = [](const std::vector<std::string>& arguments, const std::string& words) {
    const Outcome outcome = run_command(arguments);
    EXPECT_NE(outcome.err.find(words), std::string::npos) << outcome.err;
  };
  says({"check", stale, "--model", "mutex"}, "the model mutex has no operation write");
  says({"check", skew, "--consistency", "perfect"}, "serializable, strong-session");
  says({"check", skew, "--model", "kv"}, "(read with the model kv; see --model)");
  says({"check", file_with("a,b\n1,2\n", "table")}, "the format is unknown");
}

TEST(CheckCommandTest, NamesOfFilesAreShownWithoutControlCharacters) {
  const std::string path = file_with(kStaleRead, "\x1b[31m\nname");
  for (const Outcome& outcome :
       {run_command({"check", path}), run_command({"check", path + "\x1b"})}) {
    EXPECT_EQ((outcome.out + outcome.err).find('\x1b'), std::string::npos);
    EXPECT_NE((outcome.out + outcome.err).find("\\u001b[31m\\nname"), std::string::npos);
  }
}

TEST(CheckCommandTest, AVerdictThatCannotBeWrittenIsAnError) {
  const std::string path = file_with(kStaleRead);
  const int saved = ::dup(STDOUT_FILENO);
  const int full = ::open("/dev/full", O_WRONLY);
  ASSERT_GE(full, 0);
  std::fflush(stdout);
  ::dup2(full, STDOUT_FILENO);
  CheckArguments arguments;
  arguments.path = path;
  ::testing::internal::CaptureStderr();
  const int code = print_verdict(arguments, check::Verdict::kValid, "");
  const std::string said = ::testing::internal::GetCapturedStderr();
  ::dup2(saved, STDOUT_FILENO);
  std::clearerr(stdout);
  ::close(full);
  ::close(saved);
  EXPECT_EQ(code, 2);
  EXPECT_NE(said.find("cannot write to standard output"), std::string::npos) << said;
}

}  // namespace check_command_test
}  // namespace
}  // namespace synchrodb::sim
