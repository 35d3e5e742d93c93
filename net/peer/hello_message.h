// A Hello as Cap'n Proto carries it.
#pragma once

#include <string_view>

#include "engine/server/peers/hello.h"
#include "engine/wire/node.capnp.h"

namespace synchrodb::net {

inline std::string_view as_view(capnp::Data::Reader data) {
  return {reinterpret_cast<const char*>(data.begin()), data.size()};
}

void write_hello(wire::Hello::Builder out, const Hello& hello);
// Reads one address more than check_hello() allows, at most.
Hello read_hello(wire::Hello::Reader in);

}  // namespace synchrodb::net
