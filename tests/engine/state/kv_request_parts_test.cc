// Large requests that stand in the log in parts.
#include "engine/requests/request_parts.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "engine/requests/feature_level.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_request_parts_test {

class PartsInTheLog : public ::testing::Test {
 protected:
  PartsInTheLog() {
    machine.apply_payload(encode_feature_level(kFeatureLevel), EntryKind::kFeatureLevel);
  }

  // The bytes of `payload` from `begin` on, `size` of them, as an entry.
  Reply part(const std::string& payload, std::size_t begin, std::size_t size) {
    const std::string_view bytes = std::string_view(payload).substr(begin, size);
    return machine.apply_payload(
        encode_part({begin, begin + bytes.size() == payload.size(), bytes}));
  }

  Machine machine;
  const std::string request = encode_command({"SET", "k", std::string(100, 'x')});
};

TEST_F(PartsInTheLog, TakeEffectTogetherAtTheLastOne) {
  EXPECT_EQ(part(request, 0, 50), Reply::nil());
  EXPECT_EQ(machine.run({"SET", "k", "of somebody else"}), Reply::ok());
  EXPECT_EQ(machine.read({"GET", "k"}), Reply::bulk("of somebody else"));
  EXPECT_EQ(part(request, 50, 20), Reply::nil());
  EXPECT_EQ(part(request, 70, 1000), Reply::ok());
  EXPECT_EQ(machine.read({"GET", "k"}), Reply::bulk(std::string(100, 'x')));
  EXPECT_EQ(machine.state().version_of("k"), machine.state().applied().value);
}

TEST_F(PartsInTheLog, ApplyOnceInASession) {
  const SessionId session = machine.open_session();
  const std::string append = encode_command({"APPEND", "log", "entry"}, session, 1);
  for (int times = 0; times < 2; ++times) {
    part(append, 0, 10);
    EXPECT_EQ(part(append, 10, 1000), Reply::integer(5));
  }
  EXPECT_EQ(machine.read({"GET", "log"}), Reply::bulk("entry"));
}

TEST_F(PartsInTheLog, OfALeaderThatWasReplacedComeToNothing) {
  part(request, 0, 50);
  EXPECT_GT(machine.state().memory_bytes(), StateMachine().memory_bytes() + 50);
  const std::uint64_t digest = machine.state().digest();
  machine.apply_payload("", EntryKind::kNoop);
  EXPECT_NE(machine.state().digest(), digest);
  EXPECT_EQ(part(request, 50, 1000), Reply::nil()) << "its beginning is gone";
  EXPECT_EQ(machine.read({"EXISTS", "k"}), Reply::integer(0));
}

TEST_F(PartsInTheLog, AnotherRequestBeginsAnew) {
  const std::string other = encode_command({"SET", "other", "v"});
  part(request, 0, 50);
  part(other, 0, 5);
  EXPECT_EQ(part(other, 5, 1000), Reply::ok());
  EXPECT_EQ(machine.read({"KEYS", "*"}), Reply::array({Reply::bulk("other")}));
}

TEST_F(PartsInTheLog, BelowTheirFeatureLevelMeanNothing) {
  Machine older;
  const std::string part = encode_part({0, true, request});
  EXPECT_TRUE(older.apply_payload(part).is_error());
  EXPECT_EQ(older.read({"EXISTS", "k"}), Reply::integer(0));
}

TEST_F(PartsInTheLog, WhatIsMalformedIsNoPart) {
  const std::string good = encode_part({300, false, "bytes"});
  ASSERT_TRUE(read_part(good));
  EXPECT_EQ(read_part(good)->offset, 300U);
  EXPECT_EQ(read_part(good)->bytes, "bytes");
  EXPECT_FALSE(read_part(good.substr(0, good.size() - 5))) << "no bytes";
  for (std::size_t size = 0; size < 5; ++size) EXPECT_FALSE(read_part(good.substr(0, size)));
  EXPECT_FALSE(read_part(request));
  EXPECT_FALSE(decode(good)) << "no request by itself";
}

// A part within a part would be applied by nobody who reads the log one entry at a time.
TEST_F(PartsInTheLog, HoldNoParts) {
  const std::string nested = encode_part({0, true, request});
  EXPECT_TRUE(part(nested, 0, 1000).is_error());
  EXPECT_EQ(machine.read({"EXISTS", "k"}), Reply::integer(0));
}

// Wherever the snapshot falls, and however it is cut, its reader goes on like the others.
RC_GTEST_FIXTURE_PROP(PartsInTheLog, ArePartOfTheState, ()) {
  const auto size = *rc::gen::inRange<std::size_t>(1, 60);
  const auto before = *rc::gen::inRange<std::size_t>(0, request.size() / size);
  for (std::size_t i = 0; i < before; ++i) part(request, i * size, size);

  StateMachine restored;
  restored.begin_restore();
  machine.state().begin_snapshot();
  std::string whole;
  machine.state().serialize(whole);
  std::string pieces;
  const auto piece_size = *rc::gen::inRange<std::size_t>(1, 50);
  for (bool last = false; !last;) {
    std::string piece;
    last = machine.state().next_piece(piece_size, piece);
    pieces += piece;
    RC_ASSERT(restored.restore_piece(piece));
  }
  RC_ASSERT(pieces == whole);
  RC_ASSERT(restored.finish_restore());
  RC_ASSERT(restored.digest() == machine.state().digest());

  for (std::size_t at = before * size; at < request.size(); at += size) {
    part(request, at, size);
    restored.apply(*machine.log().back());
    RC_ASSERT(restored.digest() == machine.state().digest());
  }
  RC_ASSERT(restored.read({"GET", "k"}) == Reply::bulk(std::string(100, 'x')));
}

TEST(RequestParts, WhatASnapshotHasTakenOutlivesTheRequest) {
  const std::string large(1 << 20, 'x');
  RequestParts parts;
  parts.add({0, false, "ab"});
  parts.add({2, false, "c"});
  const RequestParts::Kept taken = parts.kept();
  EXPECT_EQ(parts.add({3, true, large}), "abc" + large);
  parts.add({0, false, "another"});
  ASSERT_EQ(taken.size(), 2U);
  EXPECT_EQ(taken[0], "ab");
  EXPECT_EQ(taken[1], "c");
}

}  // namespace kv_request_parts_test
}  // namespace
}  // namespace synchrodb::testing
