// The library `cjson`: its functions but for encode() and decode(), and their options.
#include <climits>
#include <string>

#include "engine/scripting/libraries/json_options.h"
#include "engine/scripting/libraries/libraries.h"

namespace synchrodb::scripts {
namespace {

JsonOptions& options_for(lua_State* lua, int most_arguments) {
  luaL_argcheck(lua, lua_gettop(lua) <= most_arguments, most_arguments + 1,
                "found too many arguments");
  lua_settop(lua, most_arguments);
  return json_options(lua);
}

// Sets an option if the argument is there; pushes what it is then.
void integer_option(lua_State* lua, int at, int& option, int least, int most = INT_MAX) {
  if (!lua_isnil(lua, at)) {
    const auto value = luaL_checkinteger(lua, at);
    if (value < least || value > most) {
      const std::string text =
          "expected integer between " + std::to_string(least) + " and " + std::to_string(most);
      luaL_argerror(lua, 1, text.c_str());
    }
    option = static_cast<int>(value);
  }
  lua_pushinteger(lua, option);
}

constexpr const char* kSwitch[] = {"off", "on", nullptr};
constexpr const char* kSwitchOrNull[] = {"off", "on", "null", nullptr};

void named_option(lua_State* lua, int at, int& option, const char* const names[]) {
  if (lua_isboolean(lua, at)) {
    option = lua_toboolean(lua, at);
  } else if (!lua_isnil(lua, at)) {
    option = luaL_checkoption(lua, at, nullptr, names);
  }
  if (option <= 1) {
    lua_pushboolean(lua, option);
  } else {
    lua_pushstring(lua, names[option]);
  }
}

int sparse_array(lua_State* lua) {
  JsonOptions& options = options_for(lua, 3);
  named_option(lua, 1, options.sparse_convert, kSwitch);
  integer_option(lua, 2, options.sparse_ratio, 0);
  integer_option(lua, 3, options.sparse_safe, 0);
  return 3;
}

int encode_depth(lua_State* lua) {
  integer_option(lua, 1, options_for(lua, 1).encode_depth, 1);
  return 1;
}

int decode_depth(lua_State* lua) {
  integer_option(lua, 1, options_for(lua, 1).decode_depth, 1);
  return 1;
}

int number_precision(lua_State* lua) {
  integer_option(lua, 1, options_for(lua, 1).precision, 1, 14);
  return 1;
}

int keep_buffer(lua_State* lua) {
  named_option(lua, 1, options_for(lua, 1).keep_buffer, kSwitch);
  return 1;
}

int encode_invalid(lua_State* lua) {
  named_option(lua, 1, options_for(lua, 1).encode_invalid, kSwitchOrNull);
  return 1;
}

int decode_invalid(lua_State* lua) {
  named_option(lua, 1, options_for(lua, 1).decode_invalid, kSwitch);
  return 1;
}

int new_module(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {
      {"encode", &encode_json},
      {"decode", &decode_json},
      {"encode_sparse_array", &sparse_array},
      {"encode_max_depth", &encode_depth},
      {"decode_max_depth", &decode_depth},
      {"encode_number_precision", &number_precision},
      {"encode_keep_buffer", &keep_buffer},
      {"encode_invalid_numbers", &encode_invalid},
      {"decode_invalid_numbers", &decode_invalid},
      {"new", &new_module},
  };
  lua_newtable(lua);
  *static_cast<JsonOptions*>(lua_newuserdata(lua, sizeof(JsonOptions))) = JsonOptions();
  for (const luaL_Reg& function : kFunctions) {
    lua_pushvalue(lua, -1);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -3, function.name);
  }
  lua_pop(lua, 1);
  lua_pushlightuserdata(lua, nullptr);
  lua_setfield(lua, -2, "null");
  lua_pushliteral(lua, "cjson");
  lua_setfield(lua, -2, "_NAME");
  lua_pushliteral(lua, "2.1.0");
  lua_setfield(lua, -2, "_VERSION");
  return 1;
}

}  // namespace

void open_json(lua_State* lua) {
  new_module(lua);
  lua_setglobal(lua, "cjson");
}

}  // namespace synchrodb::scripts
