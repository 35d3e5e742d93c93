// Database.Scan.
#pragma once

#include "net/client/database.h"
#include "net/grpc/answer_stream.h"
#include "net/grpc/synchrodb_v1.grpc.pb.h"

namespace synchrodb::net {

class ScanStream final : public AnswerStream<v1::ScanRequest, v1::ScanResponse> {
 public:
  // `most_patience`: for one answer of the cluster.
  ScanStream(StreamHost& host, Database& database, kj::Duration most_patience)
      : AnswerStream(host, Method::kScan), database_(database), most_patience_(most_patience) {}

 private:
  kj::Promise<grpc::Status> run() override;
  kj::Promise<grpc::Status> next_page();
  kj::Promise<grpc::Status> tell(ScanAnswer answer);

  Database& database_;
  kj::Duration most_patience_;
  KeysOf keys_;
  Freshness freshness_ = Freshness::kLinearizable;
  std::uint64_t cursor_ = 0;
  Position since_;          // at or before every state that was read; empty: none yet
  std::uint32_t told_ = 0;  // records
};

}  // namespace synchrodb::net
