// One connection of a Redis client. Private to this folder.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/connection/connection.h"
#include "engine/resp/parser.h"
#include "engine/resp/printer.h"
#include "engine/server/clients/deliveries.h"
#include "engine/server/clients/resp_server.h"
#include "engine/server/host/client_stream.h"

namespace synchrodb {

// Made and destroyed by its own fiber.
class RespConnection {
 public:
  RespConnection(RespServer& server, std::unique_ptr<ClientStream> stream, ClientOrigin origin,
                 std::uint64_t id);
  ~RespConnection();
  RespConnection(const RespConnection&) = delete;
  RespConnection& operator=(const RespConnection&) = delete;

  // Until the client leaves, or must. Ends by cancellation, too.
  void run();

  ClientState& client() { return client_; }
  const ClientStream& stream() const { return *stream_; }
  Fiber* fiber() const { return fiber_; }
  bool busy() const { return busy_ || !stream_->drained(); }
  // Whether a command waits for something to take, or is taking it: that ends by itself, soon after
  // notify() if the client's state says so.
  bool takes() const { return takes_; }
  void notify() {
    if (news_ != nullptr) news_->set();
  }

 private:
  // How the reply to a command is to be sent, if it is.
  struct Manner {
    bool sent;
    RespVersion version;
  };

  // When the client has been idle for too long, if nothing happens until then.
  Instant idle_deadline() const;
  std::size_t receive();
  void serve_what_came();
  // Answers what the parser would not take.
  void refuse();
  void let_client_read();
  void handle(const std::span<const std::string_view>& words);
  void close_http();
  // `waits`: Session::may_wait.
  void execute(std::vector<std::string>&& argv, bool waits);
  void execute_data(std::vector<std::string>&& argv, bool waits);
  void take(std::vector<std::string> argv);
  bool client_waits();
  void wait_while_paused(const std::vector<std::string>& argv);
  void note_manner();
  void add_waiting_messages();
  void await_counted();
  void close_subscriber(const char* why);
  // The client is to forget keys: it is told, or who listens for it.
  void tell_stale(const StaleKeys& stale);
  void push_stale(const StaleKeys& stale, bool for_another);
  void print_replies();
  void let_others_run();
  bool over_output_limit(std::size_t reply_bytes);
  void count_input();
  void count_replies();
  void send();
  std::size_t send_some(std::string_view bytes);
  void post();
  void let_deliver();
  bool must_close() const;

  RespServer& server_;
  Host& host_;
  std::shared_ptr<ClientStream> stream_;
  std::shared_ptr<Deliveries> deliveries_;
  Fiber* fiber_;
  ClientState client_;
  ClientMemory::Account memory_;
  TrackingClient tracking_;
  RequestParser parser_;
  Connection connection_;
  std::vector<Manner> manners_;
  std::string output_;
  std::size_t unprinted_bytes_ = 0;  // of the replies that print_replies() has taken
  std::size_t queued_bytes_ = 0;     // of the commands of the open transaction
  std::shared_ptr<Event> news_;      // for a command that waits; null: none has
  bool takes_ = false;
  bool busy_ = false;
  bool misunderstood_ = false;  // what the client sends cannot be told apart any more
};

}  // namespace synchrodb
