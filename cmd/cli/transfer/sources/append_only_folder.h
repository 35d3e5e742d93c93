// The files that Redis 7 and Valkey keep with `appendonly yes`: a manifest, which names a base and
// the files of commands that follow it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/transfer/snapshot.h"

namespace synchrodb::cli::transfer {

// The manifest, if `path` is a folder, a manifest, or a file that a manifest beside it names.
// Throws for a folder without exactly one manifest.
std::optional<std::filesystem::path> find_manifest(const std::string& path);

class AppendOnlyFolder {
 public:
  AppendOnlyFolder(Progress& progress, std::filesystem::path manifest);

  // The data that Redis would load. Throws if a file is missing, truncated or damaged.
  std::unique_ptr<Snapshot> load();
  // How many kinds of commands load() has named as impossible to replay.
  std::uint64_t refused_commands() const { return refused_commands_; }
  // Throws if a server has written to the folder since load().
  void require_unchanged() const;

 private:
  Progress& progress_;
  std::filesystem::path manifest_;
  std::vector<std::filesystem::path> paths_;  // in the order of loading
  std::vector<std::uint64_t> sizes_;
  std::uint64_t refused_commands_ = 0;
};

}  // namespace synchrodb::cli::transfer
