// Clients that are blocked in a command such as BLPOP. They wait in the leader's memory alone.
//
// Waiting is not in the log; only the pop is. Once a key has an element, the leader proposes the
// request of the client that has waited longest. Under its name (RequestName) that request takes
// something once, or finds nothing. So waiting costs no write, and no element is popped for a
// client that is known to be gone. After a fail-over each client asks the next leader under the
// same name, says how long it has waited, and regains its place in the queue. A new leader serves
// no client for a moment, in which they come back.
//
// If a write's arguments say what it adds, the requests that wait for it follow it directly in the
// log: they get their elements with its commit, before any other client sees them. Other additions
// are noticed when the write has been applied, one commit later.
//
// A queue stands still while the leader asks whether its first client's node still lives
// (Responder::reserve_delivery).
//
// While a transaction over groups has locked a key's slot, the key's queues stand still. They are
// served right behind the unlock.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "consensus/protocol.h"
#include "engine/env/transport.h"
#include "engine/keyspace/changes.h"
#include "engine/replica/clients/lock_queue.h"
#include "engine/replica/clients/pending.h"
#include "engine/state/speculative_executor.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

struct WaitLimits {
  // More are refused. Each has a client session of its own, of which there are more.
  std::size_t waits = 32'768;
  std::size_t bytes = std::size_t{256} << 20;  // of all requests, and of their places in the queues
};

class BlockedClients final : public ChangeListener {
 public:
  // All outlive this. `writes` waits for the entries of the requests.
  BlockedClients(Protocol& protocol, const StateMachine& state, PendingWrites& writes,
                 const LockQueue& locks, const WaitLimits& limits = {})
      : protocol_(protocol), state_(state), writes_(writes), locks_(locks), limits_(limits) {}

  bool none() const { return blocked_.empty(); }
  std::size_t size() const { return blocked_.size(); }
  std::size_t limit() const { return limits_.waits; }

  // The other listener to what entries change; may be null.
  void pass_on_to(ChangeListener* next) { next_ = next; }
  ChangeListener* passes_on_to() const { return next_; }
  // The listener that the state machine is to have.
  ChangeListener* listener() { return none() ? next_ : this; }

  // Of kind kWait. It replaces an earlier request of the same name. Its client may have been told
  // of entries up to `seen`, so no older state is looked at for it.
  void add(const Now& now, ClientRequest request, std::unique_ptr<Responder> responder, Index seen);

  // A key to which a write is about to add elements, and for which a client waits.
  struct Awaited {
    std::string key;
    Type type;
    std::size_t elements;
  };
  // Of a write that is about to be proposed. It may also be the end of a wait.
  std::vector<Awaited> awaited_from(std::string_view payload);
  // It was proposed, just now: the blocked requests follow.
  void follow(const Now& now, std::vector<Awaited> awaited);
  // Queues whose slots are free again follow. Call it whenever a lock has ended, before the next
  // one is proposed. It does not look at the state, so a command may be under way.
  void follow_unlocks(const Now& now);
  bool awaits_unlock() const { return !held_up_.empty(); }

  // Proposes the requests for which there is something, and answers those that have timed out.
  // `own_term`: an entry of this leadership has been applied, and so all that earlier ones will
  // ever have done. During a long command the keys are those of `ahead`.
  void serve(const Now& now, bool own_term, const SpeculativeExecutor* ahead = nullptr);
  // A speculative executor has written this key, a name_in().
  void note_written(const std::string& key);
  // Slots may have left: the clients that wait for their keys are to be told.
  void look_again() { all_changed_ = !none(); }
  // Whether serve() or follow_unlocks() has something to do at once.
  bool has_work() const;
  // When serve() is due even if nothing happens.
  Instant deadline() const;

 private:
  class Attempt;  // answers to a request that was proposed

