// The processor architecture, which all nodes of a cluster share.
//
// Replicas run Lua scripts themselves, and Debian's Lua computes a few corner cases differently on
// each architecture (docs/platforms.md). So a node refuses peers and data folders of another one.
#pragma once

#include <string_view>

namespace synchrodb {

// Of a peer or a data folder that names none.
inline constexpr std::string_view kDefaultArchitecture = "x86-64";

#ifdef __aarch64__
inline constexpr std::string_view kArchitecture = "arm64";
#else
inline constexpr std::string_view kArchitecture = kDefaultArchitecture;
#endif

}  // namespace synchrodb
