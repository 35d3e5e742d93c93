#include "engine/placement/session_place.h"

namespace synchrodb {

std::vector<std::string> SessionPlace::command() const {
  const ShardStep step{.kind = ShardStep::Kind::kMoveSession,
                       .attempt = moves,
                       .transaction = {group, {session, first}},
                       .number = for_commit ? 1U : 0U};
  return step.command();
}

std::optional<SessionPlace> SessionPlace::asked_by(const ShardStep& step) {
  if (step.kind != ShardStep::Kind::kMoveSession) return std::nullopt;
  const auto& [group, name] = step.transaction;
  return SessionPlace{group, name.session, step.attempt, name.sequence, step.number != 0};
}

// In an array, since a refusal's bulk is a Layout.
Reply SessionPlace::refusal() const {
  const Reply detail = Reply::array(replies_of(Reply::bulk(command().back())));
  return Refusal{Refusal::Why::kSessionMoved, detail}.reply();
}

std::optional<SessionPlace> SessionPlace::in(const Reply& reply) {
  const std::optional<Refusal> refusal = Refusal::in(reply);
  if (!refusal || refusal->why != Refusal::Why::kSessionMoved) return std::nullopt;
  const Reply& detail = refusal->detail;
  const bool sound = detail.kind() == Reply::Kind::kArray && detail.elements().size() == 1 &&
                     detail.elements()[0].kind() == Reply::Kind::kBulk;
  const auto step = sound ? ShardStep::decode(detail.elements()[0].text()) : std::nullopt;
  return step ? asked_by(*step) : std::nullopt;
}

}  // namespace synchrodb