  // In the order of arrival.
  struct Place {
    Instant since;
    std::uint64_t number = 0;
    auto operator<=>(const Place&) const = default;
  };
  // Clients that want the same of a key share a WaitQueue.
  struct Want {
    Type type;
    std::string group;  // of a stream, whose entries each consumer group gets once
    auto operator<=>(const Want&) const = default;
  };
  struct Wait {
    RequestName name;
    std::string payload;
    Want want;
    bool first;                     // never tried
    std::vector<std::string> keys;  // each with its database in front
    std::unique_ptr<Responder> responder;
    Instant until;
    Index seen;
    bool proposed = false;
  };
  struct WaitQueue {
    std::set<Place> places;    // of those who are not proposed
    std::size_t proposed = 0;  // the others
  };
  using KeyQueues = std::map<Want, WaitQueue>;
  // How many clients of each queue are due.
  using HeldUp = std::map<std::pair<std::string, Want>, std::size_t>;
  using Waiter = std::map<Place, Wait>::iterator;

  void on_changes(const EntryChanges& changes) override;
  void on_replaced(Index applied) override;
  void on_event(const KeyEvent& event) override;
  EventMask wanted_events() const override;
  void on_published(const PublishedRef& message) override;
  std::size_t most_keys() const override;

  static std::size_t bytes_of(const Wait& wait);
  void replace(const Now& now, Waiter wait, Duration timeout, std::unique_ptr<Responder> responder);
  void enqueue(Waiter wait);
  void dequeue(Waiter wait);
  void answer(Waiter wait, ClientReply reply);
  ClientReply nothing_yet() const;

  void note_leadership(const Now& now);
  void set_end(Waiter wait, Instant until);
  // Null while the key depends on a long command.
  const StateMachine* holder_of(const std::string& key, const SpeculativeExecutor* ahead) const;
  bool can_begin(const Wait& wait, const SpeculativeExecutor* ahead) const;
  void postpone(Waiter wait);
  void resume_postponed();
  void begin(const Now& now, Waiter wait, const SpeculativeExecutor* ahead);
  void propose_when_there_is_room(const Now& now, Waiter wait);
  void serve_key(const Now& now, const std::string& key, const SpeculativeExecutor* ahead);
  void follow_moves(const Now& now);
  // A copy, since a client that is served leaves the queue.
  std::vector<Want> wants_of(const std::string& key) const;
  WaitQueue* find_queue(const std::string& key, const Want& want);
  // For how many clients of a queue there is an answer, counted up to `most` at least.
  static std::size_t answers_for(const StateMachine& holder, const std::string& key,
                                 const Want& want, std::size_t most);
  // The first clients of a queue, `count` of them at most.
  void propose_first(const Now& now, const std::string& key, const Want& want, std::size_t count);
  bool propose(const Now& now, Waiter wait);
  void on_attempt(const RequestName& name, ClientReply reply);
  void leave_all();

  Protocol& protocol_;
  const StateMachine& state_;
  PendingWrites& writes_;
  const LockQueue& locks_;
  WaitLimits limits_;
  ChangeListener* next_ = nullptr;
  std::uint64_t last_number_ = 0;
  std::size_t bytes_ = 0;
  std::map<Place, Wait> blocked_;
  std::map<RequestName, Place> named_;
  std::map<std::string, KeyQueues, std::less<>> queues_;  // by key
  std::set<std::pair<Instant, Place>> ends_;              // of those who are not proposed
  std::vector<RequestName> new_;                          // their keys have not been looked at yet
  std::set<std::string, std::less<>> changed_;            // keys that may have something
  std::map<std::uint16_t, HeldUp> held_up_;               // by the slot that was locked
  std::vector<Awaited> ahead_;  // what the last proposals are about to add
  // New ones that await the end of a long command, each with its deadline.
  std::vector<std::pair<RequestName, Instant>> postponed_;
  bool all_changed_ = false;
  Instant retry_ = kNever;  // the log had no room, a node is in doubt, or it was too early
  Term led_;                // the last term in which this node was seen to lead
  Instant serves_from_;     // in that term
};

}  // namespace synchrodb
