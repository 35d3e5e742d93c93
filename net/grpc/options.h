// What a user can choose about one `synchrodb-grpc`.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "engine/server/host/log_level.h"
#include "net/client/dialer.h"
#include "net/grpc/database_rpc.h"

namespace synchrodb::net {

struct GrpcOptions {
  std::vector<Destination> nodes = {{"127.0.0.1", 17379}};
  std::vector<std::string> bind = {"127.0.0.1"};
  std::uint16_t port = 7479;
  std::vector<std::string> http_bind;  // empty: as bind
  std::uint16_t http_port = 27479;     // 0: off

  std::string requirepass;  // of the cluster, and of clients
  std::string user;         // whose password that is; empty: the default user
  bool protected_mode = true;

  std::string tls_cert_file;  // empty: no TLS
  std::string tls_key_file;
  std::string tls_ca_cert_file;
  bool tls_auth_clients = false;
  DialOptions dial;  // how nodes are reached

  RpcLimits limits;
  std::uint64_t max_connection_age_s = 0;  // 0: for ever

  LogLevel loglevel = LogLevel::kInfo;
  LogFormat log_format = LogFormat::kText;
  std::string logfile;  // empty: standard error

  std::vector<std::string> notes;  // for the log: variables that were ignored
};

// From flags, environment and file. An exit code: the program has said what there was to say.
std::variant<GrpcOptions, int> parse_grpc_options(int argc, char** argv);

}  // namespace synchrodb::net
