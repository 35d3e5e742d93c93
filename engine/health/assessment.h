// The answer to `cluster health`, `cluster can-stop` or `cluster verify`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace synchrodb {

// All cases of one kind of problem. Its sentences name only the first few nodes and groups, so
// their length does not grow with the cluster. A command, in backquotes, is always complete.
struct Finding {
  std::string kind;  // a stable name, for programs
  std::string text;
  std::string advice;
  std::vector<std::uint64_t> nodes = {};  // all that it concerns, as are the groups
  std::vector<std::uint64_t> groups = {};
};

struct Assessment {
  std::string verdict;  // one word
  std::string summary;
  std::vector<Finding> problems = {};  // the gravest first
  std::vector<std::string> notes = {};

  bool ok() const { return problems.empty(); }
};

// For a terminal of 24 lines and 80 columns. Of the problems that do not fit, it names only the
// kinds. Only a command may be wider. Control characters are replaced.
std::string to_text(const Assessment& assessment);

}  // namespace synchrodb
