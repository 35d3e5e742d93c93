#include "engine/replica/clients/lock_queue.h"

#include <algorithm>

#include "engine/env/knob.h"

namespace synchrodb {
namespace {

// Longer than a refused client's backoff, and than most large writes take to come again.
const TimeKnob kGapsLast{"lock-queue-gap-ms", seconds(1), milliseconds(2)};
// A lock that is older has probably lost its client, and stays until it is resolved.
const TimeKnob kUsualLock{"lock-stuck-ms", milliseconds(100), milliseconds(1)};
// Not every client comes back for its place.
const SizeKnob kMaxKeptPlaces{"lock-queue-kept-places", 16'384, 1};

RequestName next_attempt(const RequestName& name) {
  return {name.session, name.sequence + 1};
}

}  // namespace

// ---- waiters -----------------------------------------------------------------------------------

LockQueue::Ticket LockQueue::WaitQueue::first() const {
  if (accesses.empty()) return *locks.begin();
  return locks.empty() ? *accesses.begin() : std::min(*accesses.begin(), *locks.begin());
}

bool LockQueue::must_wait(Instant now, const SlotUse& use) const {
  const bool repeats = use.kind == SlotUse::Kind::kLock && locks_.contains(use.transaction);
  return !repeats && !may_go(now, use, last_ticket_ + 1);
}

bool LockQueue::is_locked(std::uint16_t slot) const {
  return locked_.contains(slot) ||
         std::ranges::any_of(locks_, [](const auto& lock) { return lock.second.slots.empty(); });
}

bool LockQueue::is_locked(const SlotUse& use) const {
  return std::ranges::any_of(use.slots, [this](auto slot) { return locked_.contains(slot); });
}

// To keep slots free for every waiter would spread one busy slot's queue over the whole group.
bool LockQueue::is_next(Instant now, Ticket ticket) const {
  return std::ranges::all_of(waiters_.at(ticket).write.use.slots, [&](std::uint16_t slot) {
    const auto locked = locked_.find(slot);
    const bool stuck = locked != locked_.end() && now - locked->second > kUsualLock;
    return !stuck && queues_.at(slot).first() == ticket;
  });
}

bool LockQueue::must_yield(Instant now, std::uint16_t slot, Ticket ticket) const {
  if (gaps_.contains(slot)) return true;
  const auto queue = queues_.find(slot);
  return queue != queues_.end() && queue->second.first() < ticket &&
         is_next(now, queue->second.first());
}

bool LockQueue::may_go(Instant now, const SlotUse& use, Ticket ticket) const {
  if (is_locked(use)) return false;
  if (use.kind != SlotUse::Kind::kLock) return true;
  // One waiter can be first in many queues, and to judge it is to walk over all its slots.
  std::set<Ticket> passed;
  return std::ranges::none_of(use.slots, [&](std::uint16_t slot) {
    const auto queue = queues_.find(slot);
    const bool again = queue != queues_.end() && !passed.insert(queue->second.first()).second;
    return again ? gaps_.contains(slot) : must_yield(now, slot, ticket);
  });
}

std::unique_ptr<Responder> LockQueue::push(Instant now, Write write) {
  const Duration stated = write.request.patience;
  Instant deadline =
      now + (stated > Duration{} ? std::min<Duration>(stated, kLockPatience) : kLockPatience);
  std::unique_ptr<Responder> superseded;
  Ticket ticket = 0;
  if (const auto same = write.name ? named_.find(*write.name) : named_.end();
      same != named_.end()) {
    ticket = same->second;
    deadline = waiters_.at(ticket).deadline;
    superseded = take(ticket).responder;
  } else {
    ticket = ticket_for(write.name);
  }
  const bool has_its_turn = may_go(now, write.use, ticket);  // by an earlier place
  for (const std::uint16_t slot : write.use.slots) {
    queues_[slot].of(write.use).insert(ticket);
    if (has_its_turn) note_change(slot);
  }
  if (write.name) named_.emplace(*write.name, ticket);
  deadlines_.emplace(deadline, ticket);
  waiters_.emplace(ticket, Waiter{std::move(write), deadline});
  return superseded;
}

LockQueue::Ticket LockQueue::ticket_for(const std::optional<RequestName>& name) {
  if (!name) return ++last_ticket_;
  const auto kept = kept_places_.extract(*name);
  return kept.empty() ? ++last_ticket_ : kept.mapped();
}

// ---- whose turn it is --------------------------------------------------------------------------

std::vector<LockQueue::Write> LockQueue::take_due(Instant now) {
  const Slots changed = std::exchange(changed_, {});
  std::vector<Write> due;
  take_accesses(changed, due);
  take_locks(now, changed, due);
  while (deadline() <= now) {
    const Ticket ticket = deadlines_.begin()->second;
    due.push_back(take(ticket));
    if (due.back().name) keep_place(*due.back().name, ticket);
  }
  return due;
}

void LockQueue::take_accesses(const Slots& slots, std::vector<Write>& due) {
  std::set<Ticket> tickets;
  for (const std::uint16_t slot : slots) {
    const auto queue = queues_.find(slot);
    if (queue == queues_.end() || locked_.contains(slot)) continue;
    tickets.insert(queue->second.accesses.begin(), queue->second.accesses.end());
  }
  for (const Ticket ticket : tickets) {
    if (!is_locked(waiters_.at(ticket).write.use)) due.push_back(take(ticket));
  }
}

void LockQueue::take_locks(Instant now, const Slots& slots, std::vector<Write>& due) {
  Slots promised;  // they count as locked only once their prepares are proposed
  const auto is_promised = [&promised](std::uint16_t slot) { return promised.contains(slot); };
  std::set<Ticket> judged;  // a waiter is in the queue of each of its slots
  for (const std::uint16_t slot : slots) {
    const auto queue = queues_.find(slot);
    if (queue == queues_.end() || locked_.contains(slot) || is_promised(slot)) continue;
    for (const Ticket ticket : queue->second.locks) {
      if (!judged.insert(ticket).second) continue;
      if (must_yield(now, slot, ticket)) break;
      const SlotUse& use = waiters_.at(ticket).write.use;
      if (!may_go(now, use, ticket) || std::ranges::any_of(use.slots, is_promised)) continue;
      promised.insert(use.slots.begin(), use.slots.end());
      due.push_back(take(ticket));
      judged.clear();  // others may be first in their queues now
      break;
    }
  }
}

LockQueue::Write LockQueue::take(Ticket ticket) {
  Waiter waiter = std::move(waiters_.extract(ticket).mapped());
  deadlines_.erase({waiter.deadline, ticket});
  if (waiter.write.name) named_.erase(*waiter.write.name);
  for (const std::uint16_t slot : waiter.write.use.slots) {
    WaitQueue& queue = queues_.at(slot);
    queue.of(waiter.write.use).erase(ticket);
    if (queue.accesses.empty() && queue.locks.empty()) queues_.erase(slot);
    note_change(slot);
  }
  return std::move(waiter.write);
}

void LockQueue::keep_place(const RequestName& name, Ticket ticket) {
  if (kept_places_.size() >= kMaxKeptPlaces) kept_places_.clear();
  kept_places_.insert_or_assign(next_attempt(name), ticket);
}

void LockQueue::note_change(std::uint16_t slot) {
  if (queues_.contains(slot) && !locked_.contains(slot)) changed_.insert(slot);
}

// ---- the locks ---------------------------------------------------------------------------------

void LockQueue::on_proposed(Instant now, const SlotUse& use, Index index) {
  const auto held = locks_.find(use.transaction);
  if (use.kind == SlotUse::Kind::kUnlock && held != locks_.end()) {
    if (now < gaps_until_) {
      for (const std::uint16_t slot : held->second.slots) gaps_.insert_or_assign(slot, index);
    }
    unlock(use.transaction);
  } else if (use.kind == SlotUse::Kind::kLock && held != locks_.end()) {
    held->second.proposed = index;
  } else if (use.kind == SlotUse::Kind::kLock && !is_locked(use)) {
    for (const std::uint16_t slot : use.slots) locked_.emplace(slot, now);
    locks_.emplace(use.transaction, Lock{use.slots, index});
  }
}

void LockQueue::on_applied(Index applied, const TransactionTable& table) {
  for (auto next = locks_.begin(); next != locks_.end();) {
    auto& [id, lock] = *next++;
    if (lock.proposed > applied) continue;
    const TransactionTable::Lock* taken = table.find_lock(id);
    if (taken == nullptr) {
      unlock(id);
    } else if (lock.slots.empty() && !is_locked({SlotUse::Kind::kLock, taken->slots, id})) {
      // A request that was too large to inspect has counted as a lock on the whole group, which
      // holds up all blocked clients. Its age is unknown, so it counts as old.
      lock.slots = taken->slots;
      for (const std::uint16_t slot : lock.slots) locked_.emplace(slot, Instant{});
    }
  }
  std::erase_if(gaps_, [&](const auto& gap) {
    if (gap.second <= applied) note_change(gap.first);
    return gap.second <= applied;
  });
}

void LockQueue::on_refused(Instant now, const std::optional<RequestName>& name) {
  const bool has_waited_here = name && kept_places_.contains(next_attempt(*name));
  if (!has_waited_here) gaps_until_ = now + kGapsLast;
}

void LockQueue::forget_locks() {
  while (!locks_.empty()) unlock(locks_.begin()->first);
  for (const auto& [slot, index] : std::exchange(gaps_, {})) note_change(slot);
}

void LockQueue::unlock(const TransactionId& id) {
  const auto held = locks_.extract(id);
  for (const std::uint16_t slot : held.mapped().slots) {
    locked_.erase(slot);
    note_change(slot);
  }
}

}  // namespace synchrodb
