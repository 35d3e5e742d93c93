// Who waits for a lock at a leader, and who goes next.
#include <gtest/gtest.h>

#include <ctime>
#include <initializer_list>
#include <numeric>
#include <utility>
#include <vector>

#include "engine/replica/clients/lock_queue.h"
#include "engine/replica/clients/locked_reads.h"
#include "tests/engine/support/numbered_responder.h"

namespace synchrodb {
namespace {
namespace replica_lock_queue_test {

using Numbers = std::vector<int>;
using Slots = std::vector<std::uint16_t>;

RequestName name(int client, std::uint64_t sequence = 1) {
  return {SessionId{static_cast<std::uint64_t>(client)}, sequence};
}

TransactionId transaction(int client) {
  return {kMetaGroup, name(client)};
}

// Clients have numbers. What does not wait is proposed at once.
class LockQueueTest : public ::testing::Test {
 protected:
  // These two: whether it was proposed.
  bool lock(int client, Slots slots, std::uint64_t sequence = 1) {
    return ask(client, {SlotUse::Kind::kLock, std::move(slots), transaction(client)}, sequence);
  }
  bool write(int client, Slots slots) {
    return ask(client, {SlotUse::Kind::kAccess, std::move(slots)}, 1);
  }
  // Who is proposed behind it.
  Numbers unlock(int client) {
    propose({SlotUse::Kind::kUnlock, {}, transaction(client)});
    return due();
  }
  Numbers after(Duration time) {
    now_ = now_ + time;
    return due();
  }
  // The whole log; `holders` have their locks then.
  Numbers apply(std::initializer_list<int> holders) {
    TransactionTable table;
    for (const int client : holders) {
      table.lock(transaction(client), {last_, {static_cast<std::uint16_t>(client)}});
    }
    queue_.on_applied(last_, table);
    return due();
  }
  Numbers due() {
    Numbers clients;
    while (queue_.has_work() || queue_.deadline() <= now_) {
      for (const LockQueue::Write& write : queue_.take_due(now_)) {
        propose(write.use);
        clients.push_back(number_of(write.responder));
      }
    }
    return clients;
  }

  LockQueue queue_;
  Instant now_ = Instant{} + seconds(1);
  Duration patience_;
  int superseded_ = 0;

 private:
  bool ask(int client, SlotUse use, std::uint64_t sequence) {
    if (!queue_.must_wait(now_, use)) {
      propose(use);
      return true;
    }
    LockQueue::Write write{
        {{}, std::make_unique<NumberedResponder>(client)}, name(client, sequence), std::move(use)};
    write.request.patience = patience_;
    superseded_ = number_of(queue_.push(now_, std::move(write)));
    return false;
  }
  void propose(const SlotUse& use) {
    last_ = last_.next();
    queue_.on_proposed(now_, use, last_);
  }

