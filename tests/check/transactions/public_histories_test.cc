// Transactions and objects that others recorded and judged (support/public_histories.h).
#include <gtest/gtest.h>

#include "sim/check/objects/check_objects.h"
#include "sim/check/objects/read_objects.h"
#include "sim/check/transactions/check_transactions.h"
#include "sim/check/transactions/read_transactions.h"
#include "tests/check/support/public_histories.h"

namespace synchrodb::check::testing {
namespace {
namespace public_histories_test {

Verdict judge(const OtherHistory& one) {
  const std::string bytes = read_file(*histories_folder() + one.file);
  if (const auto object = parse_object_model(one.model)) {
    const ObjectsResult read = read_objects(bytes, *object);
    EXPECT_EQ(read.error, "") << one.file;
    return check_objects(read.history).verdict;
  }
  const bool lists = one.model == "list-append";
  const TransactionsResult read =
      read_transactions(bytes, lists ? TransactionKind::kListAppend : TransactionKind::kRwRegister);
  EXPECT_EQ(read.error, "") << one.file;
  TransactionOptions options;
  options.required = parse_consistency_model(one.consistency).value();
  return check_transactions(read.history, elle_dialect(options)).verdict;
}

TEST(PublicTransactionsTest, EachGetsItsListedVerdict) {
  SYNCHRODB_NEEDS_HISTORIES();
  for (const OtherHistory& one : other_histories()) {
    EXPECT_EQ(name(judge(one)), name(one.verdict)) << one.file;
  }
}

// By its data alone this has exactly a G2-item and is of snapshot isolation; its times say more.
TEST(TransactionDialectsTest, SnapshotIsolationWithoutGSingle) {
  const TransactionsResult read = read_transactions(R"(
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:append :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x []] [:append :y 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y []] [:append :x 1]]}
{:process 2, :type :invoke, :f :txn, :value [[:r :x nil] [:r :y nil]]}
{:process 2, :type :ok, :f :txn, :value [[:r :x [1]] [:r :y [1]]]})",
                                                    TransactionKind::kListAppend);
  ASSERT_EQ(read.error, "");
  const TransactionJudgement judgement = check_transactions(read.history);
  EXPECT_EQ(judgement.anomalies, set_of(Anomaly::kG2Item));
  EXPECT_EQ(judgement.ruled_out & set_of(ConsistencyModel::kSnapshotIsolation), 0U);
  EXPECT_NE(judgement.ruled_out & set_of(ConsistencyModel::kRepeatableRead), 0U);
}

// Elle lets a value pass that nobody wrote.
TEST(TransactionDialectsTest, GarbageIsConvictedUnlessAskedToLetItPass) {
  const TransactionsResult read = read_transactions(R"(
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x 7]]})",
                                                    TransactionKind::kRwRegister);
  EXPECT_EQ(check_transactions(read.history).verdict, Verdict::kInvalid);
  EXPECT_EQ(check_transactions(read.history, elle_dialect({})).verdict, Verdict::kValid);
}

}  // namespace public_histories_test
}  // namespace
}  // namespace synchrodb::check::testing
