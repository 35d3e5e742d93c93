#include "engine/replica/admission/write_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/engine/support/numbered_responder.h"

namespace synchrodb {
namespace {
namespace replica_write_queue_test {

// The `number`th to arrive, with a deadline of as many seconds. Sequence 0: it has no name.
WriteQueue::Write arrival(int number, std::uint64_t sequence, std::string payload) {
  WriteQueue::Write write{{{}, std::make_unique<NumberedResponder>(number)}, {}, {}};
  write.request.payload = std::move(payload);
  write.deadline = Instant{} + seconds(number);
  if (sequence != 0) write.name = RequestName{SessionId{1}, sequence};
  return write;
}

TEST(WriteQueue, KeepsWritesWithoutANameApart) {
  WriteQueue queue;
  EXPECT_EQ(queue.deadline(), kNever);
  EXPECT_EQ(queue.push(arrival(1, 0, "same")), nullptr);
  EXPECT_EQ(queue.push(arrival(2, 0, "same")), nullptr);
  EXPECT_EQ(queue.bytes(), 8U);
  EXPECT_EQ(number_of(queue.pop().responder), 1);
  EXPECT_EQ(number_of(queue.pop().responder), 2);
  EXPECT_EQ(queue.bytes(), 0U);
}

TEST(WriteQueue, ARetryTakesThePlaceAndDeadlineOfItsFirstCopy) {
  WriteQueue queue;
  for (int i = 1; i <= 3; ++i) EXPECT_EQ(queue.push(arrival(i, i, "commit")), nullptr);
  queue.pop();
  EXPECT_EQ(number_of(queue.push(arrival(4, 2, "abort"))), 2);
  EXPECT_EQ(queue.size(), 2U);
  EXPECT_EQ(queue.bytes(), 11U);
  EXPECT_EQ(queue.deadline(), Instant{} + seconds(2));
  const WriteQueue::Write first = queue.pop();
  EXPECT_EQ(number_of(first.responder), 4);
  EXPECT_EQ(first.request.payload, "abort");
}

TEST(WriteQueue, ARetryOfAWriteThatHasLeftGoesLast) {
  WriteQueue queue;
  for (int i = 1; i <= 2; ++i) EXPECT_EQ(queue.push(arrival(i, i, "")), nullptr);
  queue.pop();
  EXPECT_EQ(queue.push(arrival(3, 1, "")), nullptr);
  EXPECT_EQ(number_of(queue.pop().responder), 2);
  EXPECT_EQ(number_of(queue.pop().responder), 3);
}

}  // namespace replica_write_queue_test
}  // namespace
}  // namespace synchrodb
