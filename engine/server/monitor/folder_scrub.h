// A node's check of its data folder, for `cluster verify`. It runs in a fiber of its own, and the
// node that compares the replicas asks for the result until there is one.
#pragma once

#include <string>
#include <vector>

#include "engine/base/codec.h"
#include "engine/health/comparison.h"
#include "engine/server/folder/data_folder.h"
#include "engine/storage/file_scrub.h"

namespace synchrodb {

struct ServerParts;

struct FolderReport {
  bool running = false;
  std::string unchecked = {};  // why some files were not seen; it follows "the node, which"
  std::vector<Comparison::DamagedFile> damaged = {};

  void put(std::string& out) const;
  static FolderReport read(ByteReader& in);
};

class FolderScrub {
 public:
  // `parts` and the folder's disks outlive this.
  FolderScrub(const ServerParts& parts, DataFolder folder);

  // Does nothing while a check runs. The node must have recovered. Never parks.
  void begin();
  // Of the latest check. Never parks.
  FolderReport report() const;

 private:
  void run();
  storage::ScrubPace pace();
  storage::ScrubResult find_damage();
  Result<> check_identity_files(std::vector<storage::FileDamage>& damaged) const;
  void find_missing_snapshots(std::vector<storage::FileDamage>& damaged);

  const ServerParts& parts_;
  DataFolder folder_;
  FolderReport report_;
  Instant last_turn_;
};

}  // namespace synchrodb
