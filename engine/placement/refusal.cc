#include "engine/placement/refusal.h"

#include <utility>
#include <vector>

namespace synchrodb {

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
  for (const Why why : {Why::kElsewhere, Why::kRequeue, Why::kSessionMoved}) {
    const std::vector<Reply>& parts = reply.elements();
    if (parts.size() == 2 && parts[0] == Reply::integer(static_cast<std::int64_t>(why))) {
      return Refusal{why, parts[1]};
    }
  }
  return Refusal{};
}

}  // namespace synchrodb
