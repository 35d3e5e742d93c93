// Keeps an eye on a node's disk: how much room is left, and whether the data folder is still there.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "engine/env/env.h"
#include "engine/node/ballast.h"
#include "engine/placement/disk_report.h"
#include "engine/replica/replica.h"

namespace synchrodb {

// Destroyed after its fiber has unwound.
class DiskWatch {
 public:
  // Is told what is newly wrong with the disk, for people; empty: nothing is any more.
  using OnTrouble = std::function<void(const std::string& why)>;

  // All references outlive this. It is made before the storage recovers, which may need room.
  DiskWatch(Env& env, Storage& storage, const std::vector<Replica*>& replicas,
            OnTrouble on_trouble);

  // The node has recovered. `writer` outlives this. Never parks.
  void start(Writer& writer);

  DiskReport report() const;
  // Why the node can write nothing to its log, for people; empty: it can.
  std::string obstacle() const;

 private:
  void run();
  bool wait_for_room(std::uint64_t lacking);
  void tell_news();

  Env& env_;
  FreeSpace& space_;
  const std::vector<Replica*>& replicas_;
  OnTrouble on_trouble_;
  Ballast ballast_;
  Writer* writer_ = nullptr;  // null while the node recovers
  std::string told_;
};

}  // namespace synchrodb
