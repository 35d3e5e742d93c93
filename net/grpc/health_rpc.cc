#include "net/grpc/health_rpc.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/grpc/synchrodb_v1.grpc.pb.h"
#include "net/grpc/unary_call.h"

namespace synchrodb::net {
namespace {

using grpc::health::v1::Health;
using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

constexpr std::size_t kHealthBytes = std::size_t{16} << 20;

HealthCheckResponse::ServingStatus health_of(const std::string& service, bool serving) {
  if (!service.empty() && service != v1::Database::service_full_name()) {
    return HealthCheckResponse::SERVICE_UNKNOWN;
  }
  return serving ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING;
}

}  // namespace

class HealthRpc::Watch final : public AnswerStream<HealthCheckRequest, HealthCheckResponse> {
 public:
  explicit Watch(HealthRpc& health)
      : AnswerStream(health.streams_, Method::kWatch), health_(health) {}

 private:
  kj::Promise<grpc::Status> run() override {
    const auto status = health_of(request().service(), health_.serving_);
    if (told_ != status) {
      told_ = status;
      HealthCheckResponse response;
      response.set_status(status);
      return write(response).then([this] { return run(); });
    }
    if (health_.closed_) {
      return grpc::Status(grpc::StatusCode::UNAVAILABLE, "the server shuts down");
    }
    return health_.changed_.addBranch().then([this] { return run(); });
  }

  HealthRpc& health_;
  std::optional<HealthCheckResponse::ServingStatus> told_;
};

HealthRpc::HealthRpc(Poller& poller, kj::Timer& timer, std::size_t most_watches)
    : budget_(most_watches, kHealthBytes), streams_{poller, anybody_, budget_, statistics_, timer} {
  notify_watches();
}

void HealthRpc::accept() {
  using Check = TypedCall<HealthCheckRequest, HealthCheckResponse>;
  const auto check = [this](Check& call) {
    // No budget counts the request, so it is not kept while the answer waits for its reader.
    const auto status = health_of(std::exchange(call.request, {}).service(), serving_);
    if (status == HealthCheckResponse::SERVICE_UNKNOWN) {
      return call.finish({grpc::StatusCode::NOT_FOUND, "there is no such service"});
    }
    call.response.set_status(status);
    call.finish(grpc::Status::OK);
  };
  Check::accept(
      {streams_.poller, std::bind_front(&Health::AsyncService::RequestCheck, &service_), check});
  Watch::accept({std::bind_front(&Health::AsyncService::RequestWatch, &service_),
                 [this] { return std::make_unique<Watch>(*this); }});
}

void HealthRpc::set_serving(bool serving) {
  serving_ = serving && !closed_;
  notify_watches();
}

void HealthRpc::close() {
  closed_ = true;
  set_serving(false);
}

void HealthRpc::notify_watches() {
  if (change_.get() != nullptr) change_->fulfill();
  auto paf = kj::newPromiseAndFulfiller<void>();
  change_ = kj::mv(paf.fulfiller);
  changed_ = paf.promise.fork();
}

}  // namespace synchrodb::net
