// Kubernetes gives every pod a variable NAME_PORT=tcp://ADDRESS:PORT for each service NAME. That of
// a service called synchrodb-rpc, say, has the name of an option's variable.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace synchrodb::net {

// If the variable is of that kind, and so to be ignored: a sentence for the log.
inline std::optional<std::string> note_on_service_variable(const std::string& name,
                                                           std::string_view value) {
  if (!name.ends_with("_PORT")) return std::nullopt;
  for (const char* scheme : {"tcp://", "udp://", "sctp://"}) {
    if (!value.starts_with(scheme)) continue;
    return "environment variable " + name + " describes a service (" + scheme + "), and is ignored";
  }
  return std::nullopt;
}

}  // namespace synchrodb::net
