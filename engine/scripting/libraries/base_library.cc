// Lua's own libraries, without what leads outside, and without what no two nodes agree on.
#include <cmath>
#include <string>
#include <utility>

#include "engine/scripting/libraries/libraries.h"
#include "engine/scripting/runtime/run.h"

namespace synchrodb::scripts {
namespace {

void open_library(lua_State* lua, const char* name, lua_CFunction open) {
  lua_pushcfunction(lua, open);
  lua_pushstring(lua, name);
  lua_call(lua, 1, 0);
}

void remove(lua_State* lua, int table, const char* name) {
  lua_pushnil(lua);
  lua_setfield(lua, table, name);
}

// Of a chunk at the top of the stack: its function, or nil and a message. Compiled chunks are
// refused: Lua does not check them, and executes whatever they say.
int load_chunk(lua_State* lua, const char* name) {
  std::size_t size = 0;
  const char* text = lua_tolstring(lua, -1, &size);
  ScriptRun::current()->work(lua, 256 + 4 * size);
  if (size > 0 && text[0] == LUA_SIGNATURE[0]) {
    lua_pushnil(lua);
    lua_pushliteral(lua, "attempt to load a compiled chunk");
    return 2;
  }
  if (luaL_loadbuffer(lua, text, size, name) == 0) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int load_string(lua_State* lua) {
  const char* text = luaL_checkstring(lua, 1);
  const char* name = luaL_optstring(lua, 2, text);
  lua_pushvalue(lua, 1);
  return load_chunk(lua, name);
}

// load(function [, name]): the pieces that the function returns, put together.
int load_pieces(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  const char* name = luaL_optstring(lua, 2, "=(load)");
  std::string text;
  while (true) {
    lua_pushvalue(lua, 1);
    lua_call(lua, 0, 1);
    if (lua_isnil(lua, -1)) break;
    std::size_t size = 0;
    const char* piece = lua_tolstring(lua, -1, &size);
    if (piece == nullptr) return luaL_error(lua, "reader function must return a string");
    if (size == 0) break;
    text.append(piece, size);
    lua_pop(lua, 1);
  }
  lua_pushlstring(lua, text.data(), text.size());
  return load_chunk(lua, name);
}

// It unwinds the stack.
constexpr std::uint64_t kStepsPerError = 1000;

// As pcall, but the error of a command comes as its text.
int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  const int failed = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0);
  if (failed != 0) ScriptRun::current()->work(lua, kStepsPerError);
  if (failed != 0 && lua_istable(lua, -1)) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, -2);
    if (lua_isstring(lua, -1)) {
      lua_replace(lua, -2);
    } else {
      lua_pop(lua, 1);
    }
  }
  lua_pushboolean(lua, failed == 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

// Of the memory in use, by what passes all of it.
void charge_memory(lua_State* lua, std::size_t bytes_per_step) {
  const auto kilobytes = static_cast<std::size_t>(lua_gc(lua, LUA_GCCOUNT, 0));
  ScriptRun::current()->work(lua, kilobytes * 1024 / bytes_per_step);
}

// Whoever begins a table from the front passes all the places that are empty by now. How many is
// not to be known, but they are part of the memory in use.
void charge_start(lua_State* lua) {
  charge_memory(lua, 1024);
}

int next(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (lua_isnoneornil(lua, 2)) charge_start(lua);
  lua_settop(lua, 2);
  if (lua_next(lua, 1) != 0) return 2;
  lua_pushnil(lua);
  return 1;
}

int pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

// A whole collection passes all of the memory. How eagerly Lua collects is not up to scripts.
int collect_garbage(lua_State* lua) {
  static constexpr const char* kOptions[] = {"collect", "count",    "stop",       "restart",
                                             "step",    "setpause", "setstepmul", nullptr};
  const int option = luaL_checkoption(lua, 1, "collect", kOptions);
  if (option == 1) {
    lua_pushnumber(lua, lua_gc(lua, LUA_GCCOUNT, 0) + lua_gc(lua, LUA_GCCOUNTB, 0) / 1024.0);
    return 1;
  }
  if (option == 0 || option == 4) {
    charge_memory(lua, 32);
    lua_gc(lua, LUA_GCCOLLECT, 0);
  }
  if (option == 4) {
    lua_pushboolean(lua, 1);
  } else {
    lua_pushinteger(lua, option < 5 ? 0 : 200);
  }
  return 1;
}

int random_number(lua_State* lua) {
  constexpr std::uint32_t kMost = 0x7fffffff;
  const double drawn =
      static_cast<double>(ScriptRun::current()->random().next() % kMost) / double{kMost};
  if (lua_gettop(lua) == 0) {
    lua_pushnumber(lua, drawn);
    return 1;
  }
  if (lua_gettop(lua) > 2) return luaL_error(lua, "wrong number of arguments");
  const bool ranged = lua_gettop(lua) == 2;
  const int low = ranged ? luaL_checkint(lua, 1) : 1;
  const int high = luaL_checkint(lua, ranged ? 2 : 1);
  luaL_argcheck(lua, low <= high, ranged ? 2 : 1, "interval is empty");
  const double choices = static_cast<double>(high) - low + 1;
  lua_pushnumber(lua, std::floor(drawn * choices) + low);
  return 1;
}

int seed_random(lua_State* lua) {
  ScriptRun::current()->random().start(static_cast<std::uint32_t>(luaL_checkint(lua, 1)));
  return 0;
}

}  // namespace

void open_base(lua_State* lua) {
  open_library(lua, "", &luaopen_base);
  open_library(lua, LUA_STRLIBNAME, &luaopen_string);

  // newproxy() gives objects whose finalizers Lua runs without a hook, for ever if they like.
  for (const char* name : {"dofile", "loadfile", "print", "newproxy", "getfenv", "setfenv"}) {
    remove(lua, LUA_GLOBALSINDEX, name);
  }
  lua_register(lua, "load", &load_pieces);
  lua_register(lua, "loadstring", &load_string);
  lua_register(lua, "pcall", &protected_call);
  lua_register(lua, "collectgarbage", &collect_garbage);
  lua_register(lua, "next", &next);
  lua_getglobal(lua, "next");
  lua_pushcclosure(lua, &pairs, 1);
  lua_setglobal(lua, "pairs");

  lua_getglobal(lua, LUA_STRLIBNAME);
  remove(lua, -2, "dump");
  lua_pop(lua, 1);
}

void open_table(lua_State* lua) {
  open_library(lua, LUA_TABLIBNAME, &luaopen_table);
}

void open_math(lua_State* lua) {
  open_library(lua, LUA_MATHLIBNAME, &luaopen_math);
  lua_getglobal(lua, LUA_MATHLIBNAME);
  lua_pushcfunction(lua, &random_number);
  lua_setfield(lua, -2, "random");
  lua_pushcfunction(lua, &seed_random);
  lua_setfield(lua, -2, "randomseed");
  lua_pop(lua, 1);
}

}  // namespace synchrodb::scripts
