#include "engine/health/survey.h"

#include <algorithm>
#include <utility>

namespace synchrodb {
namespace {

constexpr Duration kLongestIdleTime = seconds(1'000'000'000);

Duration read_idle_time(ByteReader& in) {
  return std::clamp(Duration{in.signed_varint()}, Duration{}, kLongestIdleTime);
}

void put_group_condition(const NodeCondition::Group& group, std::string& out) {
  put_varint(group.leads ? 1 : 0, out);
  put_varint(group.term.value, out);
  put_varint(group.last.value, out);
  put_string(encode_configuration(group.members), out);
  put_varint(group.slots, out);
  put_varint(group.keys, out);
  put_varint(group.bytes, out);
  put_varint(group.committed ? 1 : 0, out);
}

NodeCondition::Group read_group_condition(ByteReader& in) {
  const bool leads = in.varint() != 0;
  const Term term{in.varint()};
  const Index last{in.varint()};
  std::optional<Configuration> members = decode_configuration(in.string());
  if (!members) in.fail();
  return {leads,
          term,
          last,
          std::move(members).value_or(Configuration{}),
          std::min<std::uint64_t>(in.varint(), kHashSlots),
          in.varint(),
          in.varint(),
          in.varint() != 0};
}

void put_service(const NodeCondition::Service& service, std::string& out) {
  put_varint(service.options.size(), out);
  for (const auto& [name, value] : service.options) {
    put_string(name, out);
    put_string(value, out);
  }
  put_varint(service.clients, out);
  put_varint(service.max_clients, out);
  put_signed(service.time.ns, out);
  put_varint(service.wanted_groups, out);
  put_varint(service.wanted_copies, out);
}

NodeCondition::Service read_service(ByteReader& in) {
  NodeCondition::Service service;
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const std::string name(in.string());
    service.options[name] = in.string();
  }
  service.clients = in.varint();
  service.max_clients = in.varint();
  service.time = WallTime{in.signed_varint()};
  service.wanted_groups = in.varint();
  service.wanted_copies = in.varint();
  return service;
}

}  // namespace

std::string NodeCondition::encode() const {
  std::string out;
  labels.put(out);
  put_string(version, out);
  put_string(not_ready, out);
  put_varint(impaired ? 1 : 0, out);
  put_string(ignored_options, out);
  put_varint(used_bytes, out);
  put_varint(max_bytes, out);
  put_varint(can_evict ? 1 : 0, out);
  put_signed(slots_idle.ns, out);
  put_signed(replicas_idle.ns, out);
  put_nodes(disconnected, out);
  put_varint(following.size(), out);
  for (const auto& [id, follows] : following) {
    put_varint(id.value, out);
    put_varint(follows.term.value, out);
    put_varint(follows.leader.value, out);
  }
  put_varint(groups.size(), out);
  for (const auto& [id, group] : groups) {
    put_varint(id.value, out);
    put_group_condition(group, out);
  }
  disk.put(out);
  if (service) put_service(*service, out);
  return out;
}

// A later release may append to it.
std::optional<NodeCondition> NodeCondition::decode(std::string_view bytes) {
  ByteReader in(bytes);
  NodeCondition node{.labels = NodeLabels::read(in),
                     .version = std::string(in.string()),
                     .not_ready = std::string(in.string()),
                     .impaired = in.varint() != 0,
                     .ignored_options = std::string(in.string()),
                     .used_bytes = in.varint(),
                     .max_bytes = in.varint(),
                     .can_evict = in.varint() != 0,
                     .slots_idle = read_idle_time(in),
                     .replicas_idle = read_idle_time(in),
                     .disconnected = read_nodes(in)};
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const GroupId id = read_group(in);
    node.following[id] = {Term{in.varint()}, NodeId{in.varint()}};
  }
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const GroupId id = read_group(in);
    node.groups[id] = read_group_condition(in);
  }
  if (!in.at_end()) node.disk = DiskReport::read(in);
  if (!in.at_end()) node.service = read_service(in);
  if (!in.ok()) return std::nullopt;
  return node;
}

}  // namespace synchrodb
