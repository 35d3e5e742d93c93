// Turns "host:port" into addresses, also while the name servers are slow or down.
#pragma once

#include <kj/async-io.h>

#include <functional>
#include <map>
#include <string>

namespace synchrodb::net {

// A lookup goes on when its callers give up, and its answer serves the next ones. While a later
// lookup is slow or fails, the last answer is used (RFC 8767), unless the name is said not to
// exist. Belongs to the thread of `io`, which outlives it; it outlives its promises.
class Resolver {
 public:
  using Address = kj::Own<kj::NetworkAddress>;

  explicit Resolver(kj::AsyncIoContext& io);
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // Without an earlier answer, it waits as long as the C library does, up to a minute.
  kj::Promise<Address> resolve(const std::string& address);
  // Begins the lookup of an address that has had no answer, for a later resolve().
  void prefetch(const std::string& address);
  // Whether resolve() would wait for a lookup that is under way.
  bool is_pending(const std::string& address) const;

  // Told of a lookup that is slow, or whose failure is passed over, in a sentence that names the
  // address. At most once a minute for each.
  std::function<void(const std::string&)> on_trouble = [](const std::string&) {};

 private:
  struct Entry {
    Address known;  // null: no answer yet
    kj::Maybe<kj::Exception> failure = nullptr;
    bool under_way = false;
    kj::TimePoint begun = kj::origin<kj::TimePoint>();
    kj::TimePoint fresh_until = kj::origin<kj::TimePoint>();
    kj::TimePoint quiet_until = kj::origin<kj::TimePoint>();
    kj::ForkedPromise<void> lookup = nullptr;
  };

  void look_up(const std::string& address, Entry& entry);
  void tell(const std::string& address, Entry& entry, const std::string& what);

  kj::AsyncIoContext& io_;
  kj::Timer& timer_;
  std::map<std::string, Entry> entries_;
};

}  // namespace synchrodb::net
