#include "engine/acl/known_users.h"

#include <algorithm>
#include <utility>

#include "engine/acl/secrets.h"

namespace synchrodb::acl {
namespace {

constexpr std::string_view kHashMark = "sha256:";
constexpr std::size_t kSha256Digits = 64;

}  // namespace

std::string hash_of_requirepass(std::string_view requirepass) {
  const bool is_hash =
      requirepass.size() == kHashMark.size() + kSha256Digits &&
      requirepass.starts_with(kHashMark) &&
      requirepass.find_first_not_of("0123456789abcdef", kHashMark.size()) == std::string_view::npos;
  return is_hash ? std::string(requirepass.substr(kHashMark.size())) : hash_password(requirepass);
}

std::string hashed_requirepass(std::string_view requirepass) {
  return requirepass.empty() ? "" : std::string(kHashMark) + hash_of_requirepass(requirepass);
}

const UserRef& initial_default_user() {
  static const UserRef kUser =
      std::make_shared<const User>(User::from_record(" on nopass ~* &* +@all"));
  return kUser;
}

void KnownUsers::replace(UserTable table) {
  Users users;
  for (const auto& [name, record] : table.records()) {
    if (name == kSettingsRecord) continue;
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

bool KnownUsers::is_administrator(const Login& login, std::string_view requirepass) const {
  const Login now{login.name, login.password_hash, find(login)};
  return now.user != nullptr && !now.is_restricted() && accepts(now, requirepass) &&
         !accepts({now.name, "", now.user}, requirepass);
}

bool KnownUsers::accepts(const Login& login, std::string_view requirepass) {
  const auto was_given = [&](const std::string& hash) {
    return equal_secrets(hash, login.password_hash);
  };
  const User& user = *login.user;
  if (!user.enabled) return false;
  if (!user.nopass) return std::ranges::any_of(user.password_hashes, was_given);
  return login.name != kDefaultUser || requirepass.empty() ||
         was_given(hash_of_requirepass(requirepass));
}

}  // namespace synchrodb::acl
