// Redis' keyspace notifications: tells the subscribers of this node what happens to keys, wherever
// it was asked for, on the channels __keyspace@<database>__:<key> and
// __keyevent@<database>__:<event>.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/connection/subscriptions.h"
#include "engine/keyspace/key_events.h"

namespace synchrodb {

// Of which events one wants to hear, and where: what notify-keyspace-events says.
struct EventChoice {
  EventMask classes = 0;
  bool by_key = false;    // K: on the channel of the key
  bool by_event = false;  // E: on that of the event

  bool operator==(const EventChoice&) const = default;
};

// Redis' letters, "KEA" say; nothing if there is another one among them.
std::optional<EventChoice> parse_event_choice(std::string_view letters);
// In Redis' order, with A for all that it stands for.
std::string to_string(const EventChoice& choice);

class KeyNotifications {
 public:
  // `subscriptions` outlives this.
  explicit KeyNotifications(Subscriptions& subscriptions) : subscriptions_(subscriptions) {}

  void choose(const EventChoice& choice) { choice_ = choice; }
  // The classes of which somebody may hear as things are; mostly none, and then nobody need note an
  // event.
  EventMask wanted() const;
  // Of one of these.
  void tell(const KeyEvent& event);

 private:
  void deliver(std::string_view kind, const KeyEvent& event, std::string_view name,
               std::string_view text);

  Subscriptions& subscriptions_;
  EventChoice choice_;
};

}  // namespace synchrodb
