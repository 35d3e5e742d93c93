// What a leader checks before a request enters its log, so that a refused request is certainly not
// executed: memory, the feature level, and the initial voters of new groups.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/replica/admission/evictor.h"
#include "engine/replica/apply/applier.h"
#include "engine/replica/clients/accepted_request.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

class Preconditions {
 public:
  // All references outlive this. `feature_level`: the highest that this node knows.
  Preconditions(Buggify& buggify, Protocol& protocol, const StateMachine& state,
                const Applier& applier, const Evictor& evictor, std::uint32_t feature_level)
      : buggify_(buggify),
        protocol_(protocol),
        state_(state),
        applier_(applier),
        evictor_(evictor),
        feature_level_(feature_level) {}

  // Nothing: the write may be proposed. While memory is full, its scripts are forbidden to use
  // more. A write that may add far more than its size gets a ceiling.
  std::optional<ClientReply> check_write(AcceptedRequest& write) const;
  // The same for a blocking command.
  std::optional<ClientReply> check_blocking(const std::string& payload) const;

  // Proposes a higher level (engine/requests/feature_level.h): in the meta group once every member
  // knows it, and in the others once the meta group has it.
  void raise_feature_level_if_due(const Now& now);
  void set_meta_level(std::uint32_t level) { meta_level_ = level; }

 private:
  bool leads() const { return protocol_.status().role == Role::kLeader; }
  bool memory_is_full() const;
  std::uint64_t ceiling() const;
  bool outruns_eviction(const std::string& payload) const;
  std::string_view feature_gated(const std::string& payload) const;
  ClientReply refuse_feature_gated(std::string_view command) const;
  bool has_stale_voters(const std::string& plan_payload) const;

  Buggify& buggify_;
  Protocol& protocol_;
  const StateMachine& state_;
  const Applier& applier_;
  const Evictor& evictor_;
  std::uint32_t feature_level_;
  std::uint32_t meta_level_ = 0;
  Proposed level_proposed_;  // the entry that carries the last proposed level
};

}  // namespace synchrodb
