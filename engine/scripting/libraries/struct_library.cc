// The library `struct`: values as the bytes of C's structures, and back.
#include <bit>
#include <climits>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "engine/scripting/libraries/libraries.h"
#include "engine/scripting/runtime/output.h"

namespace synchrodb::scripts {
namespace {

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// What says how the others are packed.
bool is_option(char kind) {
  return kind == '<' || kind == '>' || kind == '!' || kind == ' ';
}

bool is_power_of_two(std::size_t number) {
  return number != 0 && (number & (number - 1)) == 0;
}

constexpr std::size_t kMaxIntegerBytes = 32;

// A format, item by item.
class Format {
 public:
  explicit Format(lua_State* lua) : lua_(lua), at_(luaL_checkstring(lua, 1)) {}

  struct Item {
    char kind;         // 0: the format ends
    std::size_t size;  // in bytes; 0: up to the value
  };
  // `position`: of what has been packed before. Adds to `padding` what brings it in line.
  Item next(std::size_t position, std::size_t& padding) {
    ScriptRun::current()->work(lua_, 1);
    padding = 0;
    const char kind = *at_;
    if (kind == '\0') return {0, 0};
    ++at_;
    const std::size_t size = size_of(kind);
    if (size > 0 && kind != 'c') {
      const std::size_t aligned = size < align_ ? size : align_;
      padding = (aligned - (position & (aligned - 1))) & (aligned - 1);
    }
    return {kind, size};
  }
  bool big_endian() const { return big_endian_; }

 private:
  // Ends at what no string of a script is longer than.
  std::size_t number(std::size_t otherwise) {
    if (!is_digit(*at_)) return otherwise;
    std::size_t value = 0;
    for (; is_digit(*at_); ++at_) {
      value = value * 10 + static_cast<std::size_t>(*at_ - '0');
      if (value > INT_MAX) luaL_error(lua_, "integral size overflow");
    }
    return value;
  }
  std::size_t size_of(char kind);

  lua_State* lua_;
  const char* at_;
  std::size_t align_ = 1;
  bool big_endian_ = false;
};

std::size_t Format::size_of(char kind) {
  switch (kind) {
    case 'b':
    case 'B':
    case 'x':
      return 1;
    case 'h':
    case 'H':
      return 2;
    case 'l':
    case 'L':
    case 'T':
    case 'd':
      return 8;
    case 'f':
      return 4;
    case 'c':
      return number(1);
    case 'i':
    case 'I': {
      const std::size_t size = number(sizeof(int));
      if (size > kMaxIntegerBytes) {
        luaL_error(lua_, "integral size %d is larger than limit of %d", static_cast<int>(size),
                   static_cast<int>(kMaxIntegerBytes));
      }
      return size;
    }
    case '>':
    case '<':
      big_endian_ = kind == '>';
      return 0;
    case '!':
      align_ = number(8);
      if (!is_power_of_two(align_)) {
        luaL_error(lua_, "alignment %d is not a power of 2", static_cast<int>(align_));
      }
      return 0;
    case 's':
    case ' ':
      return 0;
    default:
      luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", kind));
      return 0;
  }
}

// The lowest `size` bytes; beyond eight, zeros.
void add_integer(std::uint64_t value, std::size_t size, bool big_endian, Output& out) {
  for (std::size_t i = 0; i < size; ++i) {
    const std::size_t byte = big_endian ? size - 1 - i : i;
    out.add(static_cast<char>(byte < 8 ? value >> (8 * byte) & 0xff : 0));
  }
}

std::uint64_t integer_at(const char* bytes, std::size_t size, bool big_endian) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < size && i < 8; ++i) {
    const char byte = big_endian ? bytes[size - 1 - i] : bytes[i];
    value |= std::uint64_t{static_cast<unsigned char>(byte)} << (8 * i);
  }
  return value;
}

// As processors convert it: what is beyond the bounds has no other meaning.
std::uint64_t unsigned_of(double number) {
  constexpr double kBound = 9223372036854775808.0;
  if (number >= -kBound && number < kBound) {
    return static_cast<std::uint64_t>(static_cast<std::int64_t>(number));
  }
  if (number >= kBound && number < 2 * kBound) return static_cast<std::uint64_t>(number);
  return std::uint64_t{1} << 63;
}

void pack_text(lua_State* lua, int argument, Format::Item& item, Output& out) {
  const std::string_view text = text_argument(lua, argument);
  if (item.size == 0) item.size = text.size();
  luaL_argcheck(lua, text.size() >= item.size, argument + 1, "string too short");
  out.add(text.substr(0, item.size));
  if (item.kind == 's') out.add('\0');
}

