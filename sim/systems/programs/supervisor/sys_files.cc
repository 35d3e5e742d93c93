#include "sim/systems/programs/supervisor/sys_files.h"

#include <array>
#include <filesystem>
#include <format>
#include <initializer_list>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {
namespace {

void write_folder(const std::string& path,
                  std::initializer_list<std::pair<const char*, std::string>> files) {
  std::filesystem::create_directories("/sys/" + path);
  for (const auto& [name, line] : files) write_file("/sys/" + path + "/" + name, line + "\n");
}

void write_core(int number, int cores) {
  const std::string own = std::to_string(number);
  const std::string folder = "devices/system/cpu/cpu" + own;
  write_folder(folder + "/topology", {{"core_id", own},
                                      {"physical_package_id", "0"},
                                      {"core_cpus_list", own},
                                      {"core_siblings_list", list_of_cores(cores)},
                                      {"thread_siblings_list", own}});
  constexpr std::array<std::array<const char*, 3>, 4> kCaches{{{"1", "Data", "32K"},
                                                               {"1", "Instruction", "32K"},
                                                               {"2", "Unified", "1024K"},
                                                               {"3", "Unified", "8192K"}}};
  for (int index = 0; const auto& [level, type, size] : kCaches) {
    write_folder(folder + "/cache/index" + std::to_string(index++), {{"level", level},
                                                                     {"type", type},
                                                                     {"size", size},
                                                                     {"coherency_line_size", "64"},
                                                                     {"shared_cpu_list", own}});
  }
}

}  // namespace

std::string list_of_cores(int cores) {
  return cores == 1 ? "0" : std::format("0-{}", cores - 1);
}

void write_sys_files(int cores) {
  const std::string all = list_of_cores(cores);
  write_folder("devices/system/cpu", {{"possible", all},
                                      {"present", all},
                                      {"online", all},
                                      {"kernel_max", std::to_string(cores - 1)}});
  for (int number = 0; number < cores; ++number) write_core(number, cores);
  write_folder("devices/system/node", {{"possible", "0"}, {"online", "0"}});
  write_folder("devices/system/node/node0",
               {{"cpulist", all}, {"cpumap", std::format("{:x}", mask_of_cores(cores))}});
  write_folder("kernel/mm/transparent_hugepage", {{"enabled", "always madvise [never]"},
                                                  {"defrag", "always defer madvise [never]"},
                                                  {"hpage_pmd_size", "2097152"}});
  write_folder("class/net/lo", {{"mtu", "65536"}, {"address", "00:00:00:00:00:00"}});
  write_folder("block", {});
}

}  // namespace synchrodb::supervisor
