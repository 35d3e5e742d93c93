// The coordinator's entry of a transaction over several groups.
//
// The commands run on a scratch state, with copies of the group's own keys and the participants'
// read sets. So any command works over groups without knowing of them, and nothing has changed if
// the write sets are too large.
//
// What they write gets one version in all groups, above that of each: the reply may tell it.
#include <algorithm>
#include <map>

#include "consensus/defects.h"
#include "engine/command_table/routing.h"
#include "engine/placement/read_set.h"
#include "engine/requests/errors.h"
#include "engine/requests/watch_token.h"
#include "engine/state/shards/key_batch.h"
#include "engine/state/shards/operations.h"

namespace synchrodb::shard_ops {
namespace {

class Scratch {
 public:
  // `version` is above that of every key.
  Scratch(MachineState& real, std::uint64_t version) : real_(real), state_(StateMachineOptions{}) {
    state_.applied = real.applied;
    state_.stamp = real.stamp;
    state_.feature_level = real.feature_level;
    state_.budget = real.budget;
    state_.subscribers = real.subscribers;
    state_.shards.version_offset = version - real.applied.value;
    state_.trusts_watch_tokens = true;
    state_.replies.begin_like(real.replies);
  }

  std::uint64_t version() const { return state_.version(); }

  bool add(const VersionedBatch& values) {
    return unpack(values.key_batch, {state_.databases, values.version, true,
                                     [](std::uint16_t) { return true; }, real_.budget});
  }

  void copy(std::string_view name, const WriteContext& context) {
    const KeyRef key(name);
    real_.databases.for_each([&](std::size_t database, const Keyspace& keys) {
      context.step();
      const Record* record = keys.find(key);
      Keyspace& copies = state_.databases.at(database);
      if (record == nullptr || copies.find(key) != nullptr) return;
      copies.insert(key, context.copy_of(record->value), record->expiry_ms, record->version);
    });
  }

  Reply run(RequestViews commands, RequestHead head) {
    state_.databases.for_each([&](std::size_t database, const Keyspace& keys) {
      keys.for_each([&](const Record& record) { had_.insert(name_in(database, record.key()), 1); });
    });
    state_.databases.note_writes(0, real_.databases.events().wanted());
    state_.views = std::move(commands);
    if (head.has_ceiling) {  // the copies may grow by as much as the real keys
      const std::uint64_t sum = head.ceiling + state_.databases.weight();
      head.ceiling = sum - std::min(sum - 1, real_.databases.weight());
    }
    return state_.run(head);
  }

  // Calls visit(database, record) wherever the key has changed; null: it is gone. So is one that
  // has expired here: its own group's clock may be behind. The same holds for a hash's fields.
  template <class Visit>
  void changes_of(std::string_view name, Visit&& visit) {
    const KeyRef key(name);
    state_.remove_expired_fields_of(name);
    state_.databases.for_each([&](std::size_t database, Keyspace& keys) {
      if (real_.budget != nullptr) real_.budget->worked();
      const Record* record = ReadContext{keys, state_.now_ms(), 0}.peek(key);
      if (record != nullptr ? record->version == version() : is_gone(database, key))
        visit(database, record);
    });
  }

  void pass_on_news() {
    const KeyEvents& events = state_.databases.events();
    const bool drops = defect(Defect::kDecisionDropsMessages);
    for (std::size_t i = 0; i < events.size(); ++i) {
      if (!drops || events[i].name != KeyEvents::kMessage) real_.databases.events().add(events[i]);
    }
    if (!drops) real_.published = std::move(state_.published);
    real_.announced += state_.announced;
    real_.replies.adopt(state_.replies);
    real_.statistics.hits += state_.statistics.hits;
    real_.statistics.misses += state_.statistics.misses;
  }

 private:
  // Called for an absent key. WATCH must also learn of one that was created and removed here.
  bool is_gone(std::size_t database, const KeyRef& key) {
    if (had_.find(name_in(database, key.key)) != nullptr) return true;
    return state_.feature_level >= kWatchAbsentLevel &&
           (state_.databases.at(database).find(key) != nullptr ||
            state_.databases.removals().last_version(database, key.hash) == version());
  }

