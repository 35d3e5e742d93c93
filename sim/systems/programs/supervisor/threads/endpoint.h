// The addresses of sockets. Machines reach each other by IPv4, and have IPv6 on their loopback.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

// With `is_v6`, the address 0 stands for ::, and 127.0.0.1 for ::1. An IPv4 address that is mapped
// into IPv6 is not `is_v6`.
struct Endpoint {
  std::uint32_t address = 0;
  std::uint16_t port = 0;
  bool is_v6 = false;

  bool operator==(const Endpoint&) const = default;
};

bool is_loopback(std::uint32_t address);
bool is_of_a_machine(std::uint32_t address);

// From a program's sockaddr, for a socket of this family. Nothing: it is an IPv6 address of another
// computer. Throws CallError.
std::optional<Endpoint> read_endpoint(const Thread& thread, Address address, std::uint64_t size,
                                      int family);
// As a sockaddr.
std::string bytes_of(Endpoint endpoint, int family);

}  // namespace synchrodb::supervisor
