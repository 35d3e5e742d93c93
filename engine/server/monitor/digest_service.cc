#include "engine/server/monitor/digest_service.h"

#include "engine/keyspace/databases.h"
#include "engine/placement/node_request.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {
namespace {

// A node applies fewer entries between two requests of a comparison.
constexpr std::size_t kMaxTrailLength = std::size_t{1} << 19;
constexpr Duration kTrailLifetime = seconds(30);
// The pause leaves clients at least half of the core.
constexpr Duration kBetweenScrubSteps = milliseconds(1);

}  // namespace

std::string DigestReply::encode() const {
  std::string out;
  put_varint(applied.value, out);
  put_varint(digest ? 1 : 0, out);
  put_fixed64(digest.value_or(0), out);
  put_varint(scrub ? static_cast<std::uint64_t>(*scrub) + 1 : 0, out);
  if (files) files->put(out);
  return out;
}

std::optional<DigestReply> DigestReply::decode(std::string_view bytes) {
  ByteReader in(bytes);
  DigestReply reply{Index{in.varint()}};
  const bool has_digest = in.varint() != 0;
  const std::uint64_t digest = in.fixed64();
  const std::uint64_t scrub = in.varint();
  if (!in.at_end()) reply.files = FolderReport::read(in);
  if (!in.ok() || scrub > static_cast<std::uint64_t>(ScrubState::kDamaged) + 1) return std::nullopt;
  if (has_digest) reply.digest = digest;
  if (scrub > 0) reply.scrub = static_cast<ScrubState>(scrub - 1);
  return reply;
}

ClientRequest make_digest_request(GroupId group, Index index) {
  std::string body;
  put_varint(index.value, body);
  return make_node_request(NodeRequest::kDigest, body, group);
}

// A snapshot makes the index jump.
void DigestService::Trail::add(Index index, std::uint64_t digest) {
  if (!digests.empty() && index == last) {
    digests.pop_back();
  } else if (index != last.next()) {
    digests.clear();
  }
  if (digests.size() == kMaxTrailLength) digests.pop_front();
  digests.push_back(digest);
  last = index;
}

std::optional<std::uint64_t> DigestService::Trail::at(Index index) const {
  if (index > last || last.value - index.value >= digests.size()) return std::nullopt;
  return digests[digests.size() - 1 - (last.value - index.value)];
}

ClientReply DigestService::answer(const ClientRequest& request) {
  ByteReader in(body_of(request));
  const Index index{in.varint()};
  if (!in.ok()) return node_refusal("got a malformed request");
  if (!parts_.node.holds(request.group)) return node_refusal("has no replica at present");
  if (!index) begin(request.group);
  const Replica& replica = *parts_.node.replica(request.group);
  // An entry counts as applied from its first turn on, but has its digest only after the last.
  const Index applied = replica.state_machine().applied();
  DigestReply reply{index && applied && replica.mid_command() ? applied.previous() : applied};
  if (const auto trail = trails_.find(request.group); trail != trails_.end())
    reply.digest = trail->second.at(index);
  if (const auto scrub = scrubs_.find(request.group); scrub != scrubs_.end())
    reply.scrub = scrub->second;
  if (request.group == kMetaGroup) reply.files = files_.report();
  return node_reply(reply.encode());
}

void DigestService::begin(GroupId group) {
  const Replica& replica = *parts_.node.replica(group);
  if (group == kMetaGroup) files_.begin();
  Trail& trail = trails_[group];
  trail.begun = parts_.host.now();
  if (!replica.mid_command())
    trail.add(replica.state_machine().applied(), replica.state_machine().digest());
  parts_.observer.on_digest = [this](GroupId of, Index index, std::uint64_t digest) {
    if (const auto found = trails_.find(of); found != trails_.end())
      found->second.add(index, digest);
  };
  const auto known = scrubs_.find(group);
  if (known != scrubs_.end() && known->second == ScrubState::kRunning) return;
  scrubs_[group] = ScrubState::kRunning;
  parts_.host.fibers().spawn("scrub", [this, group] { scrub(group); });
}

// A snapshot that replaces the state ends the scrub. Loading it has checked its digest.
void DigestService::scrub(GroupId group) {
  Replica& replica = *parts_.node.replica(group);
  const auto for_each_database = [&replica](const auto& visit) {
    replica.await_gap(kNever);
    replica.state_machine().keys().for_each(
        [&](std::size_t, const Keyspace& keys) { visit(keys); });
  };
  for_each_database([](const Keyspace& keys) { keys.begin_scrub(); });
  bool damaged = false;
  while (true) {
    bool running = false;
    for_each_database([&](const Keyspace& keys) {
      if (running) return;
      const ScrubState state = keys.scrub_some();
      running = state == ScrubState::kRunning;
      damaged = damaged || state == ScrubState::kDamaged;
    });
    if (!running) break;
    parts_.host.sleep(kBetweenScrubSteps);
  }
  scrubs_[group] = damaged ? ScrubState::kDamaged : ScrubState::kIntact;
  if (!damaged) return;
  parts_.host.log(LogLevel::kError, "verify", "keys have changed in memory without a write",
                  {{"group", group.value}});
}

void DigestService::forget_abandoned() {
  const Instant now = parts_.host.now();
  std::erase_if(trails_,
                [now](const auto& trail) { return now - trail.second.begun > kTrailLifetime; });
  if (trails_.empty()) parts_.observer.on_digest = nullptr;
}

}  // namespace synchrodb
