// Database.Watch.
#pragma once

#include <cstddef>

#include "net/client/database.h"
#include "net/grpc/answer_stream.h"
#include "net/grpc/synchrodb_v1.grpc.pb.h"

namespace synchrodb::net {

// What all watches share.
struct Watches {
  Database& database;
  std::size_t most;
  kj::ForkedPromise<void> closing = nullptr;  // the server shuts down
  std::size_t count = 0;
};

class WatchStream final : public AnswerStream<v1::WatchRequest, v1::WatchResponse> {
 public:
  WatchStream(StreamHost& host, Watches& watches)
      : AnswerStream(host, Method::kWatch), watches_(watches) {}
  ~WatchStream() noexcept override;

 private:
  kj::Promise<grpc::Status> run() override;
  kj::Promise<grpc::Status> follow();
  kj::Promise<grpc::Status> tell(WatchedChanges news);
  // As many of the changes from `next` on as a message takes, then the rest.
  kj::Promise<void> tell_from(std::size_t next);

  Watches& watches_;
  kj::Own<DatabaseWatch> watch_;  // null: it has not begun
  WatchedChanges news_;           // what is being told
  kj::TimePoint last_told_ = kj::origin<kj::TimePoint>();
};

}  // namespace synchrodb::net
