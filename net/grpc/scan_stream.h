// Database.Scan.
#pragma once

#include "net/grpc/answer_stream.h"
#include "net/grpc/synchrodb_v1.pb.h"

namespace synchrodb::net {

class ScanStream final : public AnswerStream<v1::ScanResponse> {
 public:
  // The request must outlive the stream, as gRPC has it.
  ScanStream(StreamHost& host, grpc::CallbackServerContext& context, const v1::ScanRequest& request)
      : AnswerStream(host, Method::kScan, context), request_(request) {}

 private:
  kj::Promise<grpc::Status> run() override;
  kj::Promise<grpc::Status> next_page();
  kj::Promise<grpc::Status> tell(ScanAnswer answer);

  const v1::ScanRequest& request_;
  KeysOf keys_;
  Freshness freshness_ = Freshness::kLinearizable;
  std::uint64_t cursor_ = 0;
  Position since_;          // at or before every state that was read; empty: none yet
  std::uint32_t told_ = 0;  // records
};

}  // namespace synchrodb::net
