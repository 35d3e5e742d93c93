// What `cluster verify` finds, and how that is judged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/health/assessment.h"

namespace synchrodb {

// The replicas of one group, at one index of its log.
struct Comparison {
  struct DamagedFile {
    std::string name;
    std::string what;  // follows the name in a sentence: "is missing"
  };
  struct Copy {
    std::uint64_t node = 0;
    std::optional<std::uint64_t> digest = {};  // of its state at the index
    bool damaged = false;                      // its keys do not hash to its own digest
    std::string unchecked = {};  // why its digest or its keys were not seen; empty: both were
    // A node's files serve all of its groups, and are checked together with its replica of group 1.
    bool files_checked = false;
    std::vector<DamagedFile> damaged_files = {};
  };

  std::uint64_t group = 0;
  std::uint64_t index = 0;
  std::vector<Copy> copies = {};
  std::uint64_t next_group = 0;  // to be compared; 0: this is the last

  // The nodes whose digest is not that of most copies. Without such a digest, all that have one.
  std::vector<std::uint64_t> differing() const;
};

// The verdict is "identical", "different", "damaged" (only files are) or "incomplete".
Assessment judge_comparisons(const std::vector<Comparison>& comparisons);

}  // namespace synchrodb
