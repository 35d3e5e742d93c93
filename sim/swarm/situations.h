// Whole situations. Some bugs need several things to come together, and a sum of independent coins
// hardly ever makes that: about two thirds of the runs are therefore given over to one situation
// each.
#pragma once

#include <cstdint>
#include <set>

#include "sim/plan/fault_table.h"
#include "sim/plan/plan.h"

namespace synchrodb::sim {

enum class Situation : std::uint8_t {
  kNone,
  // A leader is cut off with clients that trust its lease, while clocks disagree.
  kTrustedLease,
  // Leaders that know nothing of each other each begin a single-server change, from an even number
  // of voters.
  kSiblingChanges,
  // Part of the network fails and stays so, until a majority that can talk must have found a new
  // leader.
  kLongPartition,
  // Leadership goes to and fro, and whoever led first is far from the others, which are near each
  // other: what it says is long out of date when it arrives.
  kFarLeader,
  // Answers reach the leader late, and it is cut off while clients trust its lease.
  kLateAnswers,
  // One bare majority after the other, with as few nodes in common as there can be: and those have
  // just lost their power.
  kChangingMajorities,
  // Leadership is handed over, and at that moment something fails; or the heir is dead.
  kHandover,
  // Several members are replaced at once, and the change is interrupted.
  kReplacement,
  // Nodes come back that have missed a lot, or have written what nobody else has; the log that they
  // need is gone.
  kFarBehind,
  // A snapshot travels in many pieces, something befalls one of its ends, and no later snapshot
  // comes to the rescue.
  kBrokenTransfer,
  // Nodes lose their power again and again while they make, receive and recover snapshots and small
  // segments, and every rare path is taken.
  kCrashLoop,
  // One node's disk rots again and again, and the node restarts before it is repaired.
  kRottingDisk,
  // Messages arrive, or arrive again, several terms late, and clients give up early.
  kEchoes,
  // One node's clock goes far wrong, and that node campaigns and leads while keys expire.
  kWrongClock,
  // Single requests lose their answers or are turned away until their callers give up, and now and
  // then the leader is lost for longer than clients wait.
  kLostAnswers,
  // An operator restarts, adds and removes nodes, and lets the cluster calm down in between.
  kMaintenance,
  // A deposed leader loses its power while it replaces the entries that it wrote alone with its
  // successor's snapshot.
  kRivalLog,
  // With several groups: a mover wakes up after its successor has ended the move and begun another.
  kPausedMover,
  // The leader's disk hangs until its log is full, and then until service is overdue.
  kHungDisk,
  // Clients outnumber the sessions, and disks stall for longer than an attempt lasts: a retry finds
  // that the session of its first attempt is gone.
  kEvictedSessions,
  // The leader is paused with its connections open, for longer than a watch waits for a sign of
  // life.
  kSilentNode,
};

Situation draw_situation(std::uint64_t seed, const PlanShape& shape);

// Whether it aims at the server's own features: then drills always run, and groups are likelier.
inline bool is_about_the_server(Situation situation) {
  return situation == Situation::kLostAnswers || situation == Situation::kMaintenance;
}

// Before the faults are drawn: which kinds there may be, and the options and clients that the
// situation needs. The plan's nodes, times and workload are final but for what is set here.
void set_scene(Situation situation, std::uint64_t seed, const PlanShape& shape,
               std::set<FaultKind>& enabled, Plan& plan);

// Adds the situation's own faults.
void play(Situation situation, std::uint64_t seed, Plan& plan);

// What leases allow is only seen by reads that trust them: puts those in the mix, at `times` their
// usual weight.
void trust_leases(Plan& plan, std::int64_t times = 1);

// An option that nobody has fixed.
void set_unless_fixed(const PlanShape& shape, Plan& plan, const std::string& option,
                      std::int64_t value);

}  // namespace synchrodb::sim
