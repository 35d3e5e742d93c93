#include "sim/systems/programs/supervisor/threads/clock.h"

#include <fcntl.h>
#include <sys/mman.h>

#include "sim/systems/programs/supervisor/guest/embedded.h"

namespace synchrodb::supervisor {

Clock::Clock() {
  std::string image(vdso_image());
  if (image.size() > SYNCHRODB_CLOCK_PAGE_OFFSET) throw std::logic_error("the vDSO is too large");
  image.resize(SYNCHRODB_CLOCK_PAGE_OFFSET + sizeof(ClockPage));
  write_file(kVdsoPath, image);
  const Fd file(::open(kVdsoPath, O_RDWR | O_CLOEXEC));
  void* page = ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(),
                      SYNCHRODB_CLOCK_PAGE_OFFSET);
  must(page == MAP_FAILED ? -1 : 0, "mmap");
  page_ = static_cast<ClockPage*>(page);
}

std::string Random::bytes(std::size_t count) {
  std::string drawn;
  while (drawn.size() < count) {
    const std::uint64_t word = next();
    drawn.append(reinterpret_cast<const char*>(&word), sizeof word);
  }
  drawn.resize(count);
  return drawn;
}

}  // namespace synchrodb::supervisor
