// Large writes on their way into a leader's log, in parts (engine/requests/request_parts.h).
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "consensus/protocol.h"
#include "engine/env/transport.h"
#include "engine/replica/clients/pending.h"
#include "engine/requests/command.h"

namespace synchrodb {

// One after the other, as few parts uncommitted at a time as keep the disks busy: what others write
// meanwhile waits for no more than those. Until its last part is in the log, a write is certainly
// not executed.
class LargeWrites {
 public:
  // Both outlive this. `part_bytes`: of a request in one entry; `writes` waits for the last parts.
  LargeWrites(Protocol& protocol, PendingWrites& writes, std::size_t part_bytes)
      : protocol_(protocol), writes_(writes), part_bytes_(part_bytes) {}

  bool is_large(std::size_t payload_bytes) const { return payload_bytes > part_bytes_; }

  // Refuses it if too many bytes wait.
  void add(const Now& now, std::string payload, std::unique_ptr<Responder> responder,
           std::optional<RequestName> name);
  // Whoever waits for the request of this name, in place of `responder`, who does from now on. Null
  // if it is not here, and `responder` as it was.
  std::unique_ptr<Responder> replace(const RequestName& name,
                                     std::unique_ptr<Responder>& responder);

  // Proposes as many parts as there is room for, and answers whoever waits in vain.
  void propose(const Now& now);
  // Instead, while a long command runs: that time does not count as a wait for room.
  void postpone(const Now& now);
  // When propose() is due even if nothing happens.
  Instant deadline() const;

  std::size_t size() const { return waiting_.size(); }

 private:
  struct Write {
    std::string payload;
    std::unique_ptr<Responder> responder;
    std::optional<RequestName> name;
    Instant until;  // it has moved on by then, or is refused
    std::size_t proposed = 0;
  };

  // Whether the first one is done with, in or out of the log; else it waits for room.
  bool advance(const Now& now);
  bool has_room(const ProtocolStatus& status);
  void refuse_late(const Now& now);
  void remove(std::deque<Write>::iterator write);

  Protocol& protocol_;
  PendingWrites& writes_;
  std::size_t part_bytes_;
  std::deque<Write> waiting_;
  std::size_t waiting_bytes_ = 0;
  Term term_;                    // of the parts of the first one that are in the log
  std::deque<Index> under_way_;  // parts that may be uncommitted
};

}  // namespace synchrodb
