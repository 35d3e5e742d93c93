// Cap'n Proto takes the memory of every message from calloc(), and reads it before it writes.
// jemalloc zeroes a block of 16 KiB or more by unmapping its pages, and the kernel answers the read
// with its shared page of zeros. The unmapping and the first write each cost a TLB shootdown, which
// waits for the other cores: for milliseconds, in a virtual machine. So the server is linked with
// --wrap=calloc, and writes the zeros itself.
#include <cstddef>
#include <cstdlib>
#include <cstring>

namespace {

// A larger block may be used only in part, and touching all of it would hold the loop.
constexpr std::size_t kMaxZeroedInPlace = std::size_t{1} << 20;

}  // namespace

// The linker chooses the symbols' names.
extern "C" void* real_calloc(std::size_t count, std::size_t size) __asm__("__real_calloc");
extern "C" void* wrapped_calloc(std::size_t count, std::size_t size) __asm__("__wrap_calloc");

void* wrapped_calloc(std::size_t count, std::size_t size) {
  std::size_t bytes = 0;
  if (__builtin_mul_overflow(count, size, &bytes) || bytes > kMaxZeroedInPlace) {
    return real_calloc(count, size);
  }
  void* const block = std::malloc(bytes);
  // The compiler would turn malloc() and memset() back into calloc().
  if (block != nullptr) explicit_bzero(block, bytes);
  return block;
}
