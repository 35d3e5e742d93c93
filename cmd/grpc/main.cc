// synchrodb-grpc: a cluster's keys for gRPC clients.
#include "net/grpc/grpc_server.h"
#include "net/grpc/options.h"

// Read by jemalloc when the program starts. Requests arrive on any of gRPC's threads, and each
// arena keeps what was freed in it for some seconds: with an arena per thread, a flood of large
// requests would leave a multiple of --max-memory resident.
extern "C" const char* malloc_conf;
const char* malloc_conf = "narenas:1,background_thread:true";

int main(int argc, char** argv) {
  using namespace synchrodb::net;
  const std::variant<GrpcOptions, int> parsed = parse_grpc_options(argc, argv);
  if (const int* code = std::get_if<int>(&parsed)) return *code;
  return run_grpc_server(std::get<GrpcOptions>(parsed));
}
