#include "engine/sharding/node_report.h"

#include <utility>

namespace synchrodb {
namespace {

void put_led_group(const LedGroup& group, std::string& out) {
  put_varint(group.term.value, out);
  put_varint(group.commit.value, out);
  put_string(encode_configuration(group.members), out);
  put_varint(group.settled ? 1 : 0, out);
  put_varint(group.keys, out);
  put_varint(group.bytes, out);
}

LedGroup read_led_group(ByteReader& in) {
  const Term term{in.varint()};
  const Index commit{in.varint()};
  std::optional<Configuration> members = decode_configuration(in.string());
  if (!members) in.fail();
  return {term,        commit,     std::move(members).value_or(Configuration{}), in.varint() != 0,
          in.varint(), in.varint()};
}

}  // namespace

std::string NodeReport::encode() const {
  std::string out;
  put_varint(node.value, out);
  labels.put(out);
  put_varint(used_bytes, out);
  put_varint(max_bytes, out);
  put_nodes(silent, out);
  put_varint(led.size(), out);
  for (const auto& [id, group] : led) {
    put_varint(id.value, out);
    put_led_group(group, out);
  }
  put_varint(quotas.size(), out);
  for (const auto& [id, bytes] : quotas) {
    put_varint(id.value, out);
    put_varint(bytes, out);
  }
  put_varint(received_bytes, out);
  put_varint(volatile_log ? 1 : 0, out);
  put_varint(incarnation, out);
  put_varint(disk_stall_ms, out);
  put_varint(evictable_bytes, out);
  for (const auto& [id, group] : led) put_varint(group.evictable_bytes, out);
  if (disk.known()) disk.put(out);
  return out;
}

// A later release may append to it.
std::optional<NodeReport> NodeReport::decode(std::string_view bytes) {
  ByteReader in(bytes);
  NodeReport report{NodeId{in.varint()}, NodeLabels::read(in), in.varint(), in.varint(),
                    read_nodes(in)};
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const GroupId id = read_group(in);
    report.led[id] = read_led_group(in);
  }
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const GroupId id = read_group(in);
    report.quotas[id] = in.varint();
  }
  report.received_bytes = in.varint();
  report.volatile_log = in.varint() != 0;
  if (!in.at_end()) {
    report.incarnation = in.varint();
    report.disk_stall_ms = in.varint();
    report.evictable_bytes = in.varint();
    for (auto& [id, group] : report.led) group.evictable_bytes = in.varint();
  }
  if (!in.at_end()) report.disk = DiskReport::read(in);
  if (!in.ok() || !report.node) return std::nullopt;
  return report;
}

}  // namespace synchrodb
