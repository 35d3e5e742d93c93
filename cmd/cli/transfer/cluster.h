// The SynchroDB cluster of an import or export, through the node that -h and -p name.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cmd/cli/common/context.h"
#include "cmd/cli/transfer/peer.h"

namespace synchrodb::cli::transfer {

class Cluster : public Peer {
 public:
  using Page = std::function<void(std::uint64_t database, const std::vector<std::string>& names)>;

  // Refuses a server that is not SynchroDB, and a node that redirects clients.
  Cluster(const Context& context, Progress& progress);

  std::uint64_t count_keys();
  // The cluster's clock, by which keys expire.
  std::int64_t now_ms();
  // Gives every key that exists throughout, once. `page` may use the cluster.
  void scan(const Page& page);
  // For each name, whether such a key exists and lives for longer than `ms`.
  std::vector<bool> outlive(std::uint64_t database, const std::vector<std::string>& names,
                            std::int64_t ms);
  void remove(std::uint64_t database, const std::vector<std::string>& names);
  // The code of each function library.
  std::vector<std::string> libraries();
};

}  // namespace synchrodb::cli::transfer
