// A user of Redis' ACL: whether and how it may log in, and what it may do then.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "engine/acl/permissions.h"

namespace synchrodb::acl {

inline constexpr std::string_view kDefaultUser = "default";
// Of one user's rules as text, and of its name.
inline constexpr std::size_t kMaxRuleBytes = std::size_t{64} << 10;
inline constexpr std::size_t kMaxNameBytes = 256;

// A new one is disabled, and may do nothing.
struct User {
  // Of record(). One that cannot be read is disabled.
  static User from_record(std::string_view record);

  // One rule of ACL SETUSER. The error has Redis' words.
  Result<> apply(std::string_view rule, const CommandNames& known);

  // As ACL LIST shows them.
  std::string rules() const;
  // What the table of users keeps: the secret, and the rules.
  std::string record() const { return secret + " " + rules(); }

  // Random hex digits that no client is shown. They tell this user from an earlier one of its name.
  std::string secret;
  bool enabled = false;
  bool nopass = false;
  std::vector<std::string> password_hashes;
  Permissions permissions;
};

// Whether the rule adds or removes a password.
bool names_password(std::string_view rule);

}  // namespace synchrodb::acl
