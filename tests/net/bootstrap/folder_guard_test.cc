// A node whose folder was lost must not vote: who says so, whose word counts, what follows.
#include "engine/server/bootstrap/folder_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "engine/server/peers/cluster_identity.h"
#include "net/clock/real_clock.h"
#include "net/disk/memory_disk.h"
#include "net/server/real_host.h"
#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {
namespace folder_guard_test {

using ::testing::HasSubstr;
using testing::on_loop;

constexpr NodeId kSelf{1};
constexpr NodeId kOther{3};
constexpr std::uint64_t kVersion = 50;
constexpr char kRpc[] = "10.0.0.1:17379";
constexpr char kResp[] = "10.0.0.1:7379";

class NoTransport final : public Transport {
 public:
  bool send(PeerMessage) override { return true; }
  void call(NodeId, ClientRequest, Instant, Done) override {}
  void serve(PeerHandler*) override {}
};

// Released nodes say so, and the refused one acts on it: these words stay.
std::string lost(NodeId node) {
  return "node " + std::to_string(node.value) +
         " has another data folder than before: what it had acknowledged is gone, and it must not "
         "vote again.";
}

struct Guarded {
  explicit Guarded(bool founds = false, Objections before = {})
      : guard(
            host, {{kSelf, kRpc, kResp, kVersion}, founds}, std::move(before), fence,
            [this] { ++changes; }, [this](NodeId node) { asked = node; }) {}

  // Node 3 comes, and remembers this node as it announced itself at `version`.
  void greet(std::uint64_t version, const std::string& why = "", const char* resp = kResp) {
    AddressBook book;
    book.learn({kSelf, kRpc, resp, version});
    guard.greeted(make_hello({kOther, std::string(16, 'c'), "", "test"}, kSelf, book), why);
  }

  Loop loop;
  RealClock clock;
  RealHost host{loop, clock};
  NoTransport transport;
  Fence fence{transport};
  int changes = 0;
  NodeId asked;
  FolderGuard guard;
};

TEST(FolderGuard, ClosesTheFenceWhereAnotherFolderIsRemembered) {
  Guarded node;
  node.guard.refused(kOther, "Connection refused");
  EXPECT_FALSE(node.fence.closed());
  node.guard.refused(kOther, lost(kSelf));
  EXPECT_THAT(node.fence.why(), HasSubstr("node 3 remembers node 1 with another data folder"));
  EXPECT_EQ(node.changes, 1);
  node.guard.accepted(NodeId{2});
  EXPECT_TRUE(node.fence.closed());
  node.guard.accepted(kOther);
  EXPECT_FALSE(node.fence.closed());
}

TEST(FolderGuard, HasNoEarForWhoLostAFolderItself) {
  Guarded node;
  node.guard.refused(kOther, lost(kSelf));
  node.guard.refused(kOther, lost(kOther));
  EXPECT_FALSE(node.fence.closed());
  node.guard.refused(kOther, lost(kSelf));
  EXPECT_FALSE(node.fence.closed());
  node.greet(0);  // it has its own folder again
  node.guard.refused(kOther, lost(kSelf));
  EXPECT_TRUE(node.fence.closed());
}

TEST(FolderGuard, AFounderThatIsRememberedFoundsNothing) {
  Guarded founder(true);
  founder.greet(0);
  founder.greet(kVersion);
  founder.greet(7, "the cluster secret is wrong: every node needs the same cluster-secret");
  // Of another cluster, whose node 1 is elsewhere.
  const std::string stranger =
      "it belongs to cluster 01, node 1 to cluster 02: check the addresses";
  founder.greet(7, stranger, "10.0.0.9:7379");
  EXPECT_FALSE(founder.fence.closed());
  founder.greet(7, stranger);
  EXPECT_THAT(founder.fence.why(), HasSubstr("the cluster exists, and is not founded again"));
}

TEST(FolderGuard, AMemberMayBeRemembered) {
  Guarded member;
  member.greet(7);
  EXPECT_FALSE(member.fence.closed());
}

TEST(FolderGuard, AFounderAsksWhoBelongsToAnotherCluster) {
  const std::string why = "it belongs to cluster 01, node 3 to cluster 02: check the addresses";
  {  // a thread has one event loop at a time
    Guarded member;
    member.guard.refused(kOther, why);
    EXPECT_EQ(member.asked, NodeId{});
  }
  Guarded founder(true);
  founder.guard.refused(kOther, why);
  EXPECT_EQ(founder.asked, kOther);
}

TEST(Objections, OutliveARestart) {
  MemoryDisk disk;
  Objections objections;
  EXPECT_TRUE(objections.raise(kOther, "two\nlines"));
  EXPECT_FALSE(objections.raise(kOther, "again"));
  EXPECT_TRUE(objections.raise(NodeId{12}, "more"));
  on_loop([&](Loop&) {
    EXPECT_TRUE(load_objections(disk).value().empty());
    EXPECT_TRUE(save_objections(disk, Objections()));
    EXPECT_TRUE(save_objections(disk, objections));
    EXPECT_EQ(load_objections(disk).value().to_text(), "3 two lines\n12 more\n");
    EXPECT_TRUE(save_objections(disk, Objections()));
    EXPECT_TRUE(disk.list().value().empty());
  });
  EXPECT_TRUE(Guarded(false, objections).fence.closed());
}

// What a fence lets through.
class Listener final : public PeerHandler {
 public:
  void on_message(PeerMessage) override { ++messages; }
  void on_request(ClientRequest&&, std::unique_ptr<Responder> responder) override {
    responder->reply({});
  }
  void on_sign_of_life(NodeId) override { ++signs_of_life; }
  int messages = 0;
  int signs_of_life = 0;
};

class Answer final : public Responder {
 public:
  explicit Answer(ClientReply& reply) : reply_(reply) {}
  void reply(ClientReply&& reply) override { reply_ = std::move(reply); }

 private:
  ClientReply& reply_;
};

TEST(Fence, KeepsEverythingOutWhileItIsClosed) {
  NoTransport transport;
  Fence fence(transport);
  Listener node;
  fence.serve(&node);
  ClientReply reply;
  fence.close("no");
  fence.on_message({});
  fence.on_sign_of_life(kOther);
  EXPECT_FALSE(fence.send({}));
  fence.on_request({}, std::make_unique<Answer>(reply));
  EXPECT_EQ(node.messages, 0);
  EXPECT_EQ(node.signs_of_life, 0);
  EXPECT_EQ(reply.status, ClientReply::Status::kRefused);
  EXPECT_EQ(reply.why, "no");
  fence.close("");
  fence.on_message({});
  fence.on_sign_of_life(kOther);
  EXPECT_TRUE(fence.send({}));
  fence.on_request({}, std::make_unique<Answer>(reply));
  EXPECT_EQ(node.messages, 1);
  EXPECT_EQ(node.signs_of_life, 1);
  EXPECT_EQ(reply.status, ClientReply::Status::kUnknown);
}

}  // namespace folder_guard_test
}  // namespace
}  // namespace synchrodb::net
