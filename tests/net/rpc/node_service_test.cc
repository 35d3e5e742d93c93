// Who is let in at a node's RPC port.
#include "net/rpc/node_service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/acl/secrets.h"
#include "net/clock/real_clock.h"
#include "net/loop/refusal.h"
#include "net/random/seeded_stream.h"

namespace synchrodb::net {
namespace {
namespace node_service_test {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

capnp::Data::Reader as_data(const std::string& text) {
  return {reinterpret_cast<const kj::byte*>(text.data()), text.size()};
}

// A node that somebody calls; what a call is refused with is its result, empty: nothing.
class Door {
 public:
  explicit Door(Loop& loop) : loop_(loop) {}

  wire::Node::Client open(bool vouched_for) {
    return kj::heap<NodeService>(gate_, transport_, Visitor{vouched_for, [this](Caller caller) {
                                                              admitted.push_back(caller);
                                                            }});
  }
  void set_user(const std::string& name, const std::string& rules) {
    acl::UserTable table = users_.table();
    table.set(name, "secret " + rules);
    users_.replace(table);
  }
  std::string client(bool vouched_for, const std::string& password = "") {
    auto request = open(vouched_for).databaseRequest();
    request.setPassword(as_data(password));
    return refusal_of(request.send().ignoreResult());
  }
  std::string an_operator(bool vouched_for, const std::string& password = "",
                          const std::string& user = "") {
    auto request = open(vouched_for).administrationRequest();
    request.setUser(as_data(user));
    request.setPassword(as_data(password));
    return refusal_of(request.send().ignoreResult());
  }
  std::string peer(bool vouched_for) {
    const ClusterIdentity caller{NodeId{2}, identity.cluster, identity.secret, "test"};
    auto request = open(vouched_for).peerRequest();
    write_hello(request.initHello(), make_hello(caller, NodeId{1}, book_));
    return refusal_of(request.send().ignoreResult());
  }

  ClusterIdentity identity{NodeId{1}, std::string(16, 'c'), "", "test"};
  ServerOptions options;
  SecuritySettings& security = options.security;
  std::function<bool()> still_allowed;  // of the last operator
  std::vector<Caller> admitted;

 private:
  std::string refusal_of(kj::Promise<void> call) {
    try {
      loop_.await(kj::mv(call));
      return "";
    } catch (const kj::Exception& exception) {
      return words_of(exception);
    }
  }

