// The library `cmsgpack`: MessagePack, in the forms that Redis' library writes and reads.
#include <bit>
#include <climits>
#include <cmath>
#include <cstdint>
#include <string_view>

#include "engine/scripting/libraries/libraries.h"
#include "engine/scripting/runtime/output.h"

namespace synchrodb::scripts {
namespace {

// Tables within tables; what is deeper is written as nil.
constexpr int kMaxPacked = 16;
// Read from a text that may come from anywhere.
constexpr int kMaxUnpacked = 1000;

void add_big_endian(std::uint64_t value, int bytes, Output& out) {
  while (bytes-- > 0) out.add(static_cast<char>(value >> (8 * bytes) & 0xff));
}

void add_tagged(int tag, std::uint64_t value, int bytes, Output& out) {
  out.add(static_cast<char>(tag));
  add_big_endian(value, bytes, out);
}

void pack_text(std::string_view text, Output& out) {
  if (text.size() < 32) {
    out.add(static_cast<char>(0xa0 | text.size()));
  } else if (text.size() <= 0xff) {
    add_tagged(0xd9, text.size(), 1, out);
  } else if (text.size() <= 0xffff) {
    add_tagged(0xda, text.size(), 2, out);
  } else {
    add_tagged(0xdb, text.size(), 4, out);
  }
  out.add(text);
}

// In as few bytes as it takes.
void pack_integer(std::int64_t number, Output& out) {
  const auto bits = static_cast<std::uint64_t>(number);
  if (number >= -32 && number <= 127) return out.add(static_cast<char>(number));
  if (number >= 0) {
    if (number <= 0xff) return add_tagged(0xcc, bits, 1, out);
    if (number <= 0xffff) return add_tagged(0xcd, bits, 2, out);
    if (number <= 0xffffffff) return add_tagged(0xce, bits, 4, out);
    return add_tagged(0xcf, bits, 8, out);
  }
  if (number >= INT8_MIN) return add_tagged(0xd0, bits, 1, out);
  if (number >= INT16_MIN) return add_tagged(0xd1, bits, 2, out);
  if (number >= INT32_MIN) return add_tagged(0xd2, bits, 4, out);
  add_tagged(0xd3, bits, 8, out);
}

void pack_number(double number, Output& out) {
  constexpr double kBound = 9223372036854775808.0;
  if (number >= -kBound && number < kBound && std::trunc(number) == number) {
    return pack_integer(static_cast<std::int64_t>(number), out);
  }
  const auto shorter = static_cast<float>(number);
  if (static_cast<double>(shorter) == number) {
    return add_tagged(0xca, std::bit_cast<std::uint32_t>(shorter), 4, out);
  }
  add_tagged(0xcb, std::bit_cast<std::uint64_t>(number), 8, out);
}

void pack_count(int few, int many, std::size_t count, Output& out) {
  if (count <= 15) {
    out.add(static_cast<char>(few | static_cast<int>(count)));
  } else if (count <= 0xffff) {
    add_tagged(many, count, 2, out);
  } else {
    add_tagged(many + 1, count, 4, out);
  }
}

// The number of pairs of the table at the top; `list`: whether their keys are 1 ... count.
std::size_t count_pairs(lua_State* lua, bool& list) {
  std::size_t count = 0;
  double longest = 0;
  list = true;
  lua_pushnil(lua);
  while (lua_next(lua, -2) != 0) {
    ScriptRun::current()->work(lua, 1);
    lua_pop(lua, 1);
    const double key = lua_type(lua, -1) == LUA_TNUMBER ? lua_tonumber(lua, -1) : 0;
    if (!(key > 0 && key <= INT_MAX && std::trunc(key) == key)) list = false;
    longest = std::fmax(longest, key);
    ++count;
  }
  if (longest != static_cast<double>(count)) list = false;
  return count;
}

void pack_value(lua_State* lua, int depth, Output& out);

// The table at the top.
void pack_table(lua_State* lua, int depth, Output& out) {
  luaL_checkstack(lua, 5, "too many nested tables");
  bool list = false;
  const std::size_t count = count_pairs(lua, list);
  if (list) {
    pack_count(0x90, 0xdc, count, out);
    for (std::size_t i = 1; i <= count; ++i) {
      lua_rawgeti(lua, -1, static_cast<int>(i));
      pack_value(lua, depth + 1, out);
    }
    return;
  }
  pack_count(0x80, 0xde, count, out);
  lua_pushnil(lua);
  while (lua_next(lua, -2) != 0) {
    lua_pushvalue(lua, -2);
    pack_value(lua, depth + 1, out);
    pack_value(lua, depth + 1, out);
  }
}

// The value at the top, which it takes off.
void pack_value(lua_State* lua, int depth, Output& out) {
  ScriptRun::current()->work(lua, 1);
  const int type = lua_type(lua, -1);
  if (type == LUA_TSTRING) {
    std::size_t size = 0;
    const char* text = lua_tolstring(lua, -1, &size);
    pack_text({text, size}, out);
  } else if (type == LUA_TBOOLEAN) {
    out.add(static_cast<char>(lua_toboolean(lua, -1) != 0 ? 0xc3 : 0xc2));
  } else if (type == LUA_TNUMBER) {
    pack_number(lua_tonumber(lua, -1), out);
  } else if (type == LUA_TTABLE && depth < kMaxPacked) {
    pack_table(lua, depth, out);
  } else {
    out.add(static_cast<char>(0xc0));
  }
  lua_pop(lua, 1);
}

int pack(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return luaL_argerror(lua, 0, "MessagePack pack needs input.");
  Output out(lua);
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    pack_value(lua, 0, out);
  }
  out.push();
  return 1;
}

// ---- reading -----------------------------------------------------------------------------------

class Unpacker {
 public:
  Unpacker(lua_State* lua, std::string_view bytes) : lua_(lua), left_(bytes) {}

