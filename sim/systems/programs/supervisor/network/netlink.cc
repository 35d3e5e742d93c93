#include "sim/systems/programs/supervisor/network/netlink.h"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <span>

namespace synchrodb::supervisor {
namespace {

template <class Header>
Header header_of(std::span<const char> bytes) {
  Header header{};
  std::memcpy(&header, bytes.data(), std::min(bytes.size(), sizeof header));
  return header;
}

// An address has the time of its creation. The IPv6 settings of an interface have a time and a
// random delay, and a tunnel has a random address.
bool differs_between_runs(unsigned message, unsigned attribute) {
  return message == RTM_NEWADDR ? attribute == IFA_CACHEINFO
                                : attribute == IFLA_AF_SPEC || attribute == IFLA_PERM_ADDRESS;
}

// Such an attribute keeps its size, and becomes one of the type 0, which programs skip.
void blank_attributes(unsigned message, std::span<char> rest) {
  for (;;) {
    const auto attribute = header_of<rtattr>(rest);
    if (attribute.rta_len < sizeof attribute || attribute.rta_len > rest.size()) return;
    if (differs_between_runs(message, attribute.rta_type)) {
      std::ranges::fill(rest.first(attribute.rta_len).subspan(sizeof attribute.rta_len), '\0');
    }
    rest = rest.subspan(std::min<std::size_t>(RTA_ALIGN(attribute.rta_len), rest.size()));
  }
}

void blank_messages(std::span<char> rest) {
  for (;;) {
    const auto message = header_of<nlmsghdr>(rest);
    if (message.nlmsg_len < sizeof message || message.nlmsg_len > rest.size()) return;
    const std::size_t fixed =
        sizeof message +
        (message.nlmsg_type == RTM_NEWADDR ? sizeof(ifaddrmsg) : sizeof(ifinfomsg));
    const bool known = message.nlmsg_type == RTM_NEWADDR || message.nlmsg_type == RTM_NEWLINK;
    if (known && message.nlmsg_len > fixed) {
      blank_attributes(message.nlmsg_type, rest.first(message.nlmsg_len).subspan(fixed));
    }
    rest = rest.subspan(std::min<std::size_t>(NLMSG_ALIGN(message.nlmsg_len), rest.size()));
  }
}

}  // namespace

bool is_netlink(const Fd& socket) {
  int family = AF_UNSPEC;
  socklen_t size = sizeof family;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_DOMAIN, &family, &size);
  return family == AF_NETLINK;
}

Attempt receive_from_netlink(Thread& thread, iovec buffer) {
  const long result = thread.execute();
  if (result > 0) {
    // With MSG_TRUNC, the result is the size of the whole message.
    std::string bytes = thread.gather({buffer}, 0, static_cast<std::size_t>(result));
    blank_messages(bytes);
    thread.write(reinterpret_cast<Address>(buffer.iov_base), bytes);
  }
  return thread.answer(result);
}

}  // namespace synchrodb::supervisor
