// Serves Redis clients: connections, and what the commands about connections may do to
// them. One fiber a connection.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/connection/connection.h"
#include "engine/server/clients/client_memory.h"
#include "engine/server/commands/server_commands.h"
#include "engine/server/host/client_stream.h"
#include "engine/server/host/host.h"
#include "engine/server/options/server_options.h"

namespace synchrodb {

// Counted since the start, or since reset.
struct RespCounters {
  std::uint64_t connections = 0;
  std::uint64_t rejected = 0;
  std::uint64_t commands = 0;
  std::uint64_t input_bytes = 0;
  std::uint64_t output_bytes = 0;
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;
  std::uint64_t protocol_errors = 0;
  std::uint64_t tls_failures = 0;
  std::uint64_t http_requests = 0;
  std::uint64_t closed_idle = 0;
  std::uint64_t closed_output_limit = 0;
  std::uint64_t closed_unknown_outcome = 0;
  std::uint64_t evicted = 0;
};

class RespServer {
 public:
  // Where a command belongs when followers do not forward: the reply, or nothing to go on.
  using Redirect = std::function<std::optional<Reply>(const ClientState& client,
                                                      const std::vector<std::string>& argv)>;

  // All outlive the server. `options` changes under CONFIG SET.
  RespServer(Host& host, Gateway& gateway, ServerCommands& commands, const ServerOptions& options,
             Redirect redirect, NodeId node);
  ~RespServer();

  // The reply that a new client is turned away with; empty: it may come in. `pending`: connections
  // that were let in and are not served yet. Counts the client either way.
  std::string_view refusal(bool from_loopback, std::size_t pending);
  // Serves a client that may come in, until it leaves or must. From a fiber of its own.
  void serve(std::unique_ptr<ClientStream> stream, ClientOrigin origin);
  bool accepting() const { return accepting_; }
  // No new connections are accepted from now on.
  void stop_accepting() { accepting_ = false; }
  // No connection begins on more input from now on: it is closed instead.
  void stop_serving() { serving_ = false; }
  // Clients that wait for something to take, as BLPOP does, are told that this server ends.
  void end_waits();
  // Whether a request of any connection is under way; one that just waits, as WAIT does, is not.
  bool busy() const;

  // By id. The pointers live until the caller parks.
  std::vector<ClientState*> clients() const;
  std::size_t client_count() const { return connections_.size(); }
  // The connection's fiber unwinds soon; one that closes itself does so after its reply.
  void close(ClientState& client);
  // Its state says that a command that waits is to end.
  void notify(ClientState& client);
  ClientStream::Peer peer_of(const ClientState& client) const;

  RespCounters& counters() { return counters_; }
  Host& host() const { return host_; }

 private:
  friend class RespConnection;

  void evict(ClientState& client, std::size_t bytes);

  Host& host_;
  Gateway& gateway_;
  std::unique_ptr<WriteCombiner> combiner_;
  ServerCommands& commands_;
  const ServerOptions& options_;
  Redirect redirect_;
  ClientMemory memory_;
  std::map<std::uint64_t, class RespConnection*> connections_;
  std::uint64_t last_id_;
  bool accepting_ = true;
  bool serving_ = true;
  RespCounters counters_;
};

}  // namespace synchrodb
