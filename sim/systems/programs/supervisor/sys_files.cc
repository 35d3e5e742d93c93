#include "sim/systems/programs/supervisor/sys_files.h"

#include <array>
#include <filesystem>
#include <initializer_list>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {
namespace {

void write_folder(const std::string& path,
                  std::initializer_list<std::pair<const char*, std::string>> files) {
  std::filesystem::create_directories("/sys/" + path);
  for (const auto& [name, line] : files) write_file("/sys/" + path + "/" + name, line + "\n");
}

void write_processor() {
  const std::string cpu = "devices/system/cpu";
  write_folder(cpu, {{"possible", "0"}, {"present", "0"}, {"online", "0"}, {"kernel_max", "0"}});
  write_folder(cpu + "/cpu0/topology", {{"core_id", "0"},
                                        {"physical_package_id", "0"},
                                        {"core_cpus_list", "0"},
                                        {"core_siblings_list", "0"},
                                        {"thread_siblings_list", "0"}});
  constexpr std::array<std::array<const char*, 3>, 4> kCaches{{{"1", "Data", "32K"},
                                                               {"1", "Instruction", "32K"},
                                                               {"2", "Unified", "1024K"},
                                                               {"3", "Unified", "8192K"}}};
  for (int index = 0; const auto& [level, type, size] : kCaches) {
    write_folder(cpu + "/cpu0/cache/index" + std::to_string(index++),
                 {{"level", level},
                  {"type", type},
                  {"size", size},
                  {"coherency_line_size", "64"},
                  {"shared_cpu_list", "0"}});
  }
}

}  // namespace

void write_sys_files() {
  write_processor();
  write_folder("devices/system/node", {{"possible", "0"}, {"online", "0"}});
  write_folder("devices/system/node/node0", {{"cpulist", "0"}, {"cpumap", "1"}});
  write_folder("kernel/mm/transparent_hugepage", {{"enabled", "always madvise [never]"},
                                                  {"defrag", "always defer madvise [never]"},
                                                  {"hpage_pmd_size", "2097152"}});
  write_folder("class/net/lo", {{"mtu", "65536"}, {"address", "00:00:00:00:00:00"}});
  write_folder("block", {});
}

}  // namespace synchrodb::supervisor
