#include "net/grpc/watch_stream.h"

#include <utility>

#include "net/grpc/messages.h"
#include "net/grpc/statuses.h"

namespace synchrodb::net {
namespace {

constexpr kj::Duration kSignOfLife = 3 * kj::SECONDS;  // the schema promises one in five
// gRPC's clients refuse messages above 4 MiB unless told otherwise, and one entry of the log may
// have changed more than that.
constexpr std::size_t kMessageBytes = std::size_t{1} << 20;

}  // namespace

WatchStream::~WatchStream() noexcept {
  if (watch_.get() != nullptr) --watches_.count;
}

kj::Promise<grpc::Status> WatchStream::run() {
  for (const Result<>& ok : {known(request()), known(request().after())}) {
    if (!ok) return status_of_error(ok.error(), context());
  }
  Result<KeysOf> keys = read_range(request().range());
  if (!keys) return status_of_error(keys.error(), context());
  if (watches_.count >= watches_.most) {
    return grpc::Status(grpc::StatusCode::RESOURCE_EXHAUSTED, "there are too many watches");
  }
  ++watches_.count;
  news_.position = read_position(request().after(), request().has_after());
  watch_ =
      watches_.database.watch_after(std::move(keys).value(), news_.position, Quiet::kSignsOfLife);
  auto told = watch_->begun().then([this](std::uint64_t) {
    if (watch_->begun_after().empty()) return follow();  // refused: next() says why
    // A resumed watch may have begun behind a gap, which only its second message reports.
    if (!request().has_after()) news_.position = watch_->begun_after();
    return tell_from(0).then([this] { return follow(); });
  });
  return told.exclusiveJoin(watches_.closing.addBranch().then([] {
    return grpc::Status(grpc::StatusCode::UNAVAILABLE,
                        "the server shuts down: go on at another one, after the last position");
  }));
}

kj::Promise<grpc::Status> WatchStream::follow() {
  return watch_->next().then([this](WatchedChanges news) { return tell(std::move(news)); });
}

kj::Promise<grpc::Status> WatchStream::tell(WatchedChanges news) {
  if (!news.failed.empty()) {
    const auto code =
        news.unreachable ? grpc::StatusCode::UNAVAILABLE : grpc::StatusCode::INVALID_ARGUMENT;
    return not_executed(context(), code, news.failed);
  }
  const bool quiet = news.changes.empty() && !news.missed;
  if (quiet && timer().now() - last_told_ < kSignOfLife) return follow();
  news_ = std::move(news);
  return tell_from(0).then([this] { return follow(); });
}

kj::Promise<void> WatchStream::tell_from(std::size_t next) {
  v1::WatchResponse response;
  response.set_missed(news_.missed && next == 0);
  std::size_t bytes = 0;
  while (next < news_.changes.size() && bytes < kMessageBytes) {
    WatchedChange& change = news_.changes[next++];
    bytes += change.record.key.size() + change.record.value.size();
    write_change(std::move(change), *response.add_changes());
  }
  const bool rest = next < news_.changes.size();
  Position position = news_.position;
  // The entry of the next change is not told to its end.
  if (rest) position.at(news_.group - 1) = news_.changes[next].index - 1;
  write_position(position, *response.mutable_position());
  last_told_ = timer().now();
  auto written = write(std::move(response));
  if (!rest) return written;
  return written.then([this, next] { return tell_from(next); });
}

}  // namespace synchrodb::net
