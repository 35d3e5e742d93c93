// Snapshots in a window of pieces, and the log that a leader keeps meanwhile.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "consensus/raft/snapshot_inbox.h"
#include "tests/consensus/support/test_cluster.h"

namespace synchrodb::test {
namespace {
namespace snapshot_transfer_test {

SnapshotChunk chunk_of(const std::string& whole, std::size_t offset, std::size_t size) {
  SnapshotChunk chunk;
  chunk.offset = offset;
  chunk.total = whole.size();
  chunk.data = std::make_shared<const std::string>(whole.substr(offset, size));
  return chunk;
}

RC_GTEST_PROP(SnapshotInbox, GivesEachByteOnceAndInOrder, ()) {
  const auto whole = *rc::gen::nonEmpty<std::string>();
  SnapshotInbox chunks(chunk_of(whole, 0, 1), *rc::gen::inRange<std::size_t>(0, 40));
  std::string taken;
  const auto take = [&] {
    const std::optional<SnapshotPiece> piece = chunks.take_piece();
    if (!piece) return;
    RC_ASSERT(piece->offset == taken.size());
    taken += *piece->data;
  };
  while (!chunks.complete()) {
    const std::size_t anywhere = *rc::gen::inRange<std::size_t>(0, whole.size());
    const std::size_t offset = *rc::gen::arbitrary<bool>() ? anywhere : chunks.next();
    chunks.add(chunk_of(whole, offset, *rc::gen::inRange<std::size_t>(1, 9)));
    if (*rc::gen::arbitrary<bool>()) take();
  }
  RC_ASSERT(taken == whole);
}

TEST(SnapshotInbox, KeepsEarlyChunksUpToTheWindow) {
  const std::string whole = "0123456789";
  SnapshotInbox chunks(chunk_of(whole, 0, 2), 4);
  for (const std::size_t offset : {4U, 6U, 8U, 0U, 2U}) {
    chunks.add(chunk_of(whole, offset, 2));
    while (chunks.take_piece()) {
    }
  }
  EXPECT_EQ(chunks.next(), 8U);
}

constexpr NodeId kLeader{1};
constexpr NodeId kFollower{2};
constexpr NodeId kLate{3};

// The test cluster's snapshots have 300 bytes: 100 pieces.
RaftOptions small_pieces() {
  RaftOptions options;
  options.lease = LeaseKind::kNone;
  options.append_linger = {};
  options.compaction_tail = 0;
  options.snapshot_chunk_bytes = 3;
  return options;
}

// Node 3 is down, and has none of what is written.
struct Group {
  explicit Group(const RaftOptions& options = small_pieces()) : cluster(1, options) {
    cluster.found({{kLeader, kFollower, kLate}, {}, {}, true});
    cluster.crash(kLate);
    cluster.advance(seconds(2));
    cluster.timeout(kLeader);
    settle();
    leader().limit_log(2'000);
  }

  Raft& leader() { return *cluster.node(kLeader).raft; }

  // Every message under way arrives, and every disk syncs.
  void hop() {
    for (FlyingMessage& flying : std::exchange(cluster.network, {})) {
      auto* reply = std::get_if<SnapshotReply>(&flying.message);
      if (reply != nullptr && first_release) reply->window = 0;
      if (std::holds_alternative<SnapshotChunk>(flying.message)) ++pieces;
      cluster.deliver(std::move(flying));
    }
    for (const NodeId node : {kLeader, kFollower, kLate}) cluster.sync(node);
  }
  void settle() {
    for (int i = 0; i < 12; ++i) hop();
  }
  void pass(Duration time) {
    for (const Instant end = cluster.time + time; cluster.time < end; settle()) {
      cluster.advance(milliseconds(80));
      cluster.timeout(kLeader);
    }
  }
  void write_and_snapshot(std::size_t bytes = 10) {
    cluster.propose(kLeader, std::string(bytes, 'w'));
    for (int i = 0; i < 3; ++i) hop();
    cluster.snapshot(kLeader);
  }
  // Up to the first piece's arrival.
  void begin_transfer() {
    pass(seconds(1));
    write_and_snapshot();
    cluster.network.clear();
    cluster.restart(kLate);
    pieces = 0;
    cluster.advance(milliseconds(400));
    cluster.timeout(kLeader);
    hop();
  }
  int round_trips_until_installed() {
    int hops = 1;
    for (; cluster.restores == 0 && hops < 1'000; ++hops) hop();
    return (hops + 1) / 2;
  }

  TestCluster cluster;
  bool first_release = false;  // of node 3: it offers no window
  int pieces = 0;
};

TEST(SnapshotTransfer, TheWindowDoublesWithEachRoundTrip) {
  Group group;
  group.begin_transfer();
  EXPECT_LE(group.round_trips_until_installed(), 8);
  EXPECT_EQ(group.pieces, 100);
  EXPECT_EQ(group.cluster.violation, std::nullopt);
}

TEST(SnapshotTransfer, AReceiverThatOffersNoWindowGetsOnePieceAtATime) {
  Group group;
  group.first_release = true;
  group.begin_transfer();
  EXPECT_NEAR(group.round_trips_until_installed(), 100, 1);
  EXPECT_EQ(group.pieces, 100);
}

TEST(SnapshotTransfer, AWindowThatIsLostIsSentAgain) {
  Group group;
  group.begin_transfer();
  for (int i = 0; i < 7; ++i) group.hop();
  group.cluster.network.clear();
  group.pass(milliseconds(640));
  EXPECT_EQ(group.cluster.restores, 1U);
  EXPECT_EQ(group.pieces, 100);
}

TEST(SnapshotTransfer, TheLogLeadsOnFromTheSnapshotThatIsUnderWay) {
  Group group;
  group.begin_transfer();
  const Index sent = group.leader().snapshot().index;
  group.write_and_snapshot();
  ASSERT_GT(group.leader().snapshot().index, sent);
  EXPECT_EQ(group.leader().log().base(), sent);
}

TEST(SnapshotTransfer, BeyondItsLimitTheLogIsDroppedAndTheTransferBeginsAnew) {
  Group group;
  group.begin_transfer();
  group.write_and_snapshot(2'000);
  const Index newest = group.leader().snapshot().index;
  EXPECT_EQ(group.leader().log().base(), newest);
  EXPECT_EQ(group.leader().leader_state()->find(kLate)->snapshot, newest);
}

RaftOptions patient() {
  RaftOptions options = small_pieces();
  options.short_absence = seconds(10);
  return options;
}

TEST(Compaction, AShortAbsenceNeedsNoSnapshot) {
  Group group(patient());
  group.pass(seconds(5));
  group.write_and_snapshot();
  group.cluster.restart(kLate);
  group.pass(milliseconds(400));
  EXPECT_EQ(group.cluster.node(kLate).applied, group.leader().commit());
  EXPECT_EQ(group.pieces, 0);
  EXPECT_EQ(group.leader().log().base(), group.leader().snapshot().index);
}

TEST(Compaction, NothingIsKeptForAMemberThatStaysAway) {
  Group group(patient());
  group.write_and_snapshot();
  group.pass(seconds(9));
  EXPECT_EQ(group.leader().log().base(), Index{});
  group.pass(seconds(2));
  EXPECT_EQ(group.leader().log().base(), group.leader().snapshot().index);
}

}  // namespace snapshot_transfer_test
}  // namespace
}  // namespace synchrodb::test
