// What a line of ACL LIST means. Servers spell the same rights differently, and their versions put
// some commands into different categories.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace synchrodb::cli::transfer {

// A server's commands by category, as ACL CAT lists them: "@read" has "get", "@admin" "config|get".
using Categories = std::map<std::string, std::set<std::string>>;

struct UserRights {
  bool enabled = false;
  bool nopass = false;
  std::set<std::string> password_hashes;  // each with its '#'
  // The rules about commands, keys and channels. The root selector comes first.
  std::vector<std::vector<std::string>> selectors{1};
};

using Users = std::map<std::string, UserRights>;

// Throws if a line is malformed.
Users parse_users(const std::vector<std::string>& lines);

// The arguments of ACL SETUSER that set whether and how the user logs in.
std::vector<std::string> login_rules(const UserRights& user);

// Relates the rights at two servers, over the commands that both have. A command that only the
// second has is denied if it does the work of one that is denied at the first.
class RightsTranslator {
 public:
  RightsTranslator(Categories from, Categories to);

  // The arguments of ACL SETUSER that give the same rights, whatever the user had before.
  std::vector<std::string> rules_for(const UserRights& user) const;
  // In what the copy of a user differs from the original; empty if in nothing.
  std::string difference(const UserRights& original, const UserRights& copy) const;

 private:
  using Rules = std::vector<std::string>;

  std::set<std::string> calls_to_judge(const Rules& one, const Rules& other) const;
  std::set<std::string> substitutes_to_deny(const Rules& original, const Rules& copy) const;

  Categories from_;
  Categories to_;
  std::set<std::string> shared_;  // by their names in `to_`
  std::set<std::string> added_;   // only `to_` has them
};

}  // namespace synchrodb::cli::transfer
