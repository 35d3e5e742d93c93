// A text that a function of the library puts together: it grows outside of Lua's memory, and is
// counted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <lua.hpp>
#include <string>
#include <string_view>

#include "engine/scripting/runtime/run.h"

namespace synchrodb::scripts {

class Output {
 public:
  explicit Output(lua_State* lua) : lua_(lua), run_(*ScriptRun::current()) {}
  ~Output() { run_.release(held_); }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  void add(std::string_view text) {
    if (text.size() > held_ - text_.size()) grow(text.size());
    text_.append(text);
  }
  void add(char c) { add(std::string_view(&c, 1)); }
  void add_repeated(std::string_view text, std::size_t times) {
    grow(text.size() * times);
    for (; times > 0; --times) text_.append(text);
  }
  std::size_t size() const { return text_.size(); }
  void push() const { lua_pushlstring(lua_, text_.data(), text_.size()); }

 private:
  void grow(std::size_t bytes) {
    const std::size_t more = std::max<std::size_t>(bytes, 256);
    held_ += more;
    run_.hold(lua_, more);
  }

  lua_State* lua_;
  ScriptRun& run_;
  std::string text_;
  std::size_t held_ = 0;  // bytes that are counted
};

// An argument that must be a string or a number.
inline std::string_view text_argument(lua_State* lua, int at) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, at, &size);
  return {text, size};
}

}  // namespace synchrodb::scripts
