#include "net/server/real_host.h"

#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>

#include "net/log/log.h"
#include "net/log/terminal.h"
#include "net/random/system_random.h"
#include "net/server/allocator.h"
#include "net/server/usable_memory.h"

namespace synchrodb::net {
namespace {

std::string operating_system() {
  utsname name{};
  uname(&name);
  return std::string(name.sysname) + " " + name.release + " " + name.machine;
}

std::string own_executable() {
  std::array<char, 4096> path{};
  const ssize_t length = readlink("/proc/self/exe", path.data(), path.size());
  return length < 0 ? "" : std::string(path.data(), static_cast<std::size_t>(length));
}

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
}

}  // namespace

Result<std::string> RealHost::random_bytes(std::size_t count) {
  return system_random_bytes(count);
}

void RealHost::describe(ServerFacts& facts) {
  // The path of an executable that an upgrade has replaced would end in "(deleted)".
  static const std::string kExecutable = own_executable();
  facts.executable = kExecutable;
  facts.config_file = config_file_;
  facts.os = operating_system();
  facts.process_id = getpid();
  static const std::size_t kUsableMemory = usable_memory_bytes();
  facts.usable_memory_bytes = kUsableMemory;
  facts.io_uring_active = io_uring_active_;
}

ProcessFacts RealHost::process_facts() {
  ProcessFacts facts;
  std::ifstream statm("/proc/self/statm");
  std::size_t total = 0;
  std::size_t resident = 0;
  statm >> total >> resident;
  const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  facts.resident_bytes = resident * page;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  facts.peak_bytes =
      std::max(static_cast<std::size_t>(usage.ru_maxrss) * 1024, facts.resident_bytes);
  facts.user_seconds = seconds_of(usage.ru_utime);
  facts.system_seconds = seconds_of(usage.ru_stime);
  facts.heap_bytes = heap_bytes();
  facts.allocator = allocator_name();
  facts.system_bytes = static_cast<std::size_t>(sysconf(_SC_PHYS_PAGES)) * page;
  return facts;
}

void RealHost::release_memory() {
  release_unused_memory();
}

void RealHost::fail(const std::string& why) {
  complain("synchrodb-server", why);
  log_event(LogLevel::kError, "server", "stops", {{"why", why}});
  failed_ = true;
  loop_.stop();
}

void RealHost::write_log(LogLevel level, std::string_view topic, std::string_view event,
                         std::initializer_list<LogField> fields) {
  log_event(level, topic, event, fields);
}

}  // namespace synchrodb::net
