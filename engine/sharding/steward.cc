#include "engine/sharding/steward.h"

namespace synchrodb {
namespace {

constexpr Duration kStewardLook = milliseconds(100);

}  // namespace

template <class Job>
void Steward::repeat(const char* name, Job& job) {
  env_.fibers.spawn(name, [this, &job] {
    while (true) {
      sleep_until(env_.fibers, env_.clock.now() + kStewardLook);
      job.look();
    }
  });
}

Steward::Steward(Env& env, ShardHost& host, const StewardOptions& options, const RaftOptions& raft)
    : env_(env),
      host_(host),
      founded_(env.fibers),
      move_due_(env.fibers),
      mover_(env, host, options.parcel_bytes),
      resolver_(env, host, options.lock_patience),
      balancer_(env, host, raft.membership),
      sleepers_(env, host, raft, options.sleep_after) {
  env_.fibers.spawn("groups", [this] { host_groups(); });
  env_.fibers.spawn("mover", [this] { move_slots(); });
  repeat("resolver", resolver_);
  repeat("balancer", balancer_);
  if (options.sleep_after > Duration{}) env_.fibers.spawn("sleepers", [this] { sleepers_.run(); });
}

void Steward::wake() {
  founded_.set();
  move_due_.set();
}

void Steward::host_groups() {
  while (true) {
    founded_.wait();
    const Result<> hosted = host_.host_new_groups();
    if (!hosted) return env_.observer.on_fatal(hosted.error().message.c_str());
  }
}

// Nobody tells when this node becomes the source's leader.
void Steward::move_slots() {
  while (true) {
    move_due_.wait(env_.clock.now() + kStewardLook);
    if (!mover_.move_if_due()) sleep_until(env_.fibers, env_.clock.now() + kStewardLook);
  }
}

}  // namespace synchrodb
