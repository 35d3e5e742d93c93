// Which of Lua's libraries a script can reach. The interpreter's memory is copied back before every
// run, which is the largest cost of a short script; so it holds only those.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "engine/requests/feature_level.h"

namespace synchrodb::scripts {

using LibrarySet = std::uint8_t;
enum OptionalLibrary : LibrarySet {
  kTable = 1,
  kMath = 2,
  kBit = 4,
  kJson = 8,
  kMsgpack = 16,
  kStruct = 32,
  kServer = 64  // Valkey's name for the table `redis`
};
inline constexpr LibrarySet kAllLibraries = 127;

constexpr LibrarySet libraries_at(std::uint32_t feature_level) {
  return feature_level >= kCurrentServersLevel ? kAllLibraries : kAllLibraries & ~kServer;
}

// A global is reached by its name, through _G, or by code from load() or loadstring().
constexpr LibrarySet libraries_named_in(std::string_view script) {
  constexpr std::pair<std::string_view, LibrarySet> kWords[] = {
      {"table", kTable},   {"math", kMath},        {"bit", kBit},
      {"cjson", kJson},    {"cmsgpack", kMsgpack}, {"struct", kStruct},
      {"server", kServer}, {"_G", kAllLibraries},  {"load", kAllLibraries}};
  LibrarySet named = 0;
  for (const auto& [word, libraries] : kWords) {
    if (script.find(word) != script.npos) named |= libraries;
  }
  return named;
}

}  // namespace synchrodb::scripts
