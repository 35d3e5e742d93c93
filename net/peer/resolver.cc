#include "net/peer/resolver.h"

#include <kj/debug.h>
#include <netdb.h>

#include <cstring>
#include <utility>

#include "net/peer/host_lookup.h"

namespace synchrodb::net {
namespace {

constexpr kj::Duration kAnswerLifetime = 500 * kj::MILLISECONDS;
// For a new answer, where there is an old one: the host may have moved.
constexpr kj::Duration kLookupGrace = 200 * kj::MILLISECONDS;
constexpr kj::Duration kSlowLookup = 1 * kj::SECONDS;
constexpr kj::Duration kLongestLookup = 60 * kj::SECONDS;
constexpr kj::Duration kBetweenComplaints = 60 * kj::SECONDS;

// The exception has the C library's words, not its code.
bool is_lookup_error(const kj::Exception& failure, int code) {
  return std::strstr(failure.getDescription().cStr(), gai_strerror(code)) != nullptr;
}

kj::Exception lookup_failure(const std::string& address, const std::string& what) {
  return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__,
                       kj::str("the DNS lookup of ", address.c_str(), " ", what.c_str()));
}

}  // namespace

Resolver::Resolver(kj::AsyncIoContext& io) : io_(io), timer_(io.provider->getTimer()) {}

kj::Promise<Resolver::Address> Resolver::resolve(const std::string& address) {
  Entry& entry = entries_[address];
  const bool known = entry.known.get() != nullptr;
  if (known && timer_.now() < entry.fresh_until) return entry.known->clone();
  if (!entry.under_way) look_up(address, entry);
  kj::Promise<void> waited = entry.lookup.addBranch();
  if (known) waited = waited.exclusiveJoin(timer_.atTime(entry.begun + kLookupGrace));
  return waited.then([&entry]() -> kj::Promise<Address> {
    if (entry.known.get() != nullptr) return entry.known->clone();
    return kj::cp(KJ_ASSERT_NONNULL(entry.failure));
  });
}

void Resolver::prefetch(const std::string& address) {
  Entry& entry = entries_[address];
  if (entry.known.get() == nullptr && !entry.under_way) look_up(address, entry);
}

bool Resolver::is_pending(const std::string& address) const {
  const auto found = entries_.find(address);
  return found != entries_.end() && found->second.under_way && found->second.known.get() == nullptr;
}

void Resolver::look_up(const std::string& address, Entry& entry) {
  entry.under_way = true;
  entry.begun = timer_.now();
  auto overdue = timer_.afterDelay(kSlowLookup)
                     .then([this, address, &entry] {
                       tell(address, entry, "is slow");
                       return timer_.atTime(entry.begun + kLongestLookup);
                     })
                     .then([address]() -> kj::Promise<Address> {
                       return lookup_failure(address, "timed out");
                     });
  auto answered = [this, &entry](Address found) {
    entry.under_way = false;
    entry.known = kj::mv(found);
    entry.fresh_until = timer_.now() + kAnswerLifetime;
  };
  auto failed = [this, address, &entry](kj::Exception&& failure) {
    entry.under_way = false;
    if (is_lookup_error(failure, EAI_NONAME) || is_lookup_error(failure, EAI_NODATA))
      entry.known = nullptr;
    if (entry.known.get() != nullptr) tell(address, entry, "failed");
    entry.failure = is_lookup_error(failure, EAI_AGAIN)
                        ? lookup_failure(address, "failed: no name server answers")
                        : kj::mv(failure);
  };
  entry.lookup = kj::evalNow([&] { return look_up_host(io_, address); })
                     .exclusiveJoin(kj::mv(overdue))
                     .then(kj::mv(answered), kj::mv(failed))
                     .fork();
}

void Resolver::tell(const std::string& address, Entry& entry, const std::string& what) {
  if (timer_.now() < entry.quiet_until) return;
  entry.quiet_until = timer_.now() + kBetweenComplaints;
  on_trouble("the DNS lookup of " + address + " " + what +
             (entry.known.get() != nullptr ? ": its last known address is used"
                                           : ": waiting for the name server"));
}

}  // namespace synchrodb::net
