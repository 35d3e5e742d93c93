// A program or a library, as far as its code is concerned. Addresses are the file's own, as objdump
// shows them.
#pragma once

#include <elf.h>

#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {

// Throws std::out_of_range beyond the end, as all readers of this folder do for a damaged file.
template <class Value>
Value value_at(std::string_view bytes, std::uint64_t offset) {
  if (bytes.substr(offset).size() < sizeof(Value)) throw std::out_of_range("the file is cut short");
  Value value;
  std::memcpy(&value, &bytes[offset], sizeof value);
  return value;
}

struct AddressRange {
  bool contains(std::uint64_t address) const { return address >= begin && address < end; }
  std::uint64_t size() const { return end - begin; }

  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

class ElfFile {
 public:
  explicit ElfFile(const std::string& path);

  // The section .text.
  AddressRange text() const { return text_; }
  std::uint64_t offset_of(std::uint64_t address) const;
  // Gives fewer bytes where the file ends.
  std::string read(AddressRange range) const {
    return read_at(offset_of(range.begin), range.size());
  }
  // The contents of the first section whose name ends so; empty: there is none.
  std::string section(std::string_view ending) const;
  // The functions that can be unwound, in order. Stripping leaves their table in place.
  std::vector<AddressRange> unwound_functions() const;

 private:
  std::string read_at(std::uint64_t offset, std::uint64_t size) const;
  const Elf64_Shdr* find_section(std::string_view ending) const;

  Fd file_;
  std::vector<Elf64_Shdr> sections_;
  std::string section_names_;
  AddressRange text_;
};

}  // namespace synchrodb::supervisor
