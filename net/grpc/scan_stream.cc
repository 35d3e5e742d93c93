#include "net/grpc/scan_stream.h"

#include <algorithm>
#include <utility>

#include "net/grpc/messages.h"
#include "net/grpc/patience.h"
#include "net/grpc/statuses.h"

namespace synchrodb::net {

kj::Promise<grpc::Status> ScanStream::run() {
  for (const Result<>& ok :
       {known(request()), known(request().from()), known(request().from().since())}) {
    if (!ok) return status_of_error(ok.error(), context());
  }
  Result<KeysOf> keys = read_range(request().range());
  if (!keys) return status_of_error(keys.error(), context());
  const Result<Freshness> freshness = read_consistency(request().consistency());
  if (!freshness) return status_of_error(freshness.error(), context());
  keys_ = std::move(keys).value();
  freshness_ = freshness.value();
  cursor_ = request().from().cursor();
  since_ = read_position(request().from().since(), request().from().since().index() != 0);
  return next_page();
}

kj::Promise<grpc::Status> ScanStream::next_page() {
  CallOptions call;
  call.timeout = patience_for(context(), most_patience_);
  const std::uint32_t limit = request().limit() == 0 ? 0 : request().limit() - told_;
  constexpr std::uint32_t kMaxOfOneAnswer = 10'000;  // database.capnp
  return database_
      .scan(keys_, cursor_, std::min(limit, kMaxOfOneAnswer), request().keys_only(), freshness_,
            call)
      .then([this](ScanAnswer answer) { return tell(std::move(answer)); });
}

kj::Promise<grpc::Status> ScanStream::tell(ScanAnswer answer) {
  if (!answer.ok()) return status_of(answer, context());
  cursor_ = answer.cursor;
  if (since_.empty()) since_ = std::move(answer.position);
  if (since_.empty()) since_ = {answer.group == 1 ? answer.index : 0};
  if (const std::size_t at = answer.group - 1; at < since_.size()) {
    since_[at] = std::min(since_[at], answer.index);
  }
  told_ += static_cast<std::uint32_t>(answer.records.size());
  v1::ScanResponse page;
  page.mutable_records()->Reserve(static_cast<int>(answer.records.size()));
  for (KeyRecord& record : answer.records) write_record(std::move(record), *page.add_records());
  write_position(since_, *page.mutable_since());
  if (cursor_ != 0) {
    page.mutable_next()->set_cursor(cursor_);
    *page.mutable_next()->mutable_since() = page.since();
  }
  return write(std::move(page)).then([this]() -> kj::Promise<grpc::Status> {
    const bool enough = request().limit() != 0 && told_ >= request().limit();
    if (cursor_ == 0 || enough) return grpc::Status::OK;
    return next_page();
  });
}

}  // namespace synchrodb::net
