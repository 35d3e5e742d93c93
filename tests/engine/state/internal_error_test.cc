// Released nodes send and read these texts, so each must keep its meaning.
#include <gtest/gtest.h>

#include "engine/requests/errors.h"

namespace synchrodb::testing {
namespace {
namespace internal_error_test {

TEST(InternalErrors, AreDecodedFromTheirOwnTexts) {
  for (const InternalErrorText& row : kInternalErrorTexts) {
    EXPECT_EQ(error_text(row.error), row.text);
    EXPECT_EQ(internal_error_in(error_reply(row.error)), row.error) << row.text;
    EXPECT_EQ(internal_error_in(Reply::bulk(std::string(row.text))), InternalError::kNone);
  }
}

TEST(InternalErrors, AreKnownByTheirFirstWordsIfTheRestVaries) {
  const std::vector<std::string> argv = {"nosuch", "key"};
  EXPECT_EQ(internal_error_in(errors::unknown_command(argv)), InternalError::kUnknownCommand);
  EXPECT_EQ(internal_error_in(errors::feature_gated("hset")), InternalError::kFeatureGated);
  EXPECT_EQ(internal_error_in("SESSIONEXPIRED for another reason"), InternalError::kSessionExpired);
  EXPECT_EQ(internal_error_in("CROSSSLOT Keys in request"), InternalError::kCrossSlot);
}

// A script adds its name to the errors of its commands. Such an error comes from the log.
TEST(InternalErrors, AreNotConfusedWithSimilarTexts) {
  const std::string in_script = std::string(error_text(InternalError::kOutOfMemory)) + " script: f";
  EXPECT_EQ(internal_error_in(in_script), InternalError::kNone);
  EXPECT_EQ(internal_error_in("SESSIONEXPIREDX"), InternalError::kNone);
  EXPECT_EQ(internal_error_in(errors::syntax()), InternalError::kNone);
}

}  // namespace internal_error_test
}  // namespace
}  // namespace synchrodb::testing
