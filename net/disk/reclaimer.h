// Closes descriptors on a thread of its own. The last close of a removed file frees its blocks,
// which for a large one takes as long as a hundred syncs and can hold up the syncs of other files.
// So such a file is first truncated in steps, unless it has another name or somebody has it open.
#pragma once

#include <cerrno>

#include "net/disk/posix_file.h"
#include "net/loop/worker_thread.h"

namespace synchrodb::net {

class Reclaimer {
 public:
  // Returns at once. Any thread.
  void close(Descriptor fd);

  // Calls `attempt`, which returns an errno. If it finds no space, calls it once more after all
  // that was given to close() is closed: a disk is not full of files that have been removed.
  // Blocks: any thread but the loop's.
  template <class Attempt>
  int with_room(const Attempt& attempt) {
    const int error = attempt();
    if (error != ENOSPC && error != EDQUOT) return error;
    wait();
    return attempt();
  }

 private:
  void wait();

  WorkerThread thread_{"disk-reclaim"};
};

}  // namespace synchrodb::net
