// How the detail of a violation names the group that it is about.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "consensus/types.h"

namespace synchrodb::sim {

// "group 2: ", to begin with; nothing where there is only one.
inline std::string about_group(GroupId group, std::uint64_t groups) {
  return groups > 1 ? "group " + std::to_string(group.value) + ": " : "";
}

struct NamedGroup {
  GroupId group;  // 0: none
  std::string_view rest;
};

// Of "group 2: n1 …" and of "group 2 had no leader".
inline NamedGroup group_named_first(std::string_view detail) {
  constexpr std::string_view kWord = "group ";
  if (!detail.starts_with(kWord)) return {{}, detail};
  GroupId group;
  const char* const end = detail.data() + detail.size();
  const std::string_view rest(std::from_chars(detail.data() + kWord.size(), end, group.value).ptr,
                              end);
  return {group, rest.starts_with(": ") ? rest.substr(2) : detail};
}

}  // namespace synchrodb::sim
