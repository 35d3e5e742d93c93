#include "sim/systems/programs/supervisor/network/socket_options.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <expected>
#include <optional>
#include <tuple>

namespace synchrodb::supervisor {
namespace {

using OptionValue = std::expected<std::string, int>;

// `value`: nothing for the default. The real computer may have no IPv6, and then any value passes.
OptionValue try_option(int family, int type, int level, int name,
                       const std::optional<std::string>& value) {
  const bool is_of_v6 = family == AF_INET6 && level == IPPROTO_IPV6;
  const Fd real(::socket(is_of_v6 ? AF_INET6 : AF_INET, type | SOCK_CLOEXEC, 0));
  if (!real) return value.value_or(bytes_of(0));
  if (value && ::setsockopt(real.get(), level, name, value->data(),
                            static_cast<socklen_t>(value->size())) < 0) {
    return std::unexpected(errno);
  }
  std::array<char, 64> read{};
  socklen_t size = read.size();
  if (::getsockopt(real.get(), level, name, read.data(), &size) == 0)
    return std::string(read.data(), std::min<std::size_t>(size, read.size()));
  return value ? OptionValue(*value) : std::unexpected(errno);
}

const std::string& known_option(int family, int type, int level, int name,
                                const std::optional<std::string>& value) {
  constexpr std::size_t kMostKept = 1'000;
  static std::map<std::tuple<int, int, int, int, std::optional<std::string>>, OptionValue> known;
  if (known.size() > kMostKept) known.clear();
  const auto [found, is_new] = known.try_emplace({family, type, level, name, value});
  if (is_new) found->second = try_option(family, type, level, name, value);
  if (!found->second) throw CallError{found->second.error()};
  return *found->second;
}

// These decide what a run does, and the real kernel would round them by its own settings.
std::optional<std::string> independent_value(int name, const std::string& value) {
  constexpr unsigned kLargestBuffer = 4 << 20;
  constexpr unsigned kSmallestSendBuffer = 4'608;
  constexpr unsigned kSmallestReceiveBuffer = 2'304;
  if (name == SO_RCVTIMEO || name == SO_SNDTIMEO) return value.substr(0, sizeof(timeval));
  if (name != SO_SNDBUF && name != SO_RCVBUF) return std::nullopt;
  unsigned asked = 0;
  value.copy(reinterpret_cast<char*>(&asked), sizeof asked);
  return bytes_of(std::max(2 * std::min(asked, kLargestBuffer),
                           name == SO_SNDBUF ? kSmallestSendBuffer : kSmallestReceiveBuffer));
}

}  // namespace

void SocketOptions::set(int level, int name, const std::string& value) {
  const std::string checked = known_option(family_, type_, level, name, value);
  const auto own = level == SOL_SOCKET ? independent_value(name, value) : std::nullopt;
  values_.insert_or_assign({level, name}, own.value_or(checked));
}

const std::string& SocketOptions::get(int level, int name) const {
  const auto found = values_.find({level, name});
  return found != values_.end() ? found->second : known_option(family_, type_, level, name, {});
}

}  // namespace synchrodb::supervisor
