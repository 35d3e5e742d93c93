// The table of functions that Go's runtime keeps even in a stripped program: pclntab, since
// Go 1.18. Its format is that of Go's package debug/gosym.
#pragma once

#include <optional>
#include <ostream>

#include "sim/systems/programs/supervisor/code/elf_file.h"

namespace synchrodb::supervisor {

class GoTable {
 public:
  // It is empty for any other program.
  explicit GoTable(const ElfFile& file);

  std::size_t size() const { return size_; }
  AddressRange code_of(std::size_t function) const;
  std::string_view name_of(std::size_t function) const;

  // Writes a source for the assembler, whose symbols, lines and frames are those of the program,
  // for a section that begins at the file's .text. `only`: just the function with this address.
  void write_symbols(std::ostream& out, std::optional<std::uint64_t> only) const;

 private:
  // The words of the header and of a function's record.
  enum class Part : std::uint8_t { kFunctions = 1, kNames = 4, kUnits, kFiles, kValues, kRecords };
  enum class Field : std::uint8_t { kName = 1, kFrameSizes = 4, kFiles, kLines, kUnit = 8 };
  struct Change {
    std::uint64_t address;
    std::int32_t value;
  };
  struct Written;

  std::uint64_t part(Part which) const;
  std::uint32_t field(std::size_t function, Field which) const;
  std::string_view text_at(std::uint64_t offset) const;
  // How a value changes along a function's code.
  std::vector<Change> changes(std::size_t function, Field which) const;
  std::string_view file_of(std::size_t function, std::int32_t number) const;
  bool find_base(const ElfFile& file);
  void write_function(std::ostream& out, std::size_t function, Written& written) const;

  std::string table_;
  std::uint64_t text_;
  std::uint64_t base_ = 0;  // of the first function
  std::size_t size_ = 0;
};

}  // namespace synchrodb::supervisor
