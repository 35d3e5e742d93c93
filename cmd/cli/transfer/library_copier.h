// Brings the function libraries of a snapshot into the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cmd/cli/transfer/cluster.h"

namespace synchrodb::cli::transfer {

// The name in the first line of a library's code.
std::string library_name(const std::string& code);

class LibraryCopier {
 public:
  LibraryCopier(Cluster& cluster, Progress& progress, const std::vector<std::string>& codes);

  // The names that the cluster has with other code.
  std::vector<std::string> conflicts() const;
  std::size_t size() const { return wanted_.size(); }
  // The names of the cluster's libraries that the snapshot lacks.
  std::set<std::string> others() const;
  // Deletes those libraries, except for `kept`.
  void remove_others(const std::set<std::string>& kept);
  // Loads those that are missing or differ. Names each that the cluster refuses; returns how many.
  std::uint64_t load();

 private:
  using Libraries = std::map<std::string, std::string>;  // code by name

  static Libraries by_name(const std::vector<std::string>& codes);

  Cluster& cluster_;
  Progress& progress_;
  Libraries wanted_;
  Libraries held_;
  std::set<std::string> ambiguous_;
};

}  // namespace synchrodb::cli::transfer
