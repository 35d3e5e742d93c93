#include "net/rpc/database_watch.h"

#include <string_view>
#include <utility>

namespace synchrodb::net {
namespace {

capnp::Data::Reader bytes(std::string_view text) {
  return {reinterpret_cast<const kj::byte*>(text.data()), text.size()};
}

using Batch = WatchCursor::Batch;

void fill(wire::Change::Builder out, const Batch::Item& item) {
  out.setIndex(item.entry->index.value);
  out.setVersion(version_of(item));
  if (item.change == nullptr) return out.setCleared();
  const RememberedChange& change = *item.change;
  if (change.gone) return out.setDeleted(bytes(change.key));
  auto record = out.initPut();
  record.setKey(bytes(change.key));
  record.setValue(bytes(change.value));
  record.setVersion(change.version);
  record.setExpiryMs(change.expiry_ms);
  out.setValueOmitted(change.value_omitted);
}

wire::Watcher::Reason wire_reason(Watcher::End reason) {
  switch (reason) {
    case Watcher::End::kFellBehind:
      return wire::Watcher::Reason::FELL_BEHIND;
    case Watcher::End::kNoLeader:
      return wire::Watcher::Reason::NO_LEADER;
    case Watcher::End::kShutdown:
      break;
  }
  return wire::Watcher::Reason::SHUTDOWN;
}

class RpcWatcher final : public Watcher {
 public:
  RpcWatcher(Loop& loop, wire::Watcher::Client client) : loop_(loop), client_(kj::mv(client)) {}
  ~RpcWatcher() noexcept override {}  // `= default` would inherit KJ's noexcept(false)

  bool tell(const Batch& batch, const LogPosition& position, Duration timeout) override {
    auto request = client_.changesRequest();
    auto changes = request.initChanges(static_cast<unsigned>(batch.items.size()));
    for (unsigned i = 0; i < changes.size(); ++i) fill(changes[i], batch.items[i]);
    request.setUpTo(position.front().value);
    request.setGroup(static_cast<std::uint32_t>(batch.group.value));
    write_position(position, request.initPosition(static_cast<unsigned>(position.size())));
    return is_answered(request, timeout);
  }

  void end(End reason, const char* why, Duration timeout) override {
    auto request = client_.endRequest();
    request.setReason(wire_reason(reason));
    request.setWhy(why);
    is_answered(request, timeout);
  }

 private:
  template <class Request>
  bool is_answered(Request& request, Duration timeout) {
    try {
      loop_.await(
          loop_.timer().timeoutAfter(timeout.ns * kj::NANOSECONDS, request.send().ignoreResult()));
    } catch (const kj::Exception&) {
      return false;
    }
    return true;
  }

  Loop& loop_;
  wire::Watcher::Client client_;
};

// What the client holds.
class Handle final : public wire::Watch::Server {
 public:
  explicit Handle(std::unique_ptr<WatchHandle> watch) : watch_(std::move(watch)) {}

 private:
  std::unique_ptr<WatchHandle> watch_;
};

}  // namespace

void write_position(const LogPosition& position, capnp::List<std::uint64_t>::Builder out) {
  for (unsigned i = 0; i < out.size(); ++i) out.set(i, position[i].value);
}

std::unique_ptr<Watcher> make_watcher(Loop& loop, wire::Watcher::Client client) {
  return std::make_unique<RpcWatcher>(loop, kj::mv(client));
}

wire::Watch::Client make_watch_capability(std::unique_ptr<WatchHandle> handle) {
  return kj::heap<Handle>(std::move(handle));
}

}  // namespace synchrodb::net
