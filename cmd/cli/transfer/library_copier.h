// Brings the function libraries of a snapshot into the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cmd/cli/transfer/cluster.h"

namespace synchrodb::cli::transfer {

class LibraryCopier {
 public:
  LibraryCopier(Cluster& cluster, Progress& progress, const std::vector<std::string>& codes);

  // The names that the cluster has with other code.
  std::vector<std::string> conflicts() const;
  // Deletes the cluster's libraries that the snapshot lacks.
  void remove_others();
  // Loads those that are missing or differ. Names each that the cluster refuses; returns how many.
  std::uint64_t load();

 private:
  using Libraries = std::map<std::string, std::string>;  // code by name

  static Libraries by_name(const std::vector<std::string>& codes);

  Cluster& cluster_;
  Progress& progress_;
  Libraries wanted_;
  Libraries held_;
};

}  // namespace synchrodb::cli::transfer
