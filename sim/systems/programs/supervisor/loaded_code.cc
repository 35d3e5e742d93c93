#include "sim/systems/programs/supervisor/loaded_code.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <format>
#include <sstream>

#include "sim/systems/programs/supervisor/threads/code_memory.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::uint64_t kComparedBytes = 16;

std::string_view name_in(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

// Holds in these would dilute the others, and find no race of the user's.
bool is_of_system(std::string_view path) {
  constexpr std::array<std::string_view, 8> kNames{"ld-linux",  "libc.so",    "libm.so",
                                                   "libgcc_s",  "libstdc++",  "libpthread",
                                                   "libcrypto", "libjemalloc"};
  return path.starts_with("/dev/") ||
         std::ranges::any_of(kNames, [&](auto name) { return name_in(path).starts_with(name); });
}

}  // namespace

std::optional<std::size_t> LoadedCode::file_at(const std::string& path) {
  const auto [entry, is_new] = files_by_path_.try_emplace(path);
  if (!is_new || is_of_system(path)) return entry->second;
  try {
    ProgramCode code(path);
    if (code.functions().empty()) return std::nullopt;
    files_.push_back({path, std::move(code)});
    return entry->second = files_.size() - 1;
  } catch (const std::out_of_range&) {
    return std::nullopt;
  }
}

// A line is such as "00400000-00452000 r-xp 00001000 08:02 173521   /usr/bin/etcd".
void LoadedCode::read_mappings(pid_t process) {
  const std::vector<Mapping> before = std::exchange(mappings_[process], {});
  std::istringstream lines(read_file(std::format("/proc/{}/maps", process)));
  for (std::string line; std::getline(lines, line);) {
    if (!line.contains(" r-xp ") || !line.contains('/')) continue;
    const std::optional<std::size_t> file = file_at(line.substr(line.find('/')));
    if (!file) continue;
    const AddressRange range{std::stoul(line, nullptr, 16),
                             std::stoul(line.substr(line.find('-') + 1), nullptr, 16)};
    const std::uint64_t offset = std::stoul(line.substr(line.find("p ") + 2), nullptr, 16);
    const ElfFile& elf = files_[*file].code.file();
    const Address text = range.begin + elf.offset_of(elf.text().begin) - offset;
    if (!range.contains(text) || text + elf.text().size() > range.end) continue;
    Mapping mapping{range, *file, text - elf.text().begin};
    mapping.breaks_at_functions = std::ranges::any_of(before, [&](const Mapping& each) {
      return each.file == mapping.file && each.bias == mapping.bias && each.breaks_at_functions;
    });
    mappings_[process].push_back(mapping);
  }
}

void LoadedCode::refresh() {
  std::erase_if(mappings_,
                [&](const auto& each) { return processes_.find(each.first) == nullptr; });
  for (const auto& [id, process] : processes_.all()) {
    if (!process.is_starting) read_mappings(id);
  }
}

void LoadedCode::on_fork(pid_t parent, pid_t child) {
  if (mappings_.contains(parent)) mappings_[child] = mappings_[parent];
}

std::string LoadedCode::name_of(Place place) const {
  return std::format("{}+{:#x}", files_[place.file].path, place.address);
}

std::optional<Place> LoadedCode::find_site(std::string_view name) const {
  constexpr std::string_view kMark = "+0x";
  const std::size_t mark = name.rfind(kMark);
  if (mark == std::string_view::npos) return std::nullopt;
  std::uint64_t address = 0;
  std::from_chars(name.begin() + mark + kMark.size(), name.end(), address, 16);
  for (std::size_t i = 0; i < files_.size(); ++i) {
    const File& file = files_[i];
    if (name.substr(0, mark) != file.path && name.substr(0, mark) != name_in(file.path)) continue;
    // The plan may be for another build, where the address lies within an instruction.
    const std::optional<AddressRange> function = file.code.function_at(address);
    if (function && std::ranges::contains(file.code.sites_in(*function), address, &Site::address))
      return Place{i, address};
  }
  return std::nullopt;
}

std::optional<Place> LoadedCode::place_at(pid_t process, Address address) const {
  if (!mappings_.contains(process)) return std::nullopt;
  for (const Mapping& each : mappings_.at(process)) {
    const Place place{each.file, address - each.bias};
    if (code_of(place).file().text().contains(place.address)) return place;
  }
  return std::nullopt;
}

bool LoadedCode::holds_code(pid_t process, Address address, Place place) const {
  const ElfFile& file = code_of(place).file();
  const std::string code =
      file.read({place.address, std::min(place.address + kComparedBytes, file.text().end)});
  return !code.starts_with(kInt3) &&
         is_same_code(code, CodeMemory(process).read(address, code.size()));
}

void LoadedCode::break_at(Place place) {
  files_[place.file].sites.insert(place.address);
  for (const auto& [process, mappings] : mappings_) {
    for (const Mapping& each : mappings) {
      const Address address = each.bias + place.address;
      if (each.file == place.file && holds_code(process, address, place))
        CodeMemory(process).write(address, kInt3);
    }
  }
}

// One read and one write for all the code is much faster than a write for each function.
void LoadedCode::break_at_functions(const std::set<Place>& known) {
  for (auto& [process, mappings] : mappings_) {
    for (Mapping& each : mappings) {
      if (std::exchange(each.breaks_at_functions, true)) continue;
      const ProgramCode& code = files_[each.file].code;
      const AddressRange text = code.file().text();
      const CodeMemory memory(process);
      std::string bytes = memory.read(each.bias + text.begin, text.size());
      if (!is_same_code(bytes, code.file().read(text))) continue;
      for (const AddressRange& function : code.functions()) {
        if (text.contains(function.begin) && !known.contains({each.file, function.begin}))
          bytes.at(function.begin - text.begin) = kInt3;
      }
      memory.write(each.bias + text.begin, bytes);
    }
  }
}

std::optional<Place> LoadedCode::take_breakpoint(Thread& thread) {
  const Address address = thread.registers.rip - 1;
  const std::optional<Place> place = place_at(thread.process().id, address);
  if (!place || !holds_code(thread.id(), address, *place)) return std::nullopt;
  const File& file = files_[place->file];
  const bool is_beginning =
      std::ranges::binary_search(file.code.functions(), place->address, {}, &AddressRange::begin);
  if (!is_beginning && !file.sites.contains(place->address)) return std::nullopt;
  CodeMemory(thread.id())
      .write(address, file.code.file().read({place->address, place->address + 1}));
  thread.registers.rip = address;
  Tracer::set_registers(thread, thread.registers);
  return place;
}

}  // namespace synchrodb::supervisor
