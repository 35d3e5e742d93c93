// The users as the meta group's state has them: by name, a record that is opaque here. One more
// record holds the settings of the cluster, which must reach the nodes just as the users do.
//
//   table = version count { name record }*      varints and strings (engine/base/codec.h)
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace synchrodb::acl {

// No user can have this name.
inline constexpr std::string_view kSettingsRecord = "cluster settings";

class UserTable {
 public:
  using Records = std::map<std::string, std::string, std::less<>>;

  // Of all names and records: the table travels, and is saved, as a whole.
  static constexpr std::size_t kMaxBytes = std::size_t{1} << 20;

  // Hostile input is safe.
  static std::optional<UserTable> decode(std::string_view bytes);
  std::string encode() const;

  // Empty if there is no such user.
  std::string_view find(std::string_view name) const;
  // An empty record deletes the user.
  void set(std::string_view name, std::string_view record);

  const Records& records() const { return records_; }
  // The number of changes so far.
  std::uint64_t version() const { return version_; }
  std::uint64_t digest() const { return sum_ + version_; }
  std::size_t bytes() const { return bytes_; }

 private:
  Records records_;
  std::uint64_t version_ = 0;
  std::uint64_t sum_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace synchrodb::acl