  Loop& loop_;
  acl::KnownUsers users_;
  AddressBook book_;
  SeededStream dice_;
  PeerDialer dialer_{loop_, nullptr, ""};
  RealClock clock_;
  RpcTransport transport_{loop_, clock_, dialer_, identity, book_, dice_, TransportOptions{}};
  NodeGate gate_{identity,
                 options,
                 users_,
                 [this](const std::string& user, const std::string& password) {
                   return kj::Promise<std::optional<acl::Login>>(
                       users_.log_in(user, password, security.requirepass));
                 },
                 [](const acl::Login&) { return wire::Database::Client(nullptr); },
                 [this](std::function<bool()> allowed) {
                   still_allowed = std::move(allowed);
                   return wire::Administration::Client(nullptr);
                 }};
};

template <class Body>
void with_door(Body body) {
  Loop loop;
  std::unique_ptr<Door> door;
  loop.run([&] {
    door = std::make_unique<Door>(loop);
    body(*door);
    loop.stop();
  });
}

TEST(NodeService, ProtectedModeKeepsClientsOfOtherMachinesOutUntilThereIsAPassword) {
  with_door([](Door& door) {
    EXPECT_THAT(door.client(false),
                AllOf(StartsWith("SynchroDB is running in protected mode"),
                      HasSubstr("no requirepass is set"), HasSubstr("set a password (requirepass)"),
                      HasSubstr("protected-mode no")));
    EXPECT_THAT(door.client(false, "guess"), HasSubstr("protected mode"));
    EXPECT_THAT(door.admitted, IsEmpty());
    EXPECT_EQ(door.client(true), "");
    door.security.requirepass = "p";
    EXPECT_THAT(door.client(false), HasSubstr("the password is wrong"));
    EXPECT_THAT(door.client(true), HasSubstr("the password is wrong"));
    EXPECT_EQ(door.client(false, "p"), "");
    door.security.requirepass = "";
    door.security.protected_mode = false;
    EXPECT_EQ(door.client(false), "");
    EXPECT_THAT(door.admitted, ElementsAre(Caller::kClient, Caller::kClient, Caller::kClient));
  });
}

TEST(NodeService, ProtectedModeKeepsOperatorsOfOtherMachinesOutUntilThereIsASecret) {
  with_door([](Door& door) {
    EXPECT_THAT(door.an_operator(false), AllOf(StartsWith("SynchroDB is running in protected mode"),
                                               HasSubstr("no cluster-secret is set"),
                                               HasSubstr("set a password (cluster-secret)"),
                                               HasSubstr("protected-mode no")));
    EXPECT_THAT(door.admitted, IsEmpty());
    EXPECT_EQ(door.an_operator(true), "");
    door.security.protected_mode = false;
    EXPECT_EQ(door.an_operator(false), "");
    door.security.protected_mode = true;
    door.identity.secret = "s";
    EXPECT_THAT(door.an_operator(false), HasSubstr("a password is needed"));
    EXPECT_EQ(door.an_operator(false, "s"), "");
  });
}

TEST(NodeService, ProtectedModeKeepsNodesOfOtherMachinesOutUntilThereIsASecret) {
  with_door([](Door& door) {
    EXPECT_THAT(door.peer(false), HasSubstr("no cluster-secret is set"));
    EXPECT_THAT(door.admitted, IsEmpty());
    EXPECT_EQ(door.peer(true), "");
    door.identity.secret = "s";
    EXPECT_EQ(door.peer(false), "");
  });
}

TEST(NodeService, OnceClientsNeedAPasswordNobodyDoesWithoutACredential) {
  for (const std::string rules : {"off", "on nopass ~* &* +@all -keys", ""}) {
    with_door([&rules](Door& door) {
      door.security.protected_mode = false;
      EXPECT_EQ(door.an_operator(true), "");
      if (rules.empty()) {
        door.security.requirepass = "p";
      } else {
        door.set_user("default", rules);
      }
      EXPECT_FALSE(door.still_allowed()) << rules;
      EXPECT_THAT(door.an_operator(true), HasSubstr("a password is needed")) << rules;
      EXPECT_THAT(door.an_operator(true, "guess"), HasSubstr("the password is wrong")) << rules;
      EXPECT_THAT(door.peer(true), HasSubstr("cluster-secret")) << rules;
    });
  }
}

TEST(NodeService, AnAdministratorsOwnPasswordServesWhileThatUserMayDoEverything) {
  with_door([](Door& door) {
    door.identity.secret = "s";
    EXPECT_THAT(door.an_operator(true, "any, since default is nopass"), HasSubstr("is wrong"));
    door.security.requirepass = "p";
    EXPECT_EQ(door.an_operator(false, "p"), "");
    const std::string password = "on #" + hash_password("word");
    door.set_user("reader", password + " ~* &* +@read");
    door.set_user("root", password + " ~* &* +@all");
    EXPECT_THAT(door.an_operator(true, "word", "reader"), HasSubstr("may do everything"));
    EXPECT_EQ(door.an_operator(false, "word", "root"), "");
    EXPECT_TRUE(door.still_allowed());
    door.set_user("root", password + " ~own:* &* +@all");
    EXPECT_FALSE(door.still_allowed());
  });
}

TEST(NodeService, WithoutOperatorAuthOperatorsNeedAPasswordOnlyWhenClientsDo) {
  with_door([](Door& door) {
    door.identity.secret = "s";
    door.security.operator_auth = false;
    EXPECT_EQ(door.an_operator(true), "");
    EXPECT_THAT(door.an_operator(false), HasSubstr("a password is needed"));
    door.security.requirepass = "p";
    EXPECT_THAT(door.an_operator(true), HasSubstr("a password is needed"));
  });
}

}  // namespace node_service_test
}  // namespace
}  // namespace synchrodb::net
