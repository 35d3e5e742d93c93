// A responder that can be told from others.
#pragma once

#include <memory>

#include "engine/env/transport.h"

namespace synchrodb {

struct NumberedResponder final : Responder {
  explicit NumberedResponder(int its_number) : number(its_number) {}
  void reply(ClientReply&&) override {}
  int number;
};

// 0: there is none.
inline int number_of(const std::unique_ptr<Responder>& responder) {
  return responder ? dynamic_cast<const NumberedResponder&>(*responder).number : 0;
}

}  // namespace synchrodb
