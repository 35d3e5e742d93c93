// string.find, match, gmatch, gsub and rep.
#include <algorithm>
#include <cstring>
#include <string>

#include "engine/scripting/libraries/libraries.h"
#include "engine/scripting/libraries/pattern.h"
#include "engine/scripting/runtime/output.h"
#include "engine/scripting/runtime/run.h"

namespace synchrodb::scripts {
namespace {

constexpr std::size_t kNone = PatternMatcher::kNone;

// In linear time, whatever the texts are.
std::size_t find_plain(lua_State* lua, std::string_view text, std::string_view wanted,
                       std::size_t from) {
  ScriptRun::current()->work(lua, (text.size() - from + wanted.size()) / 8);
  const void* found = memmem(text.data() + from, text.size() - from, wanted.data(), wanted.size());
  if (found == nullptr) return kNone;
  return static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

// Counted from 1, or from the end if negative.
std::size_t start_of(lua_State* lua, std::size_t size) {
  const auto start = static_cast<std::ptrdiff_t>(luaL_optinteger(lua, 3, 1));
  const auto length = static_cast<std::ptrdiff_t>(size);
  const std::ptrdiff_t from = start < 0 ? start + length : start - 1;
  return static_cast<std::size_t>(std::clamp<std::ptrdiff_t>(from, 0, length));
}

int find_or_match(lua_State* lua, bool find) {
  const std::string_view text = text_argument(lua, 1);
  std::string_view pattern = text_argument(lua, 2);
  std::size_t from = start_of(lua, text.size());
  const bool plain =
      lua_toboolean(lua, 4) != 0 || std::strpbrk(pattern.data(), "^$*+?.([%-") == nullptr;
  if (find && plain) {
    const std::size_t found = find_plain(lua, text, pattern, from);
    if (found == kNone) {
      lua_pushnil(lua);
      return 1;
    }
    lua_pushinteger(lua, static_cast<lua_Integer>(found + 1));
    lua_pushinteger(lua, static_cast<lua_Integer>(found + pattern.size()));
    return 2;
  }
  const bool anchored = pattern.starts_with('^');
  if (anchored) pattern.remove_prefix(1);
  PatternMatcher matcher(lua, text, pattern);
  do {
    const std::size_t end = matcher.match(from);
    if (end == kNone) continue;
    if (!find) return matcher.push_captures(from, end, true);
    lua_pushinteger(lua, static_cast<lua_Integer>(from + 1));
    lua_pushinteger(lua, static_cast<lua_Integer>(end));
    return 2 + matcher.push_captures(from, end, false);
  } while (from++ < text.size() && !anchored);
  lua_pushnil(lua);
  return 1;
}

int find(lua_State* lua) {
  return find_or_match(lua, true);
}

int match(lua_State* lua) {
  return find_or_match(lua, false);
}

// The next match, from where the third value is.
int next_match(lua_State* lua) {
  std::size_t size = 0;
  const char* text = lua_tolstring(lua, lua_upvalueindex(1), &size);
  std::size_t pattern_size = 0;
  const char* pattern = lua_tolstring(lua, lua_upvalueindex(2), &pattern_size);
  PatternMatcher matcher(lua, {text, size}, {pattern, pattern_size});
  auto from = static_cast<std::size_t>(lua_tointeger(lua, lua_upvalueindex(3)));
  for (; from <= size; ++from) {
    const std::size_t end = matcher.match(from);
    if (end == kNone) continue;
    lua_pushinteger(lua, static_cast<lua_Integer>(end == from ? end + 1 : end));
    lua_replace(lua, lua_upvalueindex(3));
    return matcher.push_captures(from, end, true);
  }
  return 0;
}

int gmatch(lua_State* lua) {
  text_argument(lua, 1);
  text_argument(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, &next_match, 3);
  return 1;
}

// The replacement text, with %0 to %9 filled in.
void add_filled(lua_State* lua, PatternMatcher& matcher, std::size_t from, std::size_t to,
                Output& out) {
  std::size_t size = 0;
  const char* text = lua_tolstring(lua, 3, &size);
  const std::string_view replacement(text, size);
  for (std::size_t i = 0; i < size; ++i) {
    if (replacement[i] != '%') {
      const std::size_t next = std::min(replacement.find('%', i), size);
      out.add(replacement.substr(i, next - i));
      i = next - 1;
      continue;
    }
    const char named = ++i < size ? replacement[i] : '\0';
    if (named < '0' || named > '9') {
      out.add({&named, 1});
      continue;
    }
    if (named == '0') {
      lua_pushvalue(lua, 1);
      out.add(std::string_view(lua_tostring(lua, -1) + from, to - from));
    } else {
      matcher.push_capture(static_cast<std::size_t>(named - '1'), from, to);
      std::size_t captured = 0;
      const char* capture = lua_tolstring(lua, -1, &captured);
      out.add({capture, captured});
    }
    lua_pop(lua, 1);
  }
}

void add_replacement(lua_State* lua, PatternMatcher& matcher, std::string_view text,
                     std::size_t from, std::size_t to, Output& out) {
  const int type = lua_type(lua, 3);
  if (type == LUA_TSTRING || type == LUA_TNUMBER) return add_filled(lua, matcher, from, to, out);
  if (type == LUA_TFUNCTION) {
    lua_pushvalue(lua, 3);
    const int captures = matcher.push_captures(from, to, true);
    lua_call(lua, captures, 1);
  } else {
    matcher.push_capture(0, from, to);
    lua_gettable(lua, 3);
  }
  if (lua_toboolean(lua, -1) == 0) {
    out.add(text.substr(from, to - from));
  } else if (lua_isstring(lua, -1) == 0) {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  } else {
    std::size_t size = 0;
    const char* replacement = lua_tolstring(lua, -1, &size);
    out.add({replacement, size});
  }
  lua_pop(lua, 1);
}

int gsub(lua_State* lua) {
  const std::string_view text = text_argument(lua, 1);
  std::string_view pattern = text_argument(lua, 2);
  const int type = lua_type(lua, 3);
  luaL_argcheck(
      lua,
      type == LUA_TNUMBER || type == LUA_TSTRING || type == LUA_TFUNCTION || type == LUA_TTABLE, 3,
      "string/function/table expected");
  const int most = luaL_optint(lua, 4, static_cast<int>(text.size() + 1));
  const bool anchored = pattern.starts_with('^');
  if (anchored) pattern.remove_prefix(1);
  PatternMatcher matcher(lua, text, pattern);
  Output out(lua);
  int count = 0;
  std::size_t at = 0;
  while (count < most) {
    const std::size_t end = matcher.match(at);
    if (end != kNone) {
      ++count;
      add_replacement(lua, matcher, text, at, end, out);
    }
    if (end != kNone && end > at) {
      at = end;
    } else if (at < text.size()) {
      out.add(text.substr(at++, 1));
    } else {
      break;
    }
    if (anchored) break;
  }
  out.add(text.substr(at));
  out.push();
  lua_pushinteger(lua, count);
  return 2;
}

int rep(lua_State* lua) {
  const std::string_view text = text_argument(lua, 1);
  const int count = luaL_checkint(lua, 2);
  Output out(lua);
  if (count > 0 && !text.empty()) out.add_repeated(text, static_cast<std::size_t>(count));
  out.push();
  return 1;
}

}  // namespace

void open_patterns(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {
      {"find", &find}, {"match", &match}, {"gmatch", &gmatch}, {"gfind", &gmatch},
      {"gsub", &gsub}, {"rep", &rep},     {nullptr, nullptr},
  };
  luaL_register(lua, "string", kFunctions);
  lua_pop(lua, 1);
}

}  // namespace synchrodb::scripts
