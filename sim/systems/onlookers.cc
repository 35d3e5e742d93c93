// Those who watch a world and must not change it: no event is scheduled, nothing is drawn and
// nothing fed to the digest for their sake.
#include "sim/systems/cluster_system.h"

namespace synchrodb::sim {
namespace {

GroupId group_of(const PacketView& packet) {
  if (packet.request != nullptr) return packet.request->group;
  if (packet.message == nullptr || packet.message->node_heartbeat != nullptr) return {};
  return packet.message->group;
}

}  // namespace

const char* ClusterSystem::type_of(const PacketView& packet) {
  if (packet.message != nullptr) return name_of_message(*packet.message);
  if (packet.kind == PacketKind::kRequest) return "request";
  return packet.kind == PacketKind::kReply ? "reply" : "";
}

void ClusterSystem::observe_messages() {
  if (!options_.messages) return;
  using Kind = Network::PacketEvent::Kind;
  network_.observe([this](const Network::PacketEvent& event) {
    MessageEvent told;
    told.kind = event.kind == Kind::kSent        ? MessageEvent::Kind::kSent
                : event.kind == Kind::kDelivered ? MessageEvent::Kind::kDelivered
                                                 : MessageEvent::Kind::kLost;
    told.time_ns = kernel_.now().ns;
    told.from = event.packet.from.value;
    told.to = event.packet.to.value;
    told.number = event.link_number;
    told.type = type_of(event.packet);
    told.why = event.why;
    if (oracles_.groups() > 1) told.group = group_of(event.packet).value;
    std::optional<std::string> contents;
    if (event.kind == Kind::kSent && event.packet.message != nullptr)
      contents = contents_of_message(*event.packet.message);
    if (contents) told.contents = contents->c_str();
    options_.messages(told);
  });
}

}  // namespace synchrodb::sim
