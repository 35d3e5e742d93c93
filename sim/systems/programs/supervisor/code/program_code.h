// The functions of a program or a library, and the instructions in them at which a hold may bring
// out a race. Only functions that run are decoded, so a large program costs little.
#pragma once

#include <sys/user.h>

#include <optional>

#include "sim/systems/programs/supervisor/code/elf_file.h"

namespace synchrodb::supervisor {

struct Site {
  // Holds are drawn evenly among the kinds, since the first ones are few and tell the most.
  enum class Kind : std::uint8_t {
    kUpdate,       // it writes what was read just before, without a lock prefix
    kAtomic,       // such as a lock that is taken
    kLibraryCall,  // the same in C
    kOther,        // any other call, or write to memory that is not the stack
  };
  static constexpr std::size_t kKinds = 4;

  std::uint64_t address;
  Kind kind;
};

class ProgramCode {
 public:
  // Throws std::out_of_range for what is no program.
  explicit ProgramCode(const std::string& path);

  const ElfFile& file() const { return file_; }
  // In order, and without Go's runtime.
  const std::vector<AddressRange>& functions() const { return functions_; }
  std::optional<AddressRange> function_at(std::uint64_t address) const;
  // None if the function may have data among its instructions.
  std::vector<Site> sites_in(AddressRange function) const;

 private:
  ElfFile file_;
  std::vector<AddressRange> functions_;
};

// The memory that an instruction such as `add [rax], 1` reads and then writes. Another core can
// come between the two. `code` begins at the registers' rip.
std::optional<AddressRange> updated_memory(std::string_view code,
                                           const user_regs_struct& registers);

}  // namespace synchrodb::supervisor