  MachineState& real_;
  MachineState state_;
  HashMap<std::string, char> had_;
};

// Nothing: more than may travel.
std::optional<TransactionTable::Decision> write_sets_of(Scratch& scratch,
                                                        const std::vector<ReadSet>& read_sets) {
  TransactionTable::Decision decision;
  std::size_t room = kMaxReadSetBytes;
  for (const ReadSet& read_set : read_sets) {
    std::string key_batch;
    bool whole = true;
    for (const std::string_view key : read_set.keys) {
      scratch.changes_of(key, [&](std::size_t database, const Record* record) {
        if (record == nullptr) return pack_gone(database, key, key_batch);
        std::size_t done = 0;
        whole = whole && pack_record(database, *record, done, room, key_batch);
      });
      if (!whole || key_batch.size() >= room) return std::nullopt;
    }
    room -= key_batch.size();
    if (!key_batch.empty())
      decision[read_set.group] = VersionedBatch{scratch.version(), key_batch}.encode();
  }
  return decision;
}

void write_back(Scratch& scratch, std::string_view name, const Call& call) {
  const KeyRef key(name);
  scratch.changes_of(name, [&](std::size_t database, const Record* record) {
    WriteContext context = call.state.writing(call.head).with(call.state.databases.at(database));
    if (record != nullptr) {
      const std::int64_t expiry_ms =
          defect(Defect::kDecisionDropsExpiry) ? kNoExpiry : record->expiry_ms;
      context.put_value(key, context.copy_of(record->value), expiry_ms);
      return;
    }
    if (context.keys.find(key) != nullptr) context.keys.erase(key);
    context.keys.note_removed(key, context.version);
  });
}

// Removes the keys of the read sets, and repetitions.
void keep_own_keys(const std::vector<ReadSet>& read_sets, std::vector<std::string_view>& keys) {
  HashMap<std::string_view, char> seen;
  for (const ReadSet& read_set : read_sets) {
    for (const std::string_view key : read_set.keys) seen.insert(key, 1);
  }
  std::erase_if(keys, [&](std::string_view key) { return !seen.insert(key, 1); });
}

// The participants have checked the tokens of their keys when they locked them.
bool own_watched_keys_are_unchanged(const Call& call) {
  MachineState& state = call.state;
  return std::ranges::all_of(state.views.watched, [&](const auto& watched) {
    const auto& [key, seen] = watched;
    return !watch_token::is_token(seen) || !state.shards.serves(key) ||
           state.is_unchanged(call.head, key, seen);
  });
}

}  // namespace

Reply execute(const Call& call, const Decide& op) {
  MachineState& state = call.state;
  std::vector<ReadSet> read_sets;
  std::vector<VersionedBatch> batches;
  std::uint64_t version = state.version();
  for (const std::string_view bytes : call.arguments) {
    std::optional<ReadSet> read_set = ReadSet::decode(bytes);
    const auto keys = read_set ? VersionedBatch::decode(read_set->values) : std::nullopt;
    if (!keys) return malformed();
    read_sets.push_back(*std::move(read_set));
    batches.push_back(*keys);
    if (!defect(Defect::kCommitVersionTooLow)) version = std::max(version, keys->version + 1);
  }
  RequestViews commands = commands_behind(state.views);
  RoutingScope own = routing_scope_of(commands, call.head.transaction, state.feature_level);
  if (own.runs_script) return malformed();
  keep_own_keys(read_sets, own.keys);
  if (const std::optional<Refusal> refusal = state.shards.refusal_of(own)) return refusal->reply();

  const bool unchanged = own_watched_keys_are_unchanged(call);

  Scratch scratch(state, version);
  for (const VersionedBatch& keys : batches) {
    if (!scratch.add(keys)) return malformed();
  }
  for (const std::string_view key : own.keys) scratch.copy(key, state.writing(call.head));
  Reply reply = unchanged ? scratch.run(std::move(commands), call.head) : Reply::nil_array();
  std::optional<TransactionTable::Decision> decision = write_sets_of(scratch, read_sets);
  if (!decision) return error_reply(InternalError::kReadSetTooLarge);

  state.raise_version_to(version);
  const std::size_t events = state.databases.events().size();
  for (const std::string_view key : own.keys) write_back(scratch, key, call);
  state.databases.events().shorten(events);  // the commands' own say more than their net effect
  scratch.pass_on_news();
  std::vector<Reply> answer = replies_of(std::move(reply));
  for (const ReadSet& read_set : read_sets) {
    const auto write_set = decision->find(read_set.group);
    answer.push_back(Reply::bulk(write_set != decision->end() ? write_set->second : ""));
  }
  if (!decision->empty() && !defect(Defect::kCoordinatorForgetsDecision)) {
    state.shards.transactions.decide(op.transaction, *std::move(decision));
  }
  return Reply::array(std::move(answer));
}

}  // namespace synchrodb::shard_ops
