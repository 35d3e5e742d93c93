// What a script may choose about JSON (cjson.encode_sparse_array() and the like). One for each
// module: cjson.new() makes another.
#pragma once

#include <lua.hpp>

namespace synchrodb::scripts {

struct JsonOptions {
  int sparse_convert = 0;  // lists with many holes become objects; else they are an error
  int sparse_ratio = 2;    // many: so many times the elements; 0: any number is fine
  int sparse_safe = 10;    // up to this length holes do not matter
  int encode_depth = 1000;
  int decode_depth = 1000;
  int encode_invalid = 0;  // NaN and infinity; 2: as null
  int decode_invalid = 1;  // and hexadecimal numbers, leading zeros
  int precision = 14;
  int keep_buffer = 1;  // accepted, and without effect
};

// Whatever the options say: Lua's stack and ours have an end.
inline constexpr int kMaxJsonNested = 2000;

// Of a function of the module, which has them as its first upvalue.
inline JsonOptions& json_options(lua_State* lua) {
  return *static_cast<JsonOptions*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

// cjson.encode() and cjson.decode().
int encode_json(lua_State* lua);
int decode_json(lua_State* lua);

}  // namespace synchrodb::scripts
