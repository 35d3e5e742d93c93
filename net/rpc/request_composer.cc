#include "net/rpc/request_composer.h"

#include <fmt/format.h>

#include <cmath>
#include <limits>
#include <utility>

#include "net/rpc/database_requests.h"

namespace synchrodb::net {
namespace {

// Beyond it a relative expiry might not fit when it becomes absolute.
constexpr std::uint64_t kMaxExpiryMs = std::uint64_t{1} << 60;

}  // namespace

void RequestComposer::fail(const std::string& why) {
  if (!error_) error_ = Error{ErrorCode::kInvalid, why};
}

Result<Request> RequestComposer::finish() && {
  if (error_) return std::move(*error_);
  return std::move(request_);
}

std::string RequestComposer::key(capnp::Data::Reader key) {
  if (key.size() == 0) fail("key: it is empty");
  if (key.size() > kMaxKeyBytes) {
    fail("key: it has " + std::to_string(key.size()) + " bytes, more than 65536");
    return {};
  }
  return take(key);
}

std::string RequestComposer::take(capnp::Data::Reader bytes) {
  bytes_ += bytes.size();
  if (bytes_ <= kMaxCallBytes) return text_of(bytes);
  fail("the call carries more than " + std::to_string(kMaxCallBytes) + " bytes of keys and values");
  return {};
}

bool RequestComposer::count_elements(std::size_t count) {
  elements_ += count;
  if (elements_ <= kMaxElements) return true;
  fail("the call sends and asks for more than " + std::to_string(kMaxElements) +
       " elements: use several");
  return false;
}

std::uint32_t RequestComposer::limit(std::uint32_t asked, std::uint32_t unless_said) {
  const std::uint32_t limit = asked == 0 ? unless_said : asked;
  count_elements(limit);
  return limit;
}

std::string RequestComposer::real(double number, std::string_view what) {
  if (std::isnan(number)) fail(std::string(what) + ": it is not a number");
  return fmt::format("{}", number);  // the shortest: HINCRBYFLOAT would keep 0.10000000000000001
}

void RequestComposer::get(const std::string& key) {
  command({"GET", key});
  version(key);
  command({"PEXPIRETIME", key});
}

std::string RequestComposer::expiry_ms(std::uint64_t after) {
  if (after == 0) fail("expiry: it must be positive");
  if (after > kMaxExpiryMs) fail("expiry: it is too far away");
  return std::to_string(after);
}

std::string RequestComposer::expiry_ms(std::int64_t at) {
  return expiry_ms(at > 0 ? static_cast<std::uint64_t>(at) : 0);
}

void RequestComposer::put(const std::string& key, std::string value, wire::Expiry::Reader expiry) {
  Argv set{"SET", key, std::move(value)};
  switch (expiry.which()) {
    case wire::Expiry::NONE:
      break;
    case wire::Expiry::KEEP:
      set.emplace_back("KEEPTTL");
      break;
    case wire::Expiry::AFTER_MS:
      set.insert(set.end(), {"PX", expiry_ms(expiry.getAfterMs())});
      break;
    case wire::Expiry::AT_MS:
      set.insert(set.end(), {"PXAT", expiry_ms(expiry.getAtMs())});
      break;
    default:
      fail("expiry: not supported by this server");
  }
  command(std::move(set));
  // The entry's own index is the new version; after a repetition only the session still knows it.
  version(key);
}

void RequestComposer::expire(const std::string& key, wire::Expiry::Reader expiry) {
  switch (expiry.which()) {
    case wire::Expiry::NONE:
      return command({"PERSIST", key});
    case wire::Expiry::KEEP:
      return fail("expiry: to keep it is no change");
    case wire::Expiry::AFTER_MS:
      return command({"PEXPIRE", key, expiry_ms(expiry.getAfterMs())});
    case wire::Expiry::AT_MS:
      return command({"PEXPIREAT", key, expiry_ms(expiry.getAtMs())});
  }
  fail("expiry: not supported by this server");
}

void RequestComposer::require(const std::string& key, wire::Condition::Reader condition) {
  Argv require{std::string(kRequireCommand), key};
  switch (condition.which()) {
    case wire::Condition::ALWAYS:
      return;
    case wire::Condition::ABSENT:
      require.emplace_back("ABSENT");
      break;
    case wire::Condition::PRESENT:
      require.emplace_back("PRESENT");
      break;
    case wire::Condition::VALUE:
      require.insert(require.end(), {"VALUE", value(condition.getValue())});
      break;
    case wire::Condition::VERSION:
      if (condition.getVersion() > std::uint64_t{std::numeric_limits<std::int64_t>::max()}) {
        return fail("condition: there is no such version");
      }
      require.insert(require.end(), {"VERSION", std::to_string(condition.getVersion())});
      break;
    default:
      return fail("condition: not supported by this server");
  }
  command(std::move(require));
}

}  // namespace synchrodb::net
