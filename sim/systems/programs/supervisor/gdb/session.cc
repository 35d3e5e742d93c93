#include "sim/systems/programs/supervisor/gdb/session.h"

#include <unistd.h>

#include <nlohmann/json.hpp>

namespace synchrodb::supervisor {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Position, resume, route)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Session, machine, time, thread, goal, rewinds, life,
                                                program, breakpoints, position)

Session Session::read(int file) {
  std::string text(static_cast<std::size_t>(must(::lseek(file, 0, SEEK_END), "lseek")), '\0');
  must(::pread(file, text.data(), text.size(), 0), "pread");
  return nlohmann::json::parse(text);
}

void Session::write(int file) const {
  const std::string text = nlohmann::json(*this).dump();
  must(::ftruncate(file, 0), "ftruncate");
  must(::pwrite(file, text.data(), text.size(), 0), "pwrite");
}

}  // namespace synchrodb::supervisor
