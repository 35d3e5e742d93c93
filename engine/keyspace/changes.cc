#include "engine/keyspace/changes.h"

#include <algorithm>

#include "engine/env/hash_map.h"

namespace synchrodb {
namespace {

constexpr std::size_t kKeptKeys = 4096;
constexpr std::size_t kOrdinaryKey = 64;

}  // namespace

std::vector<std::string_view> TouchedKeys::keys() const {
  std::vector<std::string_view> found;
  found.reserve(places_.size());
  HashMap<std::string_view, bool> seen;
  // Most entries write one key.
  if (places_.size() > 1) seen.reserve(places_.size());
  for (const Place& place : places_) {
    const std::string_view key = std::string_view(text_).substr(place.at, place.size);
    if (places_.size() == 1 || seen.insert(key, true)) found.push_back(key);
  }
  return found;
}

void TouchedKeys::give_up() {
  if (too_many_) return;
  const bool cleared = cleared_;
  reset();
  cleared_ = cleared;
  too_many_ = true;
}

void TouchedKeys::reset() {
  if (std::max(text_.capacity() / kOrdinaryKey, places_.capacity()) > kKeptKeys) {
    text_ = std::string();
    places_ = std::vector<Place>();
  }
  text_.clear();
  places_.clear();
  expired_ = 0;
  cleared_ = false;
  too_many_ = false;
}

}  // namespace synchrodb
