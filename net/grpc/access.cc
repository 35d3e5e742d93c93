#include "net/grpc/access.h"

#include <string_view>

#include "engine/acl/secrets.h"
#include "net/grpc/statuses.h"

namespace synchrodb::net {
namespace {

constexpr std::string_view kScheme = "Bearer ";

}  // namespace

bool is_this_machine(std::string_view peer) {
  for (const char* own : {"ipv4:127.", "ipv6:%5B::1%5D:", "ipv6:[::1]:", "ipv6:%5B::ffff:127.",
                          "ipv6:[::ffff:127.", "unix:"}) {
    if (peer.starts_with(own)) return true;
  }
  return false;
}

std::optional<grpc::Status> Access::refuses(grpc::ServerContext& context) const {
  if (password_.empty()) {
    if (!only_this_machine_ || is_this_machine(context.peer())) return {};
    return not_executed(
        context, grpc::StatusCode::PERMISSION_DENIED,
        "synchrodb-grpc is running in protected mode: without a password (requirepass) it "
        "serves its own machine only. Set one, or turn protected-mode off if nobody else "
        "can connect");
  }
  const auto& metadata = context.client_metadata();
  const auto given = metadata.find("authorization");
  if (given == metadata.end()) {
    return not_executed(context, grpc::StatusCode::UNAUTHENTICATED,
                        "a password is needed, as metadata: authorization: Bearer PASSWORD");
  }
  const std::string_view words(given->second.data(), given->second.size());
  if (words.starts_with(kScheme) && equal_secrets(password_, words.substr(kScheme.size()))) {
    return {};
  }
  return not_executed(context, grpc::StatusCode::UNAUTHENTICATED, "the password is wrong");
}

}  // namespace synchrodb::net
