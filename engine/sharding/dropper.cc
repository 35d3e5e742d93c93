#include "engine/sharding/dropper.h"

#include "consensus/defects.h"
#include "engine/placement/shard_operation.h"

namespace synchrodb {

Dropper::Dropper(Env& env, ShardHost& host)
    : env_(env), host_(host), client_(make_host_client(env, host)) {}

void Dropper::look() {
  for (GroupId id = kMetaGroup.next(); host_.replica(id) != nullptr; id = id.next()) {
    Replica& replica = *host_.replica(id);
    const ProtocolStatus status = replica.protocol().status();
    const Placement::Group* placed = placement_of(host_).find(id);
    if (placed == nullptr || contains(placed->voters, env_.self)) continue;
    if (!status.last && !host_.holds(id) && replica.snapshot_received() == 0) continue;
    const bool unasked = defect(Defect::kDropTrustsLocalDirectory) ||
                         (defect(Defect::kDropBeforeRemovalCommits) && !host_.holds(id));
    if (unasked) {
      replica.request_drop(status.last_term, status.last);
    } else if (seems_removed(replica)) {
      drop_if_removed(replica);
    }
  }
}

// A node need not hear of its own removal. It then loses its leader, which others still have.
bool Dropper::seems_removed(const Replica& replica) const {
  const GroupId id = replica.group();
  return host_.leader(id) && (!host_.holds(id) || !replica.protocol().status().leader);
}

void Dropper::drop_if_removed(Replica& replica) {
  const Outcome told =
      client_.group(replica.group()).read(one_command(shard_command(shard_ops::ReadMembers{})));
  if (!outcomes::answered(told) || told.reply.kind() != Reply::Kind::kBulk) return;
  const std::optional<Configuration> members = decode_configuration(told.reply.text());
  if (!members || members->contains(env_.self)) return;
  if (env_.buggify.buggify("dropper.slow"))
    sleep_until(env_.fibers, env_.clock.now() + env_.random.between({}, seconds(3)));
  replica.request_drop(told.term, told.index);
}

}  // namespace synchrodb
