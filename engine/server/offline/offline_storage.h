// The storage of a node on which no server runs.
#pragma once

#include <memory>

#include "engine/server/options/server_options.h"
#include "engine/storage/storage.h"

namespace synchrodb {

// For a fiber. The disk outlives it.
class OfflineStorage {
 public:
  OfflineStorage(Disk& disk, const ServerOptions& options);

  // What it found, of the server's group. Once, before anything else.
  Result<DurableState> recover();
  Storage& storage() { return *storage_; }

 private:
  class NoFaults final : public Buggify {
   public:
    bool buggify(const char*) override { return false; }
  };

  NoFaults buggify_;
  Observer observer_;
  std::unique_ptr<Storage> storage_;
};

}  // namespace synchrodb
