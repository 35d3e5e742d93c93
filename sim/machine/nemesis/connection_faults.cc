// The nemesis' connection family: resets and stalls of TCP connections.
#include "sim/machine/nemesis/nemesis.h"

namespace synchrodb::sim {

void Nemesis::begin_connection(Active& active) {
  if (spec_of(active.kind).family != "connection") return;
  refresh_connections(active);
  if (active.kind != FaultKind::kConnectionReset) return;
  const auto count = [this](std::size_t reset) {
    world_.counters.offer(FaultKind::kConnectionReset);
    if (reset > 0) world_.counters.apply_and_strike(FaultKind::kConnectionReset);
  };
  const bool peers = parameter(active, "peers") != 0;
  for (const NodeId node : ids_of(active.victims)) {
    const std::size_t reset = world_.sockets.reset_connections(node, peers);
    count(reset + (peers ? world_.network.reset_connections(node) : 0));
  }
  // If all are struck, each connection is reset at its server's end, and only there.
  const bool is_named = !machines_called(plan_, active.action->target).empty();
  for (const NodeId guest : ids_of_guests(active.guests)) {
    count(is_named ? world_.sockets.reset_connections(guest, true)
                   : world_.sockets.reset_accepted(guest));
  }
}

void Nemesis::end_connection(Active& active) {
  if (spec_of(active.kind).family == "connection") refresh_connections(active);
}

void Nemesis::refresh_connections(const Active& active) {
  for (const std::uint32_t node : active.victims) refresh_connections(machines_[node].id(), node);
  for (const std::uint32_t guest : active.guests) {
    refresh_connections(clients_[guest], kFirstGuest + guest);
  }
}

void Nemesis::refresh_connections(NodeId endpoint, std::uint32_t victim) {
  ConnectionFaults faults;
  const Active* reset = latest(FaultKind::kConnectionReset, victim);
  if (reset != nullptr && reset->action->lasting > Duration{}) {
    faults.reset_ppm = ppm_of(*reset);
  }
  if (const Active* stall = latest(FaultKind::kConnectionStall, victim)) {
    faults.stall_ppm = ppm_of(*stall);
    faults.stall = milliseconds(parameter(*stall, "stall-ms"));
  }
  world_.sockets.set_faults(endpoint, faults);
}

}  // namespace synchrodb::sim
