// What happens to keys, in Redis' words ("set", "lpush", "expired"), for who listens to keyspace
// notifications (engine/connection/key_notifications.h). Commands tell of it through
// WriteContext::tell(); while nobody listens that costs them a branch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace synchrodb {

// Redis' kinds of events, each a bit of an EventMask. Behind them the letters by which
// notify-keyspace-events names them.
enum class EventClass : std::uint32_t {
  kGeneric = 1u << 0,    // g
  kString = 1u << 1,     // $
  kList = 1u << 2,       // l
  kSet = 1u << 3,        // s
  kHash = 1u << 4,       // h
  kSortedSet = 1u << 5,  // z
  kExpired = 1u << 6,    // x
  kEvicted = 1u << 7,    // e
  kStream = 1u << 8,     // t
  kModule = 1u << 9,     // d: never happens here
  kNew = 1u << 10,       // n
  kMiss = 1u << 11,      // m: somebody asked for a key that is not there
};
using EventMask = std::uint32_t;

constexpr EventMask bit_of(EventClass of) {
  return static_cast<EventMask>(of);
}

struct KeyEvent {
  std::string_view name;  // lives forever
  std::string_view key;   // during the call that tells of the event
  std::size_t database;
  EventClass of = EventClass::kGeneric;
};

// The events of one entry, in their order.
class KeyEvents {
 public:
  // Stands where the entry published a message.
  static constexpr std::string_view kMessage = {};

  // Of these classes only.
  void begin(EventMask wanted) { wanted_ = wanted; }
  EventMask wanted() const { return wanted_; }
  // `name`: a literal.
  void add(EventClass of, std::string_view name, std::string_view key, std::size_t database);

  // One that others have found wanted.
  void add(const KeyEvent& event);

  void add_message() { places_.push_back({kMessage, text_.size(), 0, 0}); }

  std::size_t size() const { return places_.size(); }
  KeyEvent operator[](std::size_t i) const {
    const Place& place = places_[i];
    return {place.name, std::string_view(text_).substr(place.at, place.size), place.database,
            place.of};
  }
  // Forgets all but the first `size`: the rest has been undone.
  void shorten(std::size_t size);
  // Keeps ordinary buffers for the next entry and hands huge ones back.
  void reset();

 private:
  struct Place {
    std::string_view name;
    std::size_t at;
    std::size_t size;
    std::size_t database;
    EventClass of = EventClass::kGeneric;
  };

  std::string text_;  // the keys, one after the other
  std::vector<Place> places_;
  EventMask wanted_ = 0;
};

}  // namespace synchrodb
