// The memory of one Lua interpreter.
//
// Lua orders the keys of a table by their hashes, and for a table, function or coroutine that is
// its address. Here addresses are the same on every node, run and build, in all that Lua looks at,
// their low 32 bits: the arena begins at a multiple of 4 GiB, and what it gives out depends on
// nothing but what was asked before.
//
// All of an interpreter is in its arena. So its state can be saved as an image and be put back in a
// microsecond or two: every run of a script begins with the same bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace synchrodb {

class Arena {
 public:
  // What a script may use at a time, all of its tables, strings and code.
  static constexpr std::size_t kBytes = std::size_t{128} << 20;

  using Image = std::vector<char>;

  // Takes kBytes of address space, and never more; std::bad_alloc if there is none.
  Arena();
  ~Arena();
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // Everything that was allocated is gone.
  void clear();
  // What may be in use from here on, up to kBytes. It is part of the state that is saved.
  void allow(std::size_t bytes);
  // The state of this moment, and back to it. An image is of one arena, and good for no other.
  Image save() const;
  void load(const Image& image);

  // lua_Alloc, with an arena's memory() as `arena`. Null if there is no room.
  static void* allocate(void* arena, void* block, std::size_t old_size, std::size_t new_size);
  void* memory() { return base_; }

  // Where an address is in its arena; 0 for null.
  static std::uint32_t place_of(const void* address);

 private:
  struct Heap;

  Heap& heap() const { return *static_cast<Heap*>(base_); }

  void* base_;
};

}  // namespace synchrodb
