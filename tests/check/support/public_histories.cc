#include "tests/check/support/public_histories.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "sim/check/formats/read.h"

namespace synchrodb::check::testing {
namespace {

Value listed_initial(const nlohmann::json& listed, History& history) {
  if (listed.is_number_integer()) return Value::integer(listed.get<std::int64_t>());
  if (listed.is_string()) return history.text(listed.get<std::string>());
  return Value::absent();
}

nlohmann::json listed() {
  return nlohmann::json::parse(read_file(*histories_folder() + "verdicts.json"));
}

Verdict verdict_of(bool valid) {
  return valid ? Verdict::kValid : Verdict::kInvalid;
}

}  // namespace

std::string read_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  EXPECT_TRUE(file) << path;
  std::ostringstream bytes;
  bytes << file.rdbuf();
  return bytes.str();
}

std::optional<std::string> histories_folder() {
  const char* folder = std::getenv("SYNCHRODB_HISTORIES");
  if (folder == nullptr || *folder == '\0') return std::nullopt;
  return std::string(folder) + "/";
}

std::vector<PublicHistory> public_histories() {
  std::vector<PublicHistory> all;
  for (const auto& entry : listed()) {
    const auto model_name = entry["model"].get<std::string>();
    const auto model = model_name.starts_with("kv") ? Model::kKeyValue : parse_model(model_name);
    if (!model || !entry.contains("linearizable")) continue;
    PublicHistory one;
    one.file = entry["file"].get<std::string>();
    ReadResult read = read_history(read_file(*histories_folder() + one.file));
    EXPECT_EQ(read.error, "") << one.file;
    one.history = std::move(read.history);
    one.options.model = *model;
    // The key-value histories are of no dialect: they hold nothing that fails.
    one.options.dialect =
        parse_dialect(entry["dialect"].get<std::string>()).value_or(Dialect::kJepsenLog);
    if (entry.contains("init")) one.options.initial = listed_initial(entry["init"], one.history);
    one.verdict = verdict_of(entry["linearizable"].get<bool>());
    all.push_back(std::move(one));
  }
  EXPECT_FALSE(all.empty());
  return all;
}

std::vector<OtherHistory> other_histories() {
  std::vector<OtherHistory> all;
  for (const auto& entry : listed()) {
    if (!entry.contains("valid")) continue;
    std::istringstream words(entry["model"].get<std::string>());
    OtherHistory one{entry["file"], "", "strict-serializable",
                     verdict_of(entry["valid"].get<bool>())};
    words >> one.model >> one.consistency;
    if (one.consistency.empty()) one.consistency = "strict-serializable";
    all.push_back(std::move(one));
  }
  EXPECT_FALSE(all.empty());
  return all;
}

}  // namespace synchrodb::check::testing