int struct_pack(lua_State* lua) {
  Format format(lua);
  lua_pushnil(lua);  // what is missing is nil
  Output out(lua);
  std::size_t padding = 0;
  int argument = 2;
  while (true) {
    Format::Item item = format.next(out.size(), padding);
    if (item.kind == 0) break;
    while (padding-- > 0) out.add('\0');
    switch (item.kind) {
      case 'x':
        out.add('\0');
        break;
      case 'f': {
        const auto number = static_cast<float>(luaL_checknumber(lua, argument++));
        add_integer(std::bit_cast<std::uint32_t>(number), 4, format.big_endian(), out);
        break;
      }
      case 'd': {
        const double number = luaL_checknumber(lua, argument++);
        add_integer(std::bit_cast<std::uint64_t>(number), 8, format.big_endian(), out);
        break;
      }
      case 'c':
      case 's':
        pack_text(lua, argument++, item, out);
        break;
      default:
        if (is_option(item.kind)) break;
        add_integer(unsigned_of(luaL_checknumber(lua, argument++)), item.size, format.big_endian(),
                    out);
    }
  }
  out.push();
  return 1;
}

void push_integer(lua_State* lua, std::uint64_t value, Format::Item item) {
  if (item.kind < 'a') return lua_pushnumber(lua, static_cast<double>(value));
  if (item.size > 0 && item.size < 8) {
    const std::uint64_t sign = std::uint64_t{1} << (8 * item.size - 1);
    value = (value ^ sign) - sign;
  }
  lua_pushnumber(lua, static_cast<double>(static_cast<std::int64_t>(value)));
}

// Pushes the text at `position`; how many bytes it takes.
std::size_t unpack_text(lua_State* lua, std::string_view data, std::size_t position,
                        Format::Item item) {
  if (item.kind == 's') {
    const std::size_t end = data.find('\0', position);
    if (end == data.npos) luaL_error(lua, "unfinished string in data");
    lua_pushlstring(lua, data.data() + position, end - position);
    return end - position + 1;
  }
  std::size_t size = item.size;
  if (size == 0) {
    if (lua_gettop(lua) < 3 || lua_isnumber(lua, -1) == 0) {
      luaL_error(lua, "format 'c0' needs a previous size");
    }
    const double given = lua_tonumber(lua, -1);
    lua_pop(lua, 1);
    luaL_argcheck(lua, given >= 0 && given <= static_cast<double>(data.size() - position), 2,
                  "data string too short");
    size = static_cast<std::size_t>(given);
  }
  lua_pushlstring(lua, data.data() + position, size);
  return size;
}

int struct_unpack(lua_State* lua) {
  Format format(lua);
  const std::string_view data = text_argument(lua, 2);
  const lua_Integer start = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, start > 0, 3, "offset must be 1 or greater");
  auto position = static_cast<std::size_t>(start - 1);
  lua_settop(lua, 2);
  std::size_t padding = 0;
  while (true) {
    const Format::Item item = format.next(position, padding);
    if (item.kind == 0) break;
    position += padding;
    luaL_argcheck(lua, position <= data.size() && item.size <= data.size() - position, 2,
                  "data string too short");
    luaL_checkstack(lua, 2, "too many results");
    const char* const bytes = data.data() + position;
    position += item.size;
    switch (item.kind) {
      case 'x':
        break;
      case 'f':
        lua_pushnumber(lua, std::bit_cast<float>(static_cast<std::uint32_t>(
                                integer_at(bytes, 4, format.big_endian()))));
        break;
      case 'd':
        lua_pushnumber(lua, std::bit_cast<double>(integer_at(bytes, 8, format.big_endian())));
        break;
      case 'c':
      case 's':
        position += unpack_text(lua, data, position - item.size, item) - item.size;
        break;
      default:
        if (is_option(item.kind)) break;
        push_integer(lua, integer_at(bytes, item.size, format.big_endian()), item);
    }
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(position + 1));
  return lua_gettop(lua) - 2;
}

// How many bytes a format takes.
int size(lua_State* lua) {
  Format format(lua);
  std::size_t total = 0;
  std::size_t padding = 0;
  while (true) {
    const Format::Item item = format.next(total, padding);
    if (item.kind == 0) break;
    if (item.kind == 's' || (item.kind == 'c' && item.size == 0)) {
      luaL_argerror(
          lua, 1,
          item.kind == 's' ? "option 's' has no fixed size" : "option 'c0' has no fixed size");
    }
    total += padding + item.size;
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(total));
  return 1;
}

}  // namespace

void open_struct(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {
      {"pack", &struct_pack}, {"unpack", &struct_unpack}, {"size", &size}, {nullptr, nullptr}};
  luaL_register(lua, "struct", kFunctions);
  lua_pop(lua, 1);
}

}  // namespace synchrodb::scripts
