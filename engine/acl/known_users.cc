#include "engine/acl/known_users.h"

#include <algorithm>
#include <utility>

#include "engine/acl/secrets.h"

namespace synchrodb::acl {

const UserRef& initial_default_user() {
  static const UserRef kUser =
      std::make_shared<const User>(User::from_record(" on nopass ~* &* +@all"));
  return kUser;
}

void KnownUsers::replace(UserTable table) {
  Users users;
  for (const auto& [name, record] : table.records()) {
    const bool same = table_.find(name) == record;
    users[name] = same ? find(name) : std::make_shared<const User>(User::from_record(record));
  }
  users.emplace(kDefaultUser, initial_default_user());
  users_ = std::move(users);
  table_ = std::move(table);
}

UserRef KnownUsers::find(std::string_view name) const {
  const auto at = users_.find(name);
  return at != users_.end() ? at->second : nullptr;
}

UserRef KnownUsers::find(const Login& login) const {
  UserRef user = find(login.name);
  if (user == nullptr || login.name == kDefaultUser) return user;
  return user->secret == login.user->secret ? user : nullptr;
}

std::optional<Login> KnownUsers::log_in(std::string_view name, std::string_view password,
                                        std::string_view requirepass) const {
  Login login{std::string(name), hash_password(password), find(name)};
  if (login.user == nullptr || !accepts(login, requirepass)) return std::nullopt;
  return login;
}

bool KnownUsers::accepts(const Login& login, std::string_view requirepass) {
  const auto was_given = [&](const std::string& hash) {
    return equal_secrets(hash, login.password_hash);
  };
  const User& user = *login.user;
  if (!user.enabled) return false;
  if (!user.nopass) return std::ranges::any_of(user.password_hashes, was_given);
  return login.name != kDefaultUser || requirepass.empty() || was_given(hash_password(requirepass));
}

}  // namespace synchrodb::acl
