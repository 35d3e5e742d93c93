#include "net/rpc/database_watch.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "engine/env/sync.h"

namespace synchrodb::net {
namespace {

constexpr Duration kSignOfLife = seconds(1);
constexpr Duration kLeaderPatience = seconds(5);
constexpr kj::Duration kWatcherPatience = 30 * kj::SECONDS;
constexpr kj::Duration kFarewellPatience = 5 * kj::SECONDS;

capnp::Data::Reader bytes(std::string_view text) {
  return {reinterpret_cast<const kj::byte*>(text.data()), text.size()};
}

using Batch = WatchCursor::Batch;

WatchCursor make_cursor(const DatabaseParts& parts, KeyRange range, LogPosition after) {
  const auto completed = [&parts](GroupId group) {
    const Replica* replica = parts.replica(group);
    return replica != nullptr ? std::optional(replica->completed()) : std::nullopt;
  };
  auto wanted = [range = std::move(range)](std::string_view key) { return range.contains(key); };
  return {parts.histories, completed, std::move(wanted), std::move(after)};
}

void fill(wire::Change::Builder out, const Batch::Item& item) {
  out.setIndex(item.entry->index.value);
  const bool puts = item.change != nullptr && !item.change->gone;
  out.setVersion(puts ? item.change->version : item.entry->version);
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

}  // namespace

void write_position(const LogPosition& position, capnp::List<std::uint64_t>::Builder out) {
  for (unsigned i = 0; i < out.size(); ++i) out.set(i, position[i].value);
}

// One watch. Shared by its fiber and by the capability that the client holds.
class Watching {
 public:
  Watching(WatchRegistry& registry, WatchCursor cursor, wire::Watcher::Client watcher)
      : registry_(registry),
        parts_(registry.parts_),
        cursor_(std::move(cursor)),
        watcher_(kj::mv(watcher)),
        news_(parts_.loop) {}

  ~Watching() { std::erase(registry_.sleeping_, this); }

  // The fiber's body; returns when the watch is over.
  void run();
  void wake() { news_.set(); }
  void drop() {
    dropped_ = true;
    wake();
  }

 private:
  struct End {
    wire::Watcher::Reason reason;
    const char* why;
  };

  std::optional<End> reason_to_end();
  bool knows_all_leaders() const;
  // False: the watcher is gone, or has not answered.
  bool tell(const Batch& batch);
  void say_farewell(const End& end);
  void sleep(Instant until);

  WatchRegistry& registry_;
  const DatabaseParts& parts_;
  WatchCursor cursor_;
  wire::Watcher::Client watcher_;
  Event news_;
  Instant told_;  // when the watcher last heard of us
  Instant leader_seen_;
  bool dropped_ = false;
};

void Watching::run() {
  told_ = leader_seen_ = monotonic_now();
  while (!dropped_) {
    if (const auto end = reason_to_end()) return say_farewell(*end);
    const Batch batch = cursor_.next();
    if (batch.items.empty()) {
      if (!batch.caught_up) sleep_until(parts_.loop, monotonic_now());  // others' turn
      if (monotonic_now() < told_ + kSignOfLife) {
        if (batch.caught_up) sleep(told_ + kSignOfLife);
        continue;
      }
    }
    if (!tell(batch)) return;
  }
}

std::optional<Watching::End> Watching::reason_to_end() {
  if (registry_.closed()) {
    return End{wire::Watcher::Reason::SHUTDOWN, "the node shuts down"};
  }
  if (cursor_.fell_behind()) {
    return End{wire::Watcher::Reason::FELL_BEHIND,
               "the changes that come next are not remembered any more"};
  }
  const Instant now = monotonic_now();
  if (knows_all_leaders()) leader_seen_ = now;
  if (now - leader_seen_ > kLeaderPatience) {
    return End{wire::Watcher::Reason::NO_LEADER, "the node has known no leader for 5 seconds"};
  }
  return std::nullopt;
}

bool Watching::knows_all_leaders() const {
  for (GroupId group = kMetaGroup; parts_.replica(group) != nullptr; group = group.next()) {
    if (!parts_.replica(group)->protocol().status().leader) return false;
  }
  return true;
}

bool Watching::tell(const Batch& batch) {
  auto request = watcher_.changesRequest();
  auto changes = request.initChanges(static_cast<unsigned>(batch.items.size()));
  for (unsigned i = 0; i < changes.size(); ++i) fill(changes[i], batch.items[i]);
  const LogPosition& position = cursor_.position();
  request.setUpTo(position.front().value);
  request.setGroup(static_cast<std::uint32_t>(batch.group.value));
  write_position(position, request.initPosition(static_cast<unsigned>(position.size())));
  try {
    parts_.loop.await(
        parts_.loop.timer().timeoutAfter(kWatcherPatience, request.send().ignoreResult()));
  } catch (const kj::Exception&) {
    return false;
  }
  told_ = monotonic_now();
  return true;
}

void Watching::say_farewell(const End& end) {
  auto request = watcher_.endRequest();
  request.setReason(end.reason);
  request.setWhy(end.why);
  try {
    parts_.loop.await(
        parts_.loop.timer().timeoutAfter(kFarewellPatience, request.send().ignoreResult()));
  } catch (const kj::Exception&) {
    return;  // who does not hear it sees the connection end
  }
}

void Watching::sleep(Instant until) {
  registry_.sleeping_.push_back(this);
  news_.wait(until);
  std::erase(registry_.sleeping_, this);
}

// ---- The registry ------------------------------------------------------------------------------

namespace {

// What the client holds.
class Handle final : public wire::Watch::Server {
 public:
  explicit Handle(std::shared_ptr<Watching> watching) : watching_(std::move(watching)) {}
  ~Handle() noexcept(false) { watching_->drop(); }

 private:
  std::shared_ptr<Watching> watching_;
};

}  // namespace

WatchRegistry::WatchRegistry(const DatabaseParts& parts) : parts_(parts) {
  parts_.histories.on_news([this] {
    for (Watching* watching : std::exchange(sleeping_, {})) watching->wake();
  });
}

WatchRegistry::~WatchRegistry() {
  parts_.histories.on_news([] {});
}

bool WatchRegistry::remembers(const LogPosition& position) const {
  return !make_cursor(parts_, {}, position).fell_behind();
}

wire::Watch::Client WatchRegistry::start(KeyRange range, LogPosition after,
                                         wire::Watcher::Client watcher,
                                         std::function<void()> ended) {
  auto watching = std::make_shared<Watching>(
      *this, make_cursor(parts_, std::move(range), std::move(after)), kj::mv(watcher));
  parts_.histories.set_readers(++count_);
  // Counted while the fiber lives, however it ends.
  auto over = std::shared_ptr<void>(nullptr, [this, ended = std::move(ended)](void*) {
    parts_.histories.set_readers(--count_);
    ended();
  });
  parts_.loop.spawn("watch", [watching, over] { watching->run(); });
  return kj::heap<Handle>(std::move(watching));
}

void WatchRegistry::shut_down() {
  closed_ = true;
  for (Watching* watching : std::exchange(sleeping_, {})) watching->wake();
}

}  // namespace synchrodb::net
