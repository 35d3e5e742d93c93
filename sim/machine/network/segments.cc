// What links do to the segments of connections, and to datagrams.
#include <algorithm>

#include "sim/machine/network/network.h"
#include "sim/machine/network/packet.h"

namespace synchrodb::sim {
namespace {

constexpr std::uint64_t kAlwaysPpm = 1'000'000;
constexpr int kMaxRetransmissions = 15;
// A late segment holds up all behind it. That must end well before the quiet phase does.
constexpr Duration kLatestSegment = seconds(15);

void count_effective(FaultCounters& counters, FaultKind kind) {
  counters.offer(kind);
  counters.apply_and_strike(kind);
}

bool is_slower(const LinkOptions& options, const LinkOptions& baseline) {
  return options.delay_min != baseline.delay_min || options.delay_mean != baseline.delay_mean;
}

// A checksum turns damage into a loss.
std::uint64_t loss_of(const LinkOptions& options) {
  return std::max({options.loss_ppm, options.one_way_loss_ppm, options.flip_ppm});
}

FaultKind kind_of_loss(const LinkOptions& options) {
  return options.one_way_loss_ppm > options.loss_ppm ? FaultKind::kOneWayLoss : FaultKind::kLoss;
}

}  // namespace

Duration Network::added_delay(const LinkOptions& options, std::size_t bytes, Stream& random,
                              bool counted) {
  Duration added;
  const auto suffer = [&](FaultKind kind, Duration longer) {
    added = added + longer;
    if (counted) count_effective(counters_, kind);
  };
  if (is_slower(options, baseline())) suffer(FaultKind::kDelay, {});
  if (options.bias != Duration{}) suffer(FaultKind::kLinkBias, options.bias);
  if (random.bernoulli(options.bimodal_ppm))
    suffer(FaultKind::kBimodalDelay, random.exponential(options.bimodal_mean));
  if (random.bernoulli(options.reorder_ppm)) {
    suffer(FaultKind::kReordering,
           std::min(random.exponential(options.reorder_mean), kLatestSegment));
  }
  if (options.bytes_per_second > 0) {
    suffer(FaultKind::kBandwidth,
           Duration{static_cast<std::int64_t>(bytes * 1'000'000'000 / options.bytes_per_second)});
  }
  return added;
}

Duration Network::segment_delay(NodeId from, NodeId to, std::size_t bytes, Stream& random,
                                bool counted) {
  const Link& link = link_between(endpoint_of(from), endpoint_of(to));
  const LinkOptions& options = link.options;
  Duration delay = options.delay_min + random.exponential(options.delay_mean);
  if (link.plain) return delay;
  const Duration plain = is_slower(options, baseline()) ? Duration{} : delay;
  delay = delay + added_delay(options, bytes, random, counted);
  // A link that loses everything holds the segment for as long as it does: see blocks().
  const std::uint64_t loss = loss_of(options);
  for (int i = 0; i < kMaxRetransmissions && loss < kAlwaysPpm && random.bernoulli(loss); ++i) {
    delay = delay + kRetransmission;
    if (counted) count_effective(counters_, kind_of_loss(options));
  }
  if (delay > plain)
    segments_delayed_until_ = std::max(segments_delayed_until_, kernel_.now() + delay);
  return delay;
}

std::vector<Duration> Network::datagram_delays(NodeId from, NodeId to, std::size_t bytes,
                                               Stream& random) {
  const Link& link = link_between(endpoint_of(from), endpoint_of(to));
  const LinkOptions& options = link.options;
  Duration delay = options.delay_min + random.exponential(options.delay_mean);
  if (link.plain) return {delay};
  if (blocks(from, to)) {
    count_blocked_segment(from, to);
    return {};
  }
  if (random.bernoulli(loss_of(options))) {
    count_effective(counters_, kind_of_loss(options));
    return {};
  }
  delay = delay + added_delay(options, bytes, random, true);
  if (!random.bernoulli(options.duplicate_ppm)) return {delay};
  count_effective(counters_, FaultKind::kDuplication);
  return {delay, delay + random.exponential(options.duplicate_mean)};
}

void Network::count_blocked_segment(NodeId from, NodeId to) {
  if (!blocks(from, to)) return;
  const Link& link = link_between(endpoint_of(from), endpoint_of(to));
  count_effective(counters_, link.cut()     ? link.cuts.rbegin()->second
                             : link.clogged ? FaultKind::kClog
                                            : kind_of_loss(link.options));
}

bool Network::blocks(NodeId from, NodeId to) {
  const Link& link = link_between(endpoint_of(from), endpoint_of(to));
  if (link.plain) return false;
  return link.cut() || link.clogged ||
         std::max(link.options.loss_ppm, link.options.one_way_loss_ppm) >= kAlwaysPpm;
}

std::uint64_t Network::show_sent(NodeId from, NodeId to, PacketKind kind) {
  const std::uint64_t number = link_between(endpoint_of(from), endpoint_of(to)).next_number++;
  if (observer_) observer_({PacketEvent::Kind::kSent, {from, to, kind, nullptr}, number, ""});
  return number;
}

void Network::show_arrived(NodeId from, NodeId to, PacketKind kind, std::uint64_t number,
                           bool delivered) {
  if (!observer_) return;
  observer_({delivered ? PacketEvent::Kind::kDelivered : PacketEvent::Kind::kDropped,
             {from, to, kind, nullptr},
             number,
             delivered ? "" : "down"});
}

}  // namespace synchrodb::sim
