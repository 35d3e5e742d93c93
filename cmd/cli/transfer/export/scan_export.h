// An export by SCAN and DUMP, and the check that its keys are of one moment.
//
// A second scan must find the same keys with the same versions, so each key had its exported value
// all the time between the scans. The keys are also counted in that time, which finds one that both
// scans have missed because it was renamed. Expiry is no write: the check leaves out the keys that
// have expired by its end.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/export/export_file.h"

namespace synchrodb::cli::transfer {

class ScanExport {
 public:
  // All outlive this. `skipped` is as for Cluster::scan.
  ScanExport(Cluster& cluster, Progress& progress, std::span<const SlotRange> skipped)
      : cluster_(cluster), progress_(progress), skipped_(skipped) {}

  void copy_to(ExportFile& file);
  // Comes after copy_to(). False: the cluster was written to.
  bool is_of_one_moment();

 private:
  struct Fingerprint {
    std::int64_t expiry_ms;
    std::uint64_t hash;
  };

  // A null `file` means the second scan.
  void read_page(std::uint64_t database, std::span<const std::string> names, ExportFile* file);
  // Empty if the user may not read versions. The values are compared then.
  std::vector<std::int64_t> read_versions(Link& link, std::span<const std::string> names);
  void record(const Fingerprint& fingerprint);
  std::uint64_t sum_of_unexpired(std::int64_t now_ms);

  Cluster& cluster_;
  Progress& progress_;
  std::span<const SlotRange> skipped_;
  std::vector<std::string> libraries_;
  std::uint64_t scanned_ = 0;
  bool has_versions_ = true;
  // The first scan adds each key's hash, and the second subtracts it. Those of keys that expire are
  // kept apart, in a file once they are many.
  std::uint64_t sum_ = 0;
  std::string expiring_;
  std::optional<TemporaryFile> expiring_file_;
};

}  // namespace synchrodb::cli::transfer
