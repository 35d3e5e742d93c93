// The commands that a source executes after its snapshot: its replication stream. They are spooled
// to a temporary file as they arrive, so that the source does not have to buffer them.
#pragma once

#include <kj/async-io.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/transfer/failure.h"
#include "cmd/cli/transfer/files.h"
#include "cmd/cli/transfer/link.h"
#include "engine/resp/parser.h"

namespace synchrodb::cli::transfer {

struct Change {
  std::uint64_t database = 0;
  std::vector<std::string> words;  // the first in lower case
  std::int64_t offset = 0;         // in the replication stream, of the command's end
};

class ChangeFeed {
 public:
  // Takes over a link that has received the snapshot at `offset`.
  ChangeFeed(Link& link, kj::Timer& timer, std::int64_t offset);

  // For the commands before the first SELECT. A replica's snapshot names it.
  void start_in(std::uint64_t database) { database_ = database; }

  // Valkey holds up CLUSTER SETSLOT until each replica of version 8 or later has acknowledged it.
  // From here on the feed passes for an older one, so that it cannot make a resharding fail.
  void pass_for_valkey_7() { report_ = {"REPLCONF", "version", "7.2.4", "ACK"}; }

  // Why the connection has ended; empty while it lasts.
  const std::string& broken() const { return broken_; }
  // The offset of the last byte that has arrived.
  std::int64_t received() const { return received_; }
  // Closes the connection, so that received() stands still.
  void disconnect(std::string why);
  // After disconnect(), takes over a link on which the stream goes on behind received().
  void resume(Link& link);

  // The next command that changes data, if one has arrived. MULTI and EXEC are dropped.
  std::optional<Change> next();

  // Of what next() has passed.
  std::int64_t offset() const { return offset_; }
  std::uint64_t waiting_bytes() const { return spool_.size() - read_; }
  // Tells the source that all up to offset() is applied.
  void acknowledge() { acknowledged_ = offset_; }

 private:
  kj::Promise<void> receive();
  kj::Promise<void> report();
  bool refill();

  kj::Timer& timer_;
  std::string peer_;
  kj::Own<kj::AsyncIoStream> stream_;
  std::string input_;
  std::vector<std::string> report_{"REPLCONF", "ACK"};  // without the offset
  std::string output_;
  TemporaryFile spool_;
  std::uint64_t read_ = 0;
  RequestParser parser_;
  std::uint64_t database_ = 0;
  std::int64_t offset_;
  std::int64_t received_;
  std::int64_t acknowledged_ = 0;
  std::string broken_;
  std::optional<Failure> spool_failure_;
  kj::Promise<void> running_ = nullptr;
};

}  // namespace synchrodb::cli::transfer
