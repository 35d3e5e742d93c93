// Outcome of engine/wire/database.capnp as a plain struct: how one attempt ended at a node.
#pragma once

#include <cstdint>
#include <string>

#include "engine/typed_client/answer.h"

namespace synchrodb::typed {

// A hint: some slots, and the group that has them.
struct Route {
  std::uint32_t group = 0;  // 0: there is no hint
  std::uint16_t first_slot = 0;
  std::uint16_t last_slot = 0;
};

struct CallOutcome {
  Answer::Kind kind = Answer::Kind::kUnknown;
  Answer::Reason reason = Answer::Reason::kNone;  // of kNotExecuted
  std::string why = {};
  std::string leader = {};  // its RPC address; empty: unknown, or the node of an ok leads
  Route route = {};
  std::uint32_t kept_bytes = 0;  // what the session keeps besides the answer

  bool ok() const { return kind == Answer::Kind::kOk; }
  // Whether it is a refusal that every node would repeat.
  bool is_final() const {
    using Reason = Answer::Reason;
    return kind == Answer::Kind::kNotExecuted && reason != Reason::kNoLeader &&
           reason != Reason::kOverloaded && reason != Reason::kUpgrading &&
           reason != Reason::kSessionExpired;
  }
  // What it means to a program, if no other attempt was made.
  Answer answer() const { return {kind, why, is_final(), reason}; }
};

}  // namespace synchrodb::typed
