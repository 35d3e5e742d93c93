#include "engine/replica/clock/group_clock.h"

#include <algorithm>
#include <utility>

#include "consensus/defects.h"
#include "engine/state/state_machine.h"

namespace synchrodb {
namespace {

constexpr Duration kWindow = seconds(5);
// After that, what a node said of its clock is forgotten.
constexpr Duration kSilence = seconds(10);
// A new leader has heard of everybody by then who can be heard of.
constexpr Duration kSettling = seconds(5);
constexpr Duration kLookAgain = seconds(1);
// A follower takes messages that are late for a sign that the leader's time runs slower: it gives
// in by one part in so many, for what clients were told must not be taken back by a successor.
constexpr std::int64_t kReluctance = 200;

Duration size_of(Duration difference) {
  return difference.ns < 0 ? difference * -1 : difference;
}

}  // namespace

void GroupClock::hear(Instant at, NodeId from, WallTime told, bool leads) {
  if (told == WallTime{}) return;
  const Duration clock{told.ns - at.ns};
  if (leads) {
    offset_ = known_ ? std::max(clock, offset_ - (at - told_) / kReluctance) : clock;
    known_ = true;
    told_ = at;
  }
  const auto known = std::find_if(heard_.begin(), heard_.end(),
                                  [from](const Heard& heard) { return heard.node == from; });
  if (known == heard_.end()) {
    heard_.push_back({from, clock, clock, at, at});
    return;
  }
  if (at - known->last > kWindow) known->most = clock;
  if (at - known->window > kWindow) {
    known->most_before = std::exchange(known->most, clock);
    known->window = at;
  }
  known->most = std::max(known->most, clock);
  known->last = at;
}

GroupClock::Clocks GroupClock::clocks(Instant at, const std::vector<NodeId>& voters) const {
  std::vector<Duration> all{own_};
  for (const Heard& heard : heard_) {
    const bool votes = std::ranges::contains(voters, heard.node);
    if (votes && at - heard.last <= kSilence) all.push_back(heard.clock());
  }
  std::sort(all.begin(), all.end());
  return {all.size(), all.front(), all[(all.size() - 1) / 2], all[all.size() / 2]};
}

void GroupClock::advance(const Now& now, WallTime stamp, const std::vector<NodeId>& voters,
                         bool leads) {
  const Duration elapsed = now.mono - std::exchange(advanced_, now.mono);
  own_ = Duration{stamp_reading(now.wall).ns - now.mono.ns};
  if (defect(Defect::kStampFollowsClock)) {
    offset_ = own_;
  } else if (!leads) {
    led_since_.reset();
    slept_ = false;  // it is not elected without hearing a majority
    if (!known_) offset_ = clocks(now.mono, voters).lowest;
  } else {
    lead(now.mono, elapsed, voters);
  }
  // Never behind the log.
  offset_ = std::max(offset_, Duration{stamp.ns - now.mono.ns});
  if (leads && !slept_) compare(now.mono, clocks_);
  // Two bounds, so that a clock at the edge is not reported again and again.
  far_ = known_ && size_of(own_ahead()) > (far_ ? kNear / 2 : kNear);
}

void GroupClock::lead(Instant at, Duration elapsed, const std::vector<NodeId>& voters) {
  if (!led_since_) {
    led_since_ = at;
    guessed_ = !std::exchange(known_, true);
    doubted_.reset();
  }
  told_ = at;
  const bool settling = guessed_ || at - *led_since_ <= kSettling;
  if (slept_ || settling || size_of(own_ - offset_) > kNear || at - looked_ > kLookAgain) {
    clocks_ = clocks(at, voters);
    looked_ = at;
  }
  // The own clock alone may be the one that is wrong.
  slept_ = slept_ && clocks_.count * 2 <= voters.size();
  if (slept_) return;
  if (settling) settle(at, clocks_, voters.size());
  steer(at, elapsed, clocks_);
}

void GroupClock::copy(const GroupClock& awake, Instant at, WallTime floor) {
  slept_ = true;
  doubted_.reset();
  beyond_since_.reset();
  beyond_civil_ = awake.beyond_civil_;
  if (!awake.known_) return;
  guessed_ = false;
  offset_ = std::max(awake.offset_, Duration{floor.ns - at.ns});
  advanced_ = at;
  // Or a deposed leader's message would take back a share of the sleep, to before `floor`.
  if (led_since_) told_ = at;
}

// The predecessor's time may be unknown, or old: this machine slept. The lowest clock of a majority
// is not ahead of the true time while fewer than half of them are wrong.
void GroupClock::settle(Instant at, const Clocks& clocks, std::size_t voters) {
  if (clocks.count * 2 > voters) offset_ = std::max(offset_, clocks.lowest);
  if (!guessed_) return;
  guessed_ = clocks.count < voters && at - *led_since_ <= kSettling;
  // The middle clock is the lowest of the faster half, which may be a majority by itself.
  const bool outvoted = (clocks.count / 2 + 1) * 2 > voters;
  if (outvoted || !guessed_) offset_ = std::max(offset_, clocks.low);
}

void GroupClock::steer(Instant at, Duration elapsed, const Clocks& clocks) {
  const bool agrees = own_ >= clocks.low - kNear && own_ <= clocks.high + kNear;
  const bool continues = size_of(own_ - offset_) <= kNear;
  // What others say is a little late.
  const Duration goal = agrees && continues ? own_ : std::clamp(offset_, clocks.low, clocks.high);
  const Duration gap = goal - offset_;
  if (gap <= kNear) {
    doubted_.reset();
    const Duration most = std::max(elapsed, Duration{}) / kSteering;
    offset_ = offset_ + std::clamp(gap, most * -1, most);
    return;
  }
  // A machine that sleeps again and again jumps further each time: it must not wait anew.
  jumped_to_ = doubted_ ? std::min(jumped_to_, goal) : goal;
  if (!doubted_) doubted_ = at;
  if (at - *doubted_ < kDoubt) return;
  offset_ = std::max(offset_, jumped_to_);
  doubted_.reset();
}

void GroupClock::compare(Instant at, const Clocks& clocks) {
  const bool agrees = own_ >= clocks.low - kNear && own_ <= clocks.high + kNear;
  const Duration beyond = offset_ - (agrees ? own_ : std::clamp(offset_, clocks.low, clocks.high));
  if (beyond <= kNear) {
    beyond_since_.reset();
    beyond_civil_ = {};
    return;
  }
  if (!beyond_since_) beyond_since_ = at;
  // One or two clocks may be wrong for a moment.
  const bool certain = clocks.count > 2 || at - *beyond_since_ >= kDoubt;
  beyond_civil_ = certain ? beyond : Duration{};
}

std::optional<Duration> GroupClock::ahead(NodeId node, Instant at) const {
  for (const Heard& heard : heard_) {
    if (heard.node == node && at - heard.last <= kSilence) return heard.clock() - offset_;
  }
  return std::nullopt;
}

}  // namespace synchrodb
