#include "sim/systems/programs/supervisor/threads/endpoint.h"

#include <netinet/in.h>

namespace synchrodb::supervisor {

bool is_loopback(std::uint32_t address) {
  return address >> 24 == IN_LOOPBACKNET;
}

bool is_of_a_machine(std::uint32_t address) {
  return (address & 0xffff'0000) == sim::kMachineNetwork;
}

std::optional<Endpoint> read_endpoint(const Thread& thread, Address address, std::uint64_t size,
                                      int family) {
  constexpr socklen_t kWithoutScope = offsetof(sockaddr_in6, sin6_scope_id);
  const auto bytes = static_cast<socklen_t>(size);
  if (bytes < sizeof(sockaddr_in)) throw CallError{EINVAL};
  const auto four = thread.get<sockaddr_in>(address);
  if (four.sin_family == AF_INET)
    return Endpoint{ntohl(four.sin_addr.s_addr), ntohs(four.sin_port)};
  if (four.sin_family != family) throw CallError{EAFNOSUPPORT};
  if (bytes < kWithoutScope) throw CallError{EINVAL};
  const auto six = thread.get<in6_addr>(address + offsetof(sockaddr_in6, sin6_addr));
  const std::uint16_t port = ntohs(four.sin_port);
  if (IN6_IS_ADDR_V4MAPPED(&six)) return Endpoint{ntohl(six.s6_addr32[3]), port};
  if (IN6_IS_ADDR_LOOPBACK(&six)) return Endpoint{INADDR_LOOPBACK, port, true};
  if (IN6_IS_ADDR_UNSPECIFIED(&six)) return Endpoint{INADDR_ANY, port, true};
  return std::nullopt;
}

std::string bytes_of(Endpoint endpoint, int family) {
  if (family == AF_INET)
    return bytes_of(sockaddr_in{AF_INET, htons(endpoint.port), {htonl(endpoint.address)}, {}});
  sockaddr_in6 six{AF_INET6, htons(endpoint.port), 0, {}, 0};
  if (!endpoint.is_v6) {
    six.sin6_addr.s6_addr32[2] = htonl(0xffff);
    six.sin6_addr.s6_addr32[3] = htonl(endpoint.address);
  } else if (endpoint.address != INADDR_ANY) {
    six.sin6_addr = in6addr_loopback;
  }
  return bytes_of(six);
}

}  // namespace synchrodb::supervisor
