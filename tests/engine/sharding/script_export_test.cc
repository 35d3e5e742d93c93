// Which scripts follow the slots of a move.
#include "engine/sharding/script_export.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synchrodb {
namespace {
namespace script_export_test {

using ::testing::ElementsAre;

std::vector<std::string> texts_of(const ScriptCache::Kept& scripts) {
  std::vector<std::string> texts;
  for (const auto& script : scripts) texts.push_back(script->text);
  return texts;
}

TEST(ScriptExport, ThoseThatTheTargetLacksAreDueTheLatestFirst) {
  ScriptCache source;
  ScriptCache target;
  for (const char* text : {"return 1", "return 2", "return 3", "return 4"}) source.add(text);
  source.use_text("return 1");
  target.add("return 4");
  const ScriptExport scripts;
  EXPECT_THAT(texts_of(scripts.due(source, &target, 9)),
              ElementsAre("return 1", "return 3", "return 2"));
  EXPECT_THAT(texts_of(scripts.due(source, &target, 2)), ElementsAre("return 1", "return 3"));
  EXPECT_EQ(scripts.due(source, nullptr, 9).size(), 4U);
}

TEST(ScriptExport, OldOnesStayBehindEvenIfTheTargetHasAllRecentOnes) {
  ScriptCache source;
  ScriptCache target;
  source.add("return 'old'");
  for (std::size_t i = 0; i < ScriptExport::kRecent; ++i) {
    EXPECT_EQ(ScriptExport().due(source, &target, 9).size(), 1U);
    source.add("return " + std::to_string(i));
    target.add("return " + std::to_string(i));
  }
  EXPECT_TRUE(ScriptExport().due(source, &target, 9).empty());
}

}  // namespace script_export_test
}  // namespace
}  // namespace synchrodb
