// What StateMachine tells its ChangeListener after each entry.
#include <algorithm>
#include <utility>
#include <vector>

#include "engine/keyspace/keys_ahead.h"
#include "engine/state/data/machine_state.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

void StateMachine::report_changes() {
  State& state = *state_;
  // Only entries are told of, not what a restoration does to the keys.
  state.databases.end_notes();
  const bool sharded = state.shards.in_use();
  const auto served_before = [&state](std::uint16_t slot) {
    return state.shards.serves(slot) != (state.switched && state.switched->slots.contains(slot));
  };
  state.databases.for_each([&](std::size_t number, const Keyspace& keys) {
    TouchedKeys& written = state.databases.written(number);
    const auto follows = number == 0 && state.switched ? state.switched->seal : std::nullopt;
    if (written.none() && !follows) return;
    const std::vector<std::string_view> names = written.keys();
    std::vector<Change> changes;
    changes.reserve(names.size());
    KeysAhead ahead(keys, names, 0);
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (state.budget != nullptr) state.budget->worked();
      const KeyRef& key = ahead.at(i);
      changes.push_back({names[i], keys.find(key), sharded && !served_before(key.slot)});
    }
    listener_->on_changes({state.applied, written.cleared(), changes, written.too_many(), number,
                           std::min(written.expired(), changes.size()), state.version(), sharded,
                           follows});
    written.reset();
  });
}

// Events and messages, in the order in which they came about.
void StateMachine::tell_news() {
  const std::vector<PublishedRef> messages = std::exchange(state_->published, {});
  if (listener_ == nullptr) return;
  KeyEvents& events = state_->databases.events();
  std::size_t told = 0;
  for (std::size_t i = 0; i < events.size(); ++i) {
    if (state_->budget != nullptr) state_->budget->worked();
    if (events[i].name == KeyEvents::kMessage) {
      listener_->on_published(messages[told++]);
    } else if (events[i].name != "expired" || state_->shards.serves(events[i].key)) {
      listener_->on_event(events[i]);
    }
  }
  events.reset();
  for (; told < messages.size(); ++told) listener_->on_published(messages[told]);
}

}  // namespace synchrodb
