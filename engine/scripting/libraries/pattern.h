// Lua's patterns, with every attempt counted: a short pattern can try for hours.
#pragma once

#include <array>
#include <cstddef>
#include <lua.hpp>
#include <string_view>

#include "engine/scripting/runtime/run.h"

namespace synchrodb::scripts {

class PatternMatcher {
 public:
  static constexpr std::size_t kNone = std::string_view::npos;

  // Both texts outlive the matcher. As in Lua 5.1, a pattern ends at its first zero byte.
  PatternMatcher(lua_State* lua, std::string_view subject, std::string_view pattern);

  // Where the match ends that begins at `from`; kNone if there is none.
  std::size_t match(std::size_t from);

  // After a match from `from` to `to`: pushes the capture with this number, counted from 0. If the
  // pattern has none, the first is the whole match.
  void push_capture(std::size_t number, std::size_t from, std::size_t to);
  // Pushes all; returns how many. `or_all`: the whole match, if the pattern has none.
  int push_captures(std::size_t from, std::size_t to, bool or_all);

 private:
  static constexpr int kMaxNested = 1000;
  static constexpr std::size_t kOpen = kNone;
  static constexpr std::size_t kPosition = kNone - 1;

  struct Capture {
    std::size_t begin;
    std::size_t size;
  };

  std::size_t attempt(std::size_t s, std::size_t p);
  std::size_t match_here(std::size_t s, std::size_t p);
  std::size_t after_class(std::size_t p);
  bool single(std::size_t s, std::size_t p, std::size_t end);
  bool in_set(unsigned char c, std::size_t p, std::size_t last) const;
  std::size_t repeat_most(std::size_t s, std::size_t p, std::size_t end, std::size_t at_least);
  std::size_t repeat_least(std::size_t s, std::size_t p, std::size_t end);
  std::size_t balanced(std::size_t s, std::size_t p);
  std::size_t frontier(std::size_t s, std::size_t p);
  std::size_t open_capture(std::size_t s, std::size_t p, std::size_t size);
  std::size_t close_capture(std::size_t s, std::size_t p);
  std::size_t repeat_capture(std::size_t s, std::size_t p);

  lua_State* lua_;
  ScriptRun& run_;
  std::string_view subject_;
  std::string_view pattern_;
  int nested_ = 0;
  std::size_t captures_ = 0;
  std::array<Capture, LUA_MAXCAPTURES> capture_;
};

}  // namespace synchrodb::scripts
