#include "engine/placement/step.h"

#include <utility>

#include "engine/requests/request_reader.h"

namespace synchrodb {

void put_transaction_id(const TransactionId& id, std::string& out) {
  put_varint(id.coordinator.value, out);
  put_varint(id.name.session.value, out);
  put_varint(id.name.sequence, out);
}

TransactionId read_transaction_id(ByteReader& in) {
  return {read_group(in), {SessionId{in.varint()}, in.varint()}};
}

std::vector<std::string> ShardStep::command() const {
  std::string out(1, static_cast<char>(kind));
  put_move(move, out);
  put_varint(attempt, out);
  put_transaction_id(transaction, out);
  put_varint(number, out);
  put_signed(stamp.ns, out);
  if (sealed) put_varint(sealed.value, out);
  return {std::string(kShardCommand), std::move(out)};
}

std::vector<std::string> ShardStep::command(std::string argument) const {
  std::vector<std::string> argv = command();
  argv.push_back(std::move(argument));
  return argv;
}

std::optional<ShardStep> ShardStep::decode(std::string_view bytes) {
  ByteReader in(bytes);
  ShardStep step{static_cast<Kind>(in.byte()), read_move(in), in.varint(),
                 read_transaction_id(in),      in.varint(),   WallTime{in.signed_varint()}};
  if (in.ok() && !in.at_end()) step.sealed = Index{in.varint()};
  const bool sound = in.ok() && in.at_end() && step.kind <= Kind::kFingerprint;
  return sound ? std::optional(step) : std::nullopt;
}

std::optional<ShardStep> step_in(std::string_view payload) {
  RequestHead head;
  ByteReader in(payload);
  const bool is_step =
      read_head(in, head) && in.varint() > 0 && in.varint() > 1 && in.string() == kShardCommand;
  return is_step ? ShardStep::decode(in.string()) : std::nullopt;
}

std::optional<ShardPlan> plan_in(std::string_view payload) {
  const std::optional<ShardStep> step = step_in(payload);
  if (!step || step->kind != ShardStep::Kind::kPlan) return std::nullopt;
  const Result<Request> request = decode(payload);
  if (!request || request.value().commands[0].size() != 3) return std::nullopt;
  return ShardPlan::decode(request.value().commands[0][2]);
}

std::string Layout::encode() const {
  std::string out;
  put_varint(groups, out);
  map.put(out);
  return out;
}

std::optional<Layout> Layout::decode(const Reply& bulk) {
  if (bulk.kind() != Reply::Kind::kBulk) return std::nullopt;
  ByteReader in(bulk.text());
  Layout layout{read_group(in).value, SlotMap::read(in)};
  return in.ok() && in.at_end() ? std::optional(std::move(layout)) : std::nullopt;
}

Reply Refusal::reply() const {
  return Reply::push({Reply::integer(static_cast<std::int64_t>(why)), detail});
}

std::optional<Refusal> Refusal::in(const Reply& reply) {
  if (!is(reply)) return std::nullopt;
  for (const Why why : {Why::kElsewhere, Why::kGiveBack, Why::kSessionMoved}) {
    const std::vector<Reply>& parts = reply.elements();
    if (parts.size() == 2 && parts[0] == Reply::integer(static_cast<std::int64_t>(why))) {
      return Refusal{why, parts[1]};
    }
  }
  return Refusal{};
}

}  // namespace synchrodb
