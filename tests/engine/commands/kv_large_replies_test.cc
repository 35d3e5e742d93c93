#include "engine/requests/large_replies.h"

#include <gtest/gtest.h>

#include <utility>

#include "engine/base/long_vectors.h"
#include "engine/state/data/client_sessions.h"
#include "tests/engine/support/pause_count.h"

namespace synchrodb {
namespace {
namespace kv_large_replies_test {

using testing::PauseCount;

// As EXEC answers a transaction that has read a collection.
Reply nested_reply(std::size_t elements) {
  return Reply::array({Reply::nil(), Reply::set(std::vector<Reply>(elements, Reply::bulk("abc")))});
}

TEST(LargeReplies, NestedElementsCount) {
  EXPECT_FALSE(has_more_elements(nested_reply(8), 10));
  EXPECT_TRUE(has_more_elements(nested_reply(9), 10));
  EXPECT_FALSE(has_more_elements(Reply::ok(), 0));
}

TEST(LargeReplies, EveryPassTakesTurns) {
  Reply reply = nested_reply(100'000);
  PauseCount budget;
  EXPECT_EQ(bytes_of(reply, &budget), 300'000U);
  EXPECT_GE(budget.take(), 10U);
  const EncodedReply encoded(reply, &budget);
  EXPECT_EQ(encoded.hash(), EncodedReply(reply, nullptr).hash());
  EXPECT_GE(budget.take(), 10U);
  EXPECT_TRUE(encoded.decode(&budget) == reply);
  EXPECT_GE(budget.take(), 10U);
  discard(reply, &budget);
  EXPECT_GE(budget.take(), 10U);
  EXPECT_TRUE(reply.is_nil());
}

TEST(LargeReplies, OneLongStringTakesTurnsToo) {
  const Reply reply = Reply::bulk(std::string(10'000'001, 'x'));
  PauseCount budget;
  const EncodedReply encoded(reply, &budget);
  EXPECT_GE(budget.take(), 5U);
  EXPECT_TRUE(encoded.decode(&budget) == reply);
  EXPECT_GE(budget.take(), 5U);
}

TEST(LongVectors, SortingInTurnsIsStable) {
  PauseCount budget;
  std::vector<int> numbers;
  for (int i = 0; i < 50'000; ++i) append_in_turns(&budget, numbers, i);
  EXPECT_GT(budget.take(), 0U);
  std::vector<int> expected = numbers;
  const auto less = [](int a, int b) { return a % 97 < b % 97; };
  std::stable_sort(expected.begin(), expected.end(), less);
  stable_sort_in_turns(&budget, numbers, less);
  EXPECT_TRUE(numbers == expected);
  EXPECT_GE(budget.take(), 100U);
}

TEST(LargeReplies, ACachedOneIsSavedInPiecesWhileItsSessionGoesOn) {
  ClientSessions sessions(10);
  const SessionId id = sessions.open(Index{1});
  const std::size_t memory = sessions.memory_bytes();
  sessions.record(*sessions.use(id, Index{2}), 1, EncodedReply(nested_reply(100'000), nullptr));
  std::string whole;
  sessions.serialize(whole);

  std::string pieces = whole.substr(0, 1);  // the number of sessions
  sessions.begin_snapshot(Index{2});
  ASSERT_FALSE(sessions.next_piece(1'000, pieces));
  EXPECT_LT(pieces.size(), whole.size() / 4);
  sessions.record(*sessions.use(id, Index{3}), 2, {});
  while (!sessions.next_piece(1'000, pieces)) {
  }
  EXPECT_TRUE(pieces == whole);
  EXPECT_EQ(sessions.memory_bytes(), memory);
}

}  // namespace kv_large_replies_test
}  // namespace
}  // namespace synchrodb
