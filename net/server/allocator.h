// What is asked of the allocator that the process was linked with: jemalloc in the server, the C
// library's elsewhere.
#pragma once

#include <cstddef>

namespace synchrodb::net {

// To be called once, at the start. Otherwise free() unmaps the pages of a large block at once,
// which holds the loop for milliseconds, and the next large command faults them in again.
void free_large_blocks_lazily();
// "jemalloc-5.3.0-…", or "libc".
const char* allocator_name();
// In use by the program, as far as is known.
std::size_t heap_bytes();
// Gives unused memory back to the system.
void release_unused_memory();

}  // namespace synchrodb::net
