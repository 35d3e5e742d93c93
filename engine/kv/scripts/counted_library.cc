// Functions of Lua whose time grows with what they are given: as they are, but counted in steps.
#include <algorithm>
#include <cstdint>

#include "engine/kv/scripts/libraries.h"
#include "engine/kv/scripts/run.h"

namespace synchrodb::scripts {
namespace {

// Lua's function, which its counted twin keeps.
int original(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// What passes every character of its first argument.
int counted_text(lua_State* lua) {
  if (lua_isstring(lua, 1) != 0) ScriptRun::current()->work(lua, lua_objlen(lua, 1) / 4);
  return original(lua);
}

std::size_t memory_in_use(lua_State* lua) {
  return static_cast<std::size_t>(lua_gc(lua, LUA_GCCOUNT, 0)) * 1024;
}

// What passes every element of a table: how many those are is not to be known, but they are part of
// the memory in use.
int counted_table(lua_State* lua) {
  ScriptRun::current()->work(lua, memory_in_use(lua) / 16);
  return original(lua);
}

// concat(list, separator, first, last)
int counted_concat(lua_State* lua) {
  constexpr std::uint64_t kStepsPerElement = 16;  // a number is printed
  if (lua_istable(lua, 1)) {
    double elements = static_cast<double>(lua_objlen(lua, 1));
    if (lua_isnumber(lua, 4) != 0) {
      const double named = lua_tonumber(lua, 4) - lua_tonumber(lua, 3) + 1;
      elements = std::max(elements, std::min(named, static_cast<double>(memory_in_use(lua)) / 16));
    }
    ScriptRun::current()->work(lua, static_cast<std::uint64_t>(elements) * kStepsPerElement);
  }
  return original(lua);
}

// Each coroutine counts its instructions apart, and has none counted in its first round.
int counted_start(lua_State* lua) {
  ScriptRun::current()->work(lua, ScriptRun::kStepsAtOnce);
  return original(lua);
}

// insert and remove move what follows the position, if they are given one.
int counted_shift(lua_State* lua) {
  if (lua_istable(lua, 1) && lua_isnumber(lua, 2) != 0) {
    const double moved = static_cast<double>(lua_objlen(lua, 1)) - lua_tonumber(lua, 2);
    if (moved > 0) ScriptRun::current()->work(lua, static_cast<std::uint64_t>(moved));
  }
  return original(lua);
}

int counted_less(lua_State* lua) {
  ScriptRun::current()->work(lua, 1);
  if (lua_isnil(lua, lua_upvalueindex(1))) {
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
  }
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, 2, 1);
  return 1;
}

// Lua's own sort, which asks a function of ours for the order.
int counted_sort(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (!lua_isnoneornil(lua, 2)) luaL_checktype(lua, 2, LUA_TFUNCTION);
  lua_settop(lua, 2);
  lua_pushcclosure(lua, &counted_less, 1);
  return original(lua);
}

void count(lua_State* lua, const char* library, const char* name, lua_CFunction counted) {
  lua_getglobal(lua, library);
  if (lua_isnil(lua, -1)) return lua_pop(lua, 1);  // optional_libraries.h
  lua_getfield(lua, -1, name);
  lua_pushcclosure(lua, counted, 1);
  lua_setfield(lua, -2, name);
  lua_pop(lua, 1);
}

}  // namespace

void open_counted(lua_State* lua) {
  for (const char* name : {"upper", "lower", "reverse", "format"}) {
    count(lua, "string", name, &counted_text);
  }
  count(lua, "table", "concat", &counted_concat);
  for (const char* name : {"foreach", "foreachi", "maxn"}) {
    count(lua, "table", name, &counted_table);
  }
  for (const char* name : {"insert", "remove"}) count(lua, "table", name, &counted_shift);
  count(lua, "table", "sort", &counted_sort);
  for (const char* name : {"create", "wrap"}) count(lua, "coroutine", name, &counted_start);
  count(lua, "_G", "xpcall", &counted_start);
}

}  // namespace synchrodb::scripts
