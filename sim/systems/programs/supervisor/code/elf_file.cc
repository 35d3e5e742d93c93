#include "sim/systems/programs/supervisor/code/elf_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

namespace synchrodb::supervisor {

ElfFile::ElfFile(const std::string& path) : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
  const std::string first = file_ ? read_at(0, sizeof(Elf64_Ehdr)) : "";
  const auto header = value_at<Elf64_Ehdr>(first, 0);
  if (!first.starts_with(ELFMAG) || header.e_machine != EM_X86_64)
    throw std::out_of_range("it is no program for x86-64");
  const std::string table = read_at(header.e_shoff, header.e_shnum * sizeof(Elf64_Shdr));
  for (std::size_t i = 0; i < header.e_shnum; ++i)
    sections_.push_back(value_at<Elf64_Shdr>(table, i * sizeof(Elf64_Shdr)));
  const Elf64_Shdr& names = sections_.at(header.e_shstrndx);
  section_names_ = read_at(names.sh_offset, names.sh_size);
  for (const Elf64_Shdr& each : sections_) {
    if (section_names_.compare(each.sh_name, sizeof ".text", ".text", sizeof ".text") == 0)
      text_ = {each.sh_addr, each.sh_addr + each.sh_size};
  }
}

std::string ElfFile::read_at(std::uint64_t offset, std::uint64_t size) const {
  const auto length = static_cast<std::uint64_t>(file_.status().st_size);
  std::string bytes(std::min(size, length - std::min(offset, length)), '\0');
  const long got = ::pread(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  bytes.resize(static_cast<std::size_t>(std::max(got, 0L)));
  return bytes;
}

std::uint64_t ElfFile::offset_of(std::uint64_t address) const {
  for (const Elf64_Shdr& each : sections_) {
    const bool is_loaded = (each.sh_flags & SHF_ALLOC) != 0 && each.sh_type != SHT_NOBITS;
    if (is_loaded && address - each.sh_addr < each.sh_size)
      return each.sh_offset + (address - each.sh_addr);
  }
  throw std::out_of_range("the address is in no section");
}

const Elf64_Shdr* ElfFile::find_section(std::string_view ending) const {
  const auto found = std::ranges::find_if(sections_, [&](const Elf64_Shdr& each) {
    const std::string_view rest = std::string_view(section_names_).substr(each.sh_name);
    return rest.substr(0, rest.find('\0')).ends_with(ending);
  });
  return found == sections_.end() ? nullptr : &*found;
}

std::string ElfFile::section(std::string_view ending) const {
  const Elf64_Shdr* found = find_section(ending);
  return found == nullptr ? "" : read_at(found->sh_offset, found->sh_size);
}

// The formats are those of the Linux Standard Base, "Exception Frames".
std::vector<AddressRange> ElfFile::unwound_functions() const {
  // Version 1, and the encodings that all linkers use: offsets and counts of four bytes.
  constexpr std::string_view kUsualIndex = "\x01\x1b\x03\x3b";
  constexpr std::uint64_t kCountAt = 8;
  constexpr std::uint64_t kPairsAt = 12;
  constexpr std::uint64_t kBeginAt = 8;  // within a description
  const std::string index = section(".eh_frame_hdr");
  const std::string frames = section(".eh_frame");
  std::vector<AddressRange> functions;
  if (!index.starts_with(kUsualIndex) || frames.empty()) return functions;
  const auto relative = [](std::string_view bytes, std::uint64_t at, std::uint64_t base) {
    return base + static_cast<std::uint64_t>(value_at<std::int32_t>(bytes, at));
  };
  const std::uint64_t index_address = find_section(".eh_frame_hdr")->sh_addr;
  const std::uint64_t frames_address = find_section(".eh_frame")->sh_addr;
  for (std::uint64_t i = 0; i < value_at<std::uint32_t>(index, kCountAt); ++i) {
    const std::uint64_t begin = relative(index, kPairsAt + 8 * i, index_address);
    const std::uint64_t field = relative(index, kPairsAt + 8 * i + 4, index_address) + kBeginAt;
    const std::uint64_t at = field - frames_address;
    // A description in another encoding does not repeat the beginning here.
    if (relative(frames, at, field) != begin) continue;
    const std::uint64_t end = begin + value_at<std::uint32_t>(frames, at + 4);
    if (text_.contains(begin) && end > begin && end <= text_.end) functions.push_back({begin, end});
  }
  return functions;
}

}  // namespace synchrodb::supervisor
