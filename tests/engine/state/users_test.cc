// ACL users as values, and in the replicated state. tests/clients/acl_test.py compares with Redis.
#include <gtest/gtest.h>

#include <string>

#include "consensus/hash.h"
#include "engine/acl/known_users.h"
#include "engine/acl/user_commands.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace users_test {

bool allows(std::string_view rules, const Argv& argv) {
  return !acl::Permissions::from_text(rules).check(*find_command(argv[0]), argv);
}

TEST(Users, AnyRulesThatAreAcceptedSurviveTheirText) {
  const Argv pieces{"(", "(~",   ")",     " ",      "~", "%R~", "%W~", "&",     "*",
                    "a", "+get", "-@all", "+@read", "|", ">",   "on",  "reset", "resetkeys"};
  std::uint64_t random = 0;
  for (int round = 0; round < 2000; ++round) {
    acl::User user;
    for (int i = 0; i < 30; ++i) {
      std::string rule;
      for (int n = i % 5; n >= 0; --n) rule += pieces[hash_mix(++random, 1) % pieces.size()];
      (void)user.apply(rule, {});
    }
    const acl::User read = acl::User::from_record(user.record());
    ASSERT_EQ(read.record(), user.record());
    ASSERT_EQ(read.permissions.selectors().front().text(),
              user.permissions.selectors().front().text());
  }
}

TEST(Users, NoWordThatLooksLikeAnOptionHidesAKey) {
  const std::string rules = "+@all ~own* ~asc ~streams ~1";
  EXPECT_TRUE(allows(rules, {"GEORADIUS", "own", "0", "0", "1", "km", "STORE", "own2"}));
  EXPECT_FALSE(
      allows(rules, {"GEORADIUS", "own", "0", "0", "1", "km", "STORE", "own2", "STORE", "x"}));
  EXPECT_FALSE(allows(
      rules, {"GEORADIUS", "own", "0", "0", "1", "km", "STORE", "own2", "STORE", "store", "asc"}));
  EXPECT_FALSE(
      allows(rules, {"XREADGROUP", "COUNT", "1", "GROUP", "streams", "own", "STREAMS", "x", ">"}));
  EXPECT_FALSE(allows(rules, {"SORT", "own", "GET", "x*"}));
  EXPECT_FALSE(allows(rules, {"XINFO", "STREAM", "x"}));
}

TEST(Users, ARangeMustLieWithinAReadablePrefix) {
  const auto may_scan = [](std::string_view keys, const char* from, const char* to) {
    return allows("+@read " + std::string(keys), {"SYNCHRODB.SCAN", "0", from, to, "10"});
  };
  EXPECT_TRUE(may_scan("%R~*", "", ""));
  EXPECT_TRUE(may_scan("~a*", "a", "b"));
  EXPECT_TRUE(may_scan("~a*", "ab", "ac"));
  EXPECT_FALSE(may_scan("~a*", "a", ""));
  EXPECT_FALSE(may_scan("~a*", "a", "ba"));
  EXPECT_FALSE(may_scan("~a*", "", "b"));
  EXPECT_FALSE(may_scan("%W~a* ~a*z ~a", "a", "b"));
}

TEST(Users, ArePartOfTheStateAndChangeOnlyFromTheExpectedRecord) {
  Machine machine;
  machine.upgrade();
  EXPECT_EQ(machine.run({acl::kSetUser, "ann", "", "1 on nopass"}), Reply::integer(1));
  EXPECT_EQ(machine.run({acl::kSetUser, "ann", "", "2 off"}), Reply::integer(0));
  EXPECT_TRUE(machine.run({acl::kSetUser, "bob", "", std::string(1 << 20, 'x')}).is_error());
  std::string bytes;
  machine.state().serialize(bytes);
  StateMachine restored;
  ASSERT_TRUE(restored.restore(bytes));
  EXPECT_EQ(restored.users().find("ann"), "1 on nopass");
  bytes[bytes.find("nopass")] = 'N';
  EXPECT_FALSE(restored.restore(bytes));
}

TEST(Users, ALoginDoesNotPassToANewUserOfItsName) {
  acl::UserTable table;
  acl::KnownUsers users;
  table.set("ann", "1 on nopass");
  users.replace(table);
  const acl::Login login = users.log_in("ann", "", "").value();
  table.set("ann", "1 on nopass +get");
  users.replace(table);
  EXPECT_EQ(users.find(login), users.find("ann"));
  table.set("ann", "2 on nopass +@all");
  users.replace(table);
  EXPECT_EQ(users.find(login), nullptr);
}

}  // namespace users_test
}  // namespace
}  // namespace synchrodb::testing
