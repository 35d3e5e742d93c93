#include "sim/systems/programs/supervisor/handlers/control_messages.h"

#include <netinet/in.h>

#include <algorithm>
#include <cstdint>

namespace synchrodb::supervisor {
namespace {

// The numbers by which a version of IP names the fields of its header.
struct FieldNames {
  int level;
  int hops_option;
  int hops_message;
  int traffic_class;
};
constexpr FieldNames kFieldsOfV4{IPPROTO_IP, IP_TTL, IP_TTL, IP_TOS};
constexpr FieldNames kFieldsOfV6{IPPROTO_IPV6, IPV6_UNICAST_HOPS, IPV6_HOPLIMIT, IPV6_TCLASS};

// -1 asks for the default.
void choose_field(int& field, int value) {
  if (value < -1 || value > UINT8_MAX) throw CallError{EINVAL};
  if (value != -1) field = value;
}

}  // namespace

ControlMessages control_messages_of(const Socket& socket, const Datagram& datagram) {
  constexpr int kLoopbackInterface = 1;
  const bool is_v6 = datagram.to.is_v6;
  ControlMessages control;
  const auto add = [&](int level, int option, int type, const auto& value) {
    if (socket.options.is_on(level, option)) control.push_back({level, type, bytes_of(value)});
  };
  // A server that is bound to all addresses asks which of them a datagram was sent to.
  in6_pktinfo information{{}, kLoopbackInterface};
  bytes_of(datagram.to, AF_INET6)
      .copy(reinterpret_cast<char*>(&information.ipi6_addr), sizeof(in6_addr),
            offsetof(sockaddr_in6, sin6_addr));
  add(IPPROTO_IPV6, IPV6_RECVPKTINFO, IPV6_PKTINFO, information);
  if (is_v6) {
    add(IPPROTO_IPV6, IPV6_RECVHOPLIMIT, IPV6_HOPLIMIT, datagram.header.hop_limit);
    add(IPPROTO_IPV6, IPV6_RECVTCLASS, IPV6_TCLASS, datagram.header.traffic_class);
  } else {
    const in_addr address{htonl(datagram.to.address)};
    add(IPPROTO_IP, IP_PKTINFO, IP_PKTINFO, in_pktinfo{kLoopbackInterface, address, address});
    add(IPPROTO_IP, IP_RECVTTL, IP_TTL, datagram.header.hop_limit);
    add(IPPROTO_IP, IP_RECVTOS, IP_TOS, static_cast<std::uint8_t>(datagram.header.traffic_class));
  }
  return control;
}

// As on Linux, the last message is cut short if at least its header fits.
void put_control_messages(const Thread& thread, const ControlMessages& control, msghdr& message) {
  std::string bytes;
  for (const auto& [level, type, data] : control) {
    const std::size_t room = message.msg_controllen - bytes.size();
    const std::size_t length = std::min(CMSG_LEN(data.size()), room);
    if (length < CMSG_LEN(data.size())) message.msg_flags |= MSG_CTRUNC;
    if (room < sizeof(cmsghdr)) break;
    std::string one = bytes_of(cmsghdr{length, level, type}) + data;
    one.resize(std::min(CMSG_SPACE(data.size()), room));
    bytes += one;
  }
  if (!bytes.empty()) thread.write(reinterpret_cast<Address>(message.msg_control), bytes);
  message.msg_controllen = bytes.size();
}

HeaderFields header_to_send(const Thread& thread, const Socket& socket, Address header,
                            bool is_v6) {
  constexpr std::size_t kMostControlBytes = 128 << 10;  // net.core.optmem_max
  const FieldNames& names = is_v6 ? kFieldsOfV6 : kFieldsOfV4;
  HeaderFields fields;
  fields.hop_limit = socket.options.value(names.level, names.hops_option, fields.hop_limit);
  fields.traffic_class = socket.options.value(names.level, names.traffic_class, 0);
  const msghdr message = header == 0 ? msghdr{} : thread.get<msghdr>(header);
  if (message.msg_controllen > kMostControlBytes) throw CallError{ENOBUFS};
  const auto start = reinterpret_cast<Address>(message.msg_control);
  for (std::size_t at = 0; at + sizeof(cmsghdr) <= message.msg_controllen;) {
    const auto each = thread.get<cmsghdr>(start + at);
    if (each.cmsg_len < sizeof each || each.cmsg_len > message.msg_controllen - at)
      throw CallError{EINVAL};
    const bool is_of_hops = each.cmsg_type == names.hops_message;
    if (each.cmsg_level == names.level && (is_of_hops || each.cmsg_type == names.traffic_class)) {
      const Address data = start + at + sizeof each;
      const bool is_byte = !is_v6 && !is_of_hops && each.cmsg_len == CMSG_LEN(1);
      if (!is_byte && each.cmsg_len != CMSG_LEN(sizeof(int))) throw CallError{EINVAL};
      choose_field(is_of_hops ? fields.hop_limit : fields.traffic_class,
                   is_byte ? thread.get<std::uint8_t>(data) : thread.get<int>(data));
    }
    at += CMSG_ALIGN(each.cmsg_len);
  }
  return fields;
}

}  // namespace synchrodb::supervisor
