// Globals and libraries refuse what Redis refuses, so that a mistake is told as Redis tells it.
// (What a script changes is gone after it anyway.)
#include <string_view>

#include "engine/scripting/libraries/libraries.h"

namespace synchrodb::scripts {
namespace {

int refuse_new(lua_State* lua) {
  return luaL_error(lua, "Attempt to modify a readonly table");
}

int refuse_unknown(lua_State* lua) {
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                    luaL_checkstring(lua, 2));
}

// setmetatable() and rawset(), which would get around it.
int refuse_protected(lua_State* lua) {
  if (lua_getmetatable(lua, 1) != 0) {
    lua_pushliteral(lua, "__newindex");
    lua_rawget(lua, -2);
    if (lua_tocfunction(lua, -1) == &refuse_new) {
      lua_pushliteral(lua, "Attempt to modify a readonly table");
      return lua_error(lua);
    }
    lua_pop(lua, 2);
  }
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

}  // namespace

void protect(lua_State* lua, bool knows_all) {
  lua_createtable(lua, 0, 2);
  lua_pushcfunction(lua, &refuse_new);
  lua_setfield(lua, -2, "__newindex");
  if (knows_all) {
    lua_pushcfunction(lua, &refuse_unknown);
    lua_setfield(lua, -2, "__index");
  }
  lua_setmetatable(lua, -2);
}

void protect_globals(lua_State* lua) {
  for (const char* name : {"setmetatable", "rawset"}) {
    lua_getglobal(lua, name);
    lua_pushcclosure(lua, &refuse_protected, 1);
    lua_setglobal(lua, name);
  }
  for (const char* name : {"string", "table", "math", "coroutine", "redis", "bit", "cjson",
                           "cmsgpack", "struct", "_G"}) {
    lua_getglobal(lua, name);
    if (!lua_isnil(lua, -1)) protect(lua, std::string_view(name) == "_G");
    lua_pop(lua, 1);
  }
}

}  // namespace synchrodb::scripts
