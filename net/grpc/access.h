// Who may call: the password, and protected mode, as the server has them.
#pragma once

#include <grpcpp/grpcpp.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace synchrodb::net {

// Whether a caller, as gRPC names it ("ipv4:127.0.0.1:1234", "ipv6:%5B::1%5D:1234", "unix:…"), is
// on this machine.
bool is_this_machine(std::string_view peer);

class Access {
 public:
  // `password`: empty where there is none; then `only_this_machine` keeps others out.
  Access(std::string password, bool only_this_machine)
      : password_(std::move(password)), only_this_machine_(only_this_machine) {}

  // Nothing: the caller may go on. Any thread.
  std::optional<grpc::Status> refuses(grpc::ServerContext& context) const;

 private:
  std::string password_;
  bool only_this_machine_;
};

}  // namespace synchrodb::net