  std::size_t left() const { return left_.size(); }
  void push_value(int depth);

 private:
  std::string_view take(std::size_t size) {
    if (size > left_.size()) luaL_error(lua_, "Missing bytes in input.");
    const std::string_view taken = left_.substr(0, size);
    left_.remove_prefix(size);
    return taken;
  }
  std::uint64_t take_number(int bytes) {
    std::uint64_t number = 0;
    for (const char byte : take(static_cast<std::size_t>(bytes))) {
      number = number << 8 | static_cast<unsigned char>(byte);
    }
    return number;
  }
  void push_text(std::size_t size) {
    const std::string_view text = take(size);
    lua_pushlstring(lua_, text.data(), text.size());
  }
  void push_signed(std::int64_t number) { lua_pushnumber(lua_, static_cast<double>(number)); }
  void push_list(std::uint64_t count, int depth);
  void push_map(std::uint64_t count, int depth);
  void push_tagged(int tag, int depth);

  lua_State* lua_;
  std::string_view left_;
};

void Unpacker::push_list(std::uint64_t count, int depth) {
  lua_newtable(lua_);
  for (std::uint64_t i = 1; i <= count; ++i) {
    push_value(depth + 1);
    lua_rawseti(lua_, -2, static_cast<int>(i));
  }
}

void Unpacker::push_map(std::uint64_t count, int depth) {
  lua_newtable(lua_);
  for (; count > 0; --count) {
    push_value(depth + 1);
    push_value(depth + 1);
    lua_settable(lua_, -3);  // which refuses nil and NaN as keys
  }
}

void Unpacker::push_tagged(int tag, int depth) {
  switch (tag) {
    case 0xc0:
      return lua_pushnil(lua_);
    case 0xc2:
    case 0xc3:
      return lua_pushboolean(lua_, tag & 1);
    case 0xca:
      return lua_pushnumber(lua_, std::bit_cast<float>(static_cast<std::uint32_t>(take_number(4))));
    case 0xcb:
      return lua_pushnumber(lua_, std::bit_cast<double>(take_number(8)));
    case 0xcc:
    case 0xcd:
    case 0xce:
    case 0xcf:
      return push_signed(static_cast<std::int64_t>(take_number(1 << (tag - 0xcc))));
    case 0xd0:
      return push_signed(static_cast<std::int8_t>(take_number(1)));
    case 0xd1:
      return push_signed(static_cast<std::int16_t>(take_number(2)));
    case 0xd2:
      return push_signed(static_cast<std::int32_t>(take_number(4)));
    case 0xd3:
      return push_signed(static_cast<std::int64_t>(take_number(8)));
    case 0xd9:
    case 0xda:
    case 0xdb:
      return push_text(take_number(1 << (tag - 0xd9)));
    case 0xdc:
    case 0xdd:
      return push_list(take_number(2 << (tag - 0xdc)), depth);
    case 0xde:
    case 0xdf:
      return push_map(take_number(2 << (tag - 0xde)), depth);
    default:
      luaL_error(lua_, "Bad data format in input.");
  }
}

void Unpacker::push_value(int depth) {
  ScriptRun::current()->work(lua_, 1);
  if (depth > kMaxUnpacked) luaL_error(lua_, "Bad data format in input.");
  luaL_checkstack(lua_, 4,
                  "too many return values at once; use unpack_one or unpack_limit instead.");
  const int tag = static_cast<unsigned char>(take(1)[0]);
  if (tag < 0x80) return push_signed(tag);
  if (tag < 0x90) return push_map(static_cast<std::uint64_t>(tag & 0xf), depth);
  if (tag < 0xa0) return push_list(static_cast<std::uint64_t>(tag & 0xf), depth);
  if (tag < 0xc0) return push_text(static_cast<std::size_t>(tag & 0x1f));
  if (tag >= 0xe0) return push_signed(tag - 0x100);
  push_tagged(tag, depth);
}

// `limit` values from `offset` on, after the offset to go on from (-1: the end); or all, without
// it.
int unpack_some(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  const std::string_view text = text_argument(lua, 1);
  const auto size = static_cast<lua_Integer>(text.size());
  if (offset < 0 || limit < 0) {
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                      static_cast<int>(offset), static_cast<int>(size));
  }
  if (offset > size) {
    return luaL_error(lua, "Start offset %d greater than input length %d.",
                      static_cast<int>(offset), static_cast<int>(size));
  }
  lua_settop(lua, 1);
  const bool all = limit == 0 && offset == 0;
  Unpacker unpacker(lua, text.substr(static_cast<std::size_t>(offset)));
  int count = 0;
  for (; unpacker.left() > 0 && (all || count < limit); ++count) unpacker.push_value(0);
  if (all) return count;
  const auto next = static_cast<lua_Integer>(text.size() - unpacker.left());
  lua_pushinteger(lua, unpacker.left() == 0 ? -1 : next);
  lua_insert(lua, 2);
  return count + 1;
}

int unpack(lua_State* lua) {
  return unpack_some(lua, 0, 0);
}

int unpack_one(lua_State* lua) {
  return unpack_some(lua, 1, luaL_optinteger(lua, 2, 0));
}

int unpack_limit(lua_State* lua) {
  const lua_Integer limit = luaL_checkinteger(lua, 2);
  return unpack_some(lua, limit, luaL_optinteger(lua, 3, 0));
}

}  // namespace

void open_msgpack(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {{"pack", &pack},
                                            {"unpack", &unpack},
                                            {"unpack_one", &unpack_one},
                                            {"unpack_limit", &unpack_limit},
                                            {nullptr, nullptr}};
  luaL_register(lua, "cmsgpack", kFunctions);
  lua_pushliteral(lua, "cmsgpack");
  lua_setfield(lua, -2, "_NAME");
  lua_pushliteral(lua, "lua-cmsgpack 0.4.0");
  lua_setfield(lua, -2, "_VERSION");
  lua_pop(lua, 1);
}

}  // namespace synchrodb::scripts
