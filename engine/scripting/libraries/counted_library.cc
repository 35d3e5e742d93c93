// Functions of Lua whose time grows with what they are given: as they are, but counted in steps.
#include <algorithm>
#include <cstdint>
#include <string_view>

#include "engine/scripting/libraries/libraries.h"
#include "engine/scripting/runtime/run.h"

namespace synchrodb::scripts {
namespace {

// Lua's function, which its counted twin keeps.
int original(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// Calls the script's function, which a closure of ours keeps, with that closure's arguments.
int call_wrapped(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, lua_gettop(lua) - 1, 1);
  return 1;
}

// Puts a closure of ours in the place of the second argument, if that is a function.
void wrap_second(lua_State* lua, lua_CFunction wrapper) {
  if (!lua_isfunction(lua, 2)) return;
  lua_pushvalue(lua, 2);
  lua_pushcclosure(lua, wrapper, 1);
  lua_replace(lua, 2);
}

void charge_characters(lua_State* lua, int argument) {
  if (lua_type(lua, argument) != LUA_TSTRING) return;
  ScriptRun::current()->work(lua, lua_objlen(lua, argument) / 4);
}

// What passes every character of its first argument.
int counted_text(lua_State* lua) {
  charge_characters(lua, 1);
  return original(lua);
}

// %q passes every character of its argument, where %s only copies.
int counted_format(lua_State* lua) {
  const bool may_quote = lua_type(lua, 1) == LUA_TSTRING &&
                         std::string_view(lua_tostring(lua, 1), lua_objlen(lua, 1)).contains('q');
  if (may_quote) {
    for (int argument = 2; argument <= lua_gettop(lua); ++argument) {
      charge_characters(lua, argument);
    }
  }
  return counted_text(lua);
}

// Without a base the digits are counted where they are read (libc_for_lua.cc).
int counted_number(lua_State* lua) {
  if (!lua_isnoneornil(lua, 2)) charge_characters(lua, 1);
  return original(lua);
}

// What returns thousands of values at once.
int counted_results(lua_State* lua) {
  const int results = original(lua);
  ScriptRun::current()->charge(static_cast<std::uint64_t>(results));
  return results;
}

int counted_visit(lua_State* lua) {
  ScriptRun::current()->work(lua, 4);
  return call_wrapped(lua);
}

// A table of thirty elements can have a length of a billion.
int counted_each_index(lua_State* lua) {
  wrap_second(lua, &counted_visit);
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

// The error that ends a script is raised from a hook, and Lua calls the handler with hooks off.
int handle_unless_ended(lua_State* lua) {
  return ScriptRun::current()->ended() == ScriptRun::End::kNone ? call_wrapped(lua) : 1;
}

int counted_xpcall(lua_State* lua) {
  wrap_second(lua, &handle_unless_ended);
  return counted_start(lua);
}

// Of insert and remove, cut to an int as they cut it.
int position(lua_State* lua) {
  return static_cast<int>(lua_tointeger(lua, 2));
}

// Both move what follows the position.
void charge_shift(lua_State* lua) {
  if (!lua_istable(lua, 1) || lua_isnumber(lua, 2) == 0) return;
  const std::int64_t moved = static_cast<std::int64_t>(lua_objlen(lua, 1)) - position(lua);
  if (moved > 0) ScriptRun::current()->work(lua, static_cast<std::uint64_t>(moved));
}

// insert(list, [position,] value)
int counted_insert(lua_State* lua) {
  if (lua_gettop(lua) == 3) charge_shift(lua);
  return original(lua);
}

int counted_remove(lua_State* lua) {
  if (position(lua) >= 1) charge_shift(lua);
  return original(lua);
}

int counted_less(lua_State* lua) {
  ScriptRun::current()->work(lua, 1);
  if (lua_isnil(lua, lua_upvalueindex(1))) {
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
  }
  return call_wrapped(lua);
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
  for (const char* name : {"upper", "lower", "reverse"}) count(lua, "string", name, &counted_text);
  count(lua, "string", "format", &counted_format);
  count(lua, "string", "byte", &counted_results);
  count(lua, "table", "concat", &counted_concat);
  for (const char* name : {"foreach", "maxn"}) count(lua, "table", name, &counted_table);
  count(lua, "table", "foreachi", &counted_each_index);
  count(lua, "table", "insert", &counted_insert);
  count(lua, "table", "remove", &counted_remove);
  count(lua, "table", "sort", &counted_sort);
  for (const char* name : {"create", "wrap"}) count(lua, "coroutine", name, &counted_start);
  count(lua, "_G", "xpcall", &counted_xpcall);
  count(lua, "_G", "tonumber", &counted_number);
  count(lua, "_G", "unpack", &counted_results);
}

}  // namespace synchrodb::scripts
