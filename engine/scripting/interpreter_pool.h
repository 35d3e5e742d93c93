// The interpreters of a thread.
//
// Scripts of several groups take turns, each in an interpreter of its own. Where there is no room
// for another one, a script waits until one is free: that changes when it ends, never its result.
#pragma once

#include <cstddef>

namespace synchrodb::interpreter_pool {

// Makes the first interpreter now, so that no script ever fails for want of one; false if the
// address space has no room for it. Further ones are made as needed, up to `most` in all.
bool reserve(std::size_t most);

// Whether a script of this thread has begun and not ended.
bool in_use();

}  // namespace synchrodb::interpreter_pool
