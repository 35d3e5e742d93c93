// Requests that a replica has accepted and not answered yet.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "consensus/protocol.h"
#include "engine/env/transport.h"
#include "engine/requests/command.h"

namespace synchrodb {

// Writes wait for the entry that carries them, in log order.
class PendingWrites {
 public:
  struct Write {
    Proposed at;
    std::unique_ptr<Responder> responder;
    std::optional<RequestName> name;
  };

  // `at.index` may be at or below an earlier one's: a new leadership replaced the old proposals,
  // which are answered "not executed" (their entries are gone from this log, see resolve()).
  void add(Proposed at, std::unique_ptr<Responder> responder,
           std::optional<RequestName> name = std::nullopt);

  // Where the request of this name was proposed last; nothing once that is decided.
  std::optional<Proposed> find(const RequestName& name) const;
  // Whoever waits for what is there now, in place of `responder`, who does from now on. Of what
  // find() said.
  std::unique_ptr<Responder> replace(const Proposed& at, std::unique_ptr<Responder> responder);

  // Null if nobody waits for this entry.
  const Responder* waiting_for(const Proposed& at);
  // Of an entry that somebody waits for, ahead of those before it.
  std::unique_ptr<Responder> take(const Proposed& at);

  // The entry (term, index) was applied: whoever waited for just that one, if anybody. Waiters for
  // an entry of another term at or below `index` move to `overwritten`.
  std::unique_ptr<Responder> resolve(Term term, Index index,
                                     std::vector<std::unique_ptr<Responder>>& overwritten);

  // Forgets the waiters up to `index`, whose fate cannot be told (a snapshot jumped over them).
  std::vector<std::unique_ptr<Responder>> take_up_to(Index index);

  std::size_t size() const { return writes_.size(); }

 private:
  std::deque<Write>::iterator place_of(const Proposed& at);
  void forget_name(const Write& write);
  void pop_front();

  std::deque<Write> writes_;  // by index; equal indexes in order of term
  std::map<RequestName, Proposed> named_;
};

// Reads wait for their read index, unless they may be stale, then for the state machine to reach
// it.
class PendingReads {
 public:
  struct Read {
    std::string request;           // encoded
    std::optional<ReadMode> mode;  // nothing: it may be stale
    std::unique_ptr<Responder> responder;
    bool awaited_stamp = false;  // a key that it asks for was due
    bool tried_early = false;    // see EarlyReplies
  };

  ReadId add(Read&& read);
  // Nothing if the id is not known (any more).
  std::optional<Read> take(ReadId id);
  // Of both kinds.
  std::size_t size() const { return asked_ + waiting_.size(); }

  struct Waiting {
    Index index;
    Read read;
  };
  // The read index is known; whether it is applied yet does not matter.
  void wait_for(Index index, Read&& read);
  // How many may be served at `applied`. They come first: the lower index before the higher, and
  // what waited longer where it is the same.
  std::size_t ready(Index applied) const;
  bool any_ready(Index applied) const {
    return !waiting_.empty() && waiting_.front().index <= applied;
  }
  const Waiting& at(std::size_t position) const { return waiting_[position]; }
  Waiting take_first();
  // Offers each of those to `served`, which returns whether it has answered it.
  template <class Served>
  void remove_ready_if(Index applied, Served served) {
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(ready(applied));
    waiting_.erase(std::remove_if(waiting_.begin(), end, served), end);
  }

 private:
  ReadId last_;
  // The reads up to `last_`, those that were taken are empty. Most are taken in their order.
  std::deque<std::optional<Read>> reads_;
  std::size_t asked_ = 0;        // of these are not empty
  std::deque<Waiting> waiting_;  // in the order of ready()
};

}  // namespace synchrodb
