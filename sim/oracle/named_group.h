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

// Only that prefix counts: "group 2 activated …" may be another group's fault.
inline NamedGroup group_named_first(std::string_view detail) {
  constexpr std::string_view kWord = "group ";
  if (!detail.starts_with(kWord)) return {{}, detail};
  GroupId group;
  const char* const end = detail.data() + detail.size();
  const std::string_view rest(std::from_chars(detail.data() + kWord.size(), end, group.value).ptr,
                              end);
  return rest.starts_with(": ") ? NamedGroup{group, rest.substr(2)} : NamedGroup{{}, detail};
}

}  // namespace synchrodb::sim
