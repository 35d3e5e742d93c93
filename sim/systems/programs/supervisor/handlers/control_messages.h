// The ancillary data of datagrams, which sendmsg() takes and recvmsg() gives.
#pragma once

#include <sys/socket.h>

#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/calls.h"

namespace synchrodb::supervisor {

struct ControlMessage {
  int level;
  int type;
  std::string data;
};
using ControlMessages = std::vector<ControlMessage>;

// Those that the socket's options ask for.
ControlMessages control_messages_of(const Socket& socket, const Datagram& datagram);

// Fills the message's buffer with what fits, and sets its length and MSG_CTRUNC.
void put_control_messages(const Thread& thread, const ControlMessages& control, msghdr& message);

// What the socket's options and the msghdr at `header`, if there is one, choose. Throws CallError.
HeaderFields header_to_send(const Thread& thread, const Socket& socket, Address header, bool is_v6);

}  // namespace synchrodb::supervisor