  Index last_;
};

TEST_F(LockQueueTest, LocksAreTakenInTheOrderOfArrival) {
  EXPECT_TRUE(lock(1, {7}));
  for (const int client : {4, 2, 3}) EXPECT_FALSE(lock(client, {7}));
  EXPECT_TRUE(lock(5, {8}));
  EXPECT_EQ(unlock(1), Numbers{4});
  EXPECT_EQ(unlock(4), Numbers{2});
  EXPECT_EQ(unlock(2), Numbers{3});
  EXPECT_EQ(unlock(3), Numbers{});
  EXPECT_EQ(unlock(5), Numbers{});
  EXPECT_TRUE(queue_.idle());
}

TEST_F(LockQueueTest, WritesWithoutALockGoBeforeTheNextLock) {
  lock(1, {7});
  lock(2, {7});
  EXPECT_FALSE(write(3, {7}));
  EXPECT_FALSE(write(4, {7, 8}));
  EXPECT_TRUE(write(5, {8}));
  EXPECT_EQ(unlock(1), (Numbers{3, 4, 2}));
}

TEST_F(LockQueueTest, WhoeverNeedsSeveralSlotsIsNotPassedByLaterLocks) {
  lock(1, {7});
  lock(2, {8});
  write(3, {7, 8});
  lock(4, {7, 8});
  EXPECT_EQ(unlock(1), Numbers{});
  EXPECT_FALSE(lock(5, {7}));
  EXPECT_EQ(unlock(2), (Numbers{3, 4}));
  EXPECT_EQ(unlock(4), Numbers{5});
}

TEST_F(LockQueueTest, ASlotIsKeptFreeOnlyForWhoeverIsNext) {
  lock(1, {7});
  lock(2, {7, 8});
  lock(3, {7, 9});
  EXPECT_FALSE(lock(4, {8}));
  EXPECT_TRUE(lock(5, {9}));
  EXPECT_FALSE(lock(6, {9}));
  EXPECT_EQ(unlock(5), Numbers{6});
  EXPECT_EQ(unlock(1), Numbers{2});
  EXPECT_FALSE(lock(7, {9}));
  EXPECT_EQ(unlock(6), Numbers{});
  EXPECT_EQ(unlock(2), (Numbers{3, 4}));
}

TEST_F(LockQueueTest, NoSlotIsKeptFreeForWhoeverWaitsForAnOldLock) {
  lock(1, {7});
  lock(2, {7, 8});
  after(kLockPatience / 2);
  EXPECT_TRUE(lock(3, {8}));
}

TEST_F(LockQueueTest, TwoLocksOfOneSlotNeverGoTogether) {
  lock(1, {7, 8});
  lock(2, {7, 9});
  lock(3, {8, 9});
  EXPECT_EQ(unlock(1), Numbers{2});
}

TEST_F(LockQueueTest, WaitersForThousandsOfSlotsAreJudgedQuickly) {
  Slots many(1000);
  std::iota(many.begin(), many.end(), 0);
  const std::clock_t began = std::clock();
  lock(1, many);
  lock(2, {5000});
  lock(3, {many.back(), 5000});
  for (const int client : {4, 5, 6}) lock(client, many);
  EXPECT_EQ(unlock(1), Numbers{});
  EXPECT_EQ(unlock(2), Numbers{3});
  EXPECT_EQ(unlock(3), Numbers{4});
  EXPECT_LT(std::clock() - began, 2 * CLOCKS_PER_SEC) << "in cubic time it takes a minute";
}

TEST_F(LockQueueTest, ALockThatTheStateMachineDidNotGrantIsForgotten) {
  lock(1, {7});
  lock(2, {7});
  queue_.on_applied(Index{}, {});
  EXPECT_EQ(due(), Numbers{}) << "it is not applied yet";
  EXPECT_EQ(apply({}), Numbers{2});
  lock(3, {7});
  EXPECT_EQ(apply({2}), Numbers{});
}

TEST_F(LockQueueTest, ARepeatedPrepareDoesNotWaitForItself) {
  lock(1, {7});
  EXPECT_TRUE(lock(1, {7}));
}

TEST_F(LockQueueTest, ARetryTakesThePlaceAndDeadlineOfItsFirstCopy) {
  lock(1, {7});
  lock(2, {7});
  after(kLockPatience / 2);
  lock(3, {7});
  lock(2, {7});
  EXPECT_EQ(superseded_, 2);
  EXPECT_EQ(queue_.size(), 2U);
  EXPECT_EQ(queue_.deadline(), now_ + kLockPatience / 2);
  EXPECT_EQ(unlock(1), Numbers{2});
}

TEST_F(LockQueueTest, AWriteThatHasWaitedInVainGetsItsPlaceBack) {
  lock(1, {7});
  lock(2, {7});
  after(kLockPatience / 2);
  lock(3, {7});
  EXPECT_EQ(after(kLockPatience / 2), Numbers{2});
  queue_.on_refused(now_, name(2));
  EXPECT_FALSE(lock(2, {7}, 2));
  EXPECT_EQ(unlock(1), Numbers{2}) << "and its refusal calls for no gap";
}

TEST_F(LockQueueTest, AWriteThatGetsItsPlaceBackTakesASlotThatIsKeptForALaterOne) {
  lock(1, {7});
  lock(2, {7});
  EXPECT_EQ(after(kLockPatience), Numbers{2});
  unlock(1);
  lock(3, {8});
  lock(4, {7, 8});
  EXPECT_FALSE(lock(2, {7}, 2));
  EXPECT_EQ(due(), Numbers{2});
}

TEST_F(LockQueueTest, NoWriteWaitsLongerThanItsClient) {
  lock(1, {7});
  patience_ = seconds(10);
  write(2, {7});
  patience_ = milliseconds(30);
  write(3, {7});
  EXPECT_EQ(after(milliseconds(30)), Numbers{3});
  EXPECT_EQ(after(kLockPatience - milliseconds(30)), Numbers{2});
}

TEST_F(LockQueueTest, AfterARefusalLocksLeaveGapsForAWhile) {
  for (const int client : {1, 2, 3}) lock(client, {7});
  write(4, {7});
  queue_.on_refused(now_, name(9));
  EXPECT_EQ(unlock(1), Numbers{4});
  EXPECT_EQ(apply({}), Numbers{2});
  EXPECT_EQ(after(seconds(2)), Numbers{3});
  lock(5, {7});
  EXPECT_EQ(unlock(2), Numbers{5});
}

TEST_F(LockQueueTest, ADeposedLeaderKeepsNobody) {
  lock(1, {7});
  lock(2, {8});
  write(3, {7});
  lock(4, {8});
  queue_.forget_locks();
  EXPECT_EQ(due(), (Numbers{3, 4}));
}

TEST(LockedReads, WaitForTheirSlotOrTheSharedDeadline) {
  const auto read = [](std::uint64_t index) { return PendingReads::Waiting{Index{index}, {}}; };
  TransactionTable table;
  table.lock(transaction(1), {Index{1}, {7}});
  LockedReads reads;
  reads.add(Instant{}, 7, read(1));
  reads.add(Instant{} + kLockPatience / 2, 8, read(2));
  const LockedReads::Reads unlocked = reads.take_unlocked(table);
  ASSERT_EQ(unlocked.size(), 1U);
  EXPECT_EQ(unlocked[0].index, Index{2});
  EXPECT_TRUE(reads.take_overdue(Instant{} + kLockPatience / 2).empty());
  EXPECT_EQ(reads.take_overdue(Instant{} + kLockPatience).size(), 1U);
  EXPECT_EQ(reads.size(), 0U);
  EXPECT_EQ(reads.deadline(), kNever);
}

TEST_F(LockQueueTest, ALockThatNamesNoSlotsHoldsOnlyItsOwnOnceItIsApplied) {
  EXPECT_TRUE(lock(7, {}));
  EXPECT_TRUE(queue_.is_locked(8));
  apply({7});
  EXPECT_FALSE(queue_.is_locked(8));
  EXPECT_FALSE(write(1, {7}));
  EXPECT_EQ(unlock(7), Numbers{1});
  EXPECT_TRUE(queue_.idle());
}

}  // namespace replica_lock_queue_test
}  // namespace
}  // namespace synchrodb
