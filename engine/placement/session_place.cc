#include "engine/placement/session_place.h"

#include "engine/placement/shard_operation.h"

namespace synchrodb {

// In an array, since a refusal's bulk is a Layout.
Reply SessionPlace::refusal() const {
  const Reply detail =
      Reply::array(replies_of(Reply::bulk(shard_command(shard_ops::MoveSession{*this}).back())));
  return Refusal{Refusal::Why::kSessionMoved, detail}.reply();
}

std::optional<SessionPlace> SessionPlace::in(const Reply& reply) {
  const std::optional<Refusal> refusal = Refusal::in(reply);
  return refusal ? in(*refusal) : std::nullopt;
}

std::optional<SessionPlace> SessionPlace::in(const Refusal& refusal) {
  if (refusal.why != Refusal::Why::kSessionMoved) return std::nullopt;
  const Reply& detail = refusal.detail;
  const bool sound = detail.kind() == Reply::Kind::kArray && detail.elements().size() == 1 &&
                     detail.elements()[0].kind() == Reply::Kind::kBulk;
  const auto operation = sound ? decode_shard_operation(detail.elements()[0].text()) : std::nullopt;
  const auto* moved = operation_as<shard_ops::MoveSession>(operation);
  return moved != nullptr ? std::optional(moved->to) : std::nullopt;
}

}  // namespace synchrodb
