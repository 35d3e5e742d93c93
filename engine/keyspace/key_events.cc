#include "engine/keyspace/key_events.h"

#include <algorithm>

namespace synchrodb {

void KeyEvents::add(EventClass of, std::string_view name, std::string_view key,
                    std::size_t database) {
  if ((wanted_ & bit_of(of)) != 0) add({name, key, database, of});
}

void KeyEvents::add(const KeyEvent& event) {
  places_.push_back({event.name, text_.size(), event.key.size(), event.database, event.of});
  text_ += event.key;
}

void KeyEvents::shorten(std::size_t size) {
  if (size >= places_.size()) return;
  text_.resize(places_[size].at);
  places_.resize(size);
}

void KeyEvents::reset() {
  constexpr std::size_t kKept = 4096;  // events
  constexpr std::size_t kTypicalKeyBytes = 64;
  if (std::max(text_.capacity() / kTypicalKeyBytes, places_.capacity()) > kKept) {
    text_ = std::string();
    places_ = std::vector<Place>();
  }
  text_.clear();
  places_.clear();
}

}  // namespace synchrodb
