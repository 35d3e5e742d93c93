#include "engine/connection/key_news.h"

#include "consensus/defects.h"
#include "engine/keyspace/databases.h"
#include "engine/types/stream.h"

namespace synchrodb {
namespace {

std::optional<StreamId> newest_entry(const Change& change) {
  if (change.record == nullptr || change.in_transit) return std::nullopt;
  if (change.record->value.type() != Type::kStream) return std::nullopt;
  const Stream::Entries& entries = stream::of(change.record->value).entries();
  return entries.size() > 0 ? (--entries.end())->first : StreamId{};
}

}  // namespace

KeyNews::Watch::Watch(KeyNews* news, std::size_t database, const std::vector<std::string>& keys,
                      std::shared_ptr<Event> event)
    : news_(news), event_(std::move(event)) {
  if (news_ == nullptr) return;
  if (!news_->has_readers()) news_->on_first_reader();
  for (const std::string& key : keys) {
    const auto readers = news_->watched_.try_emplace(name_in(database, key)).first;
    readers->second.newest.reset();  // the stream may have expired, which nobody is told at once
    std::list<Event*>& events = readers->second.events;
    places_.emplace_back(readers, events.insert(events.end(), event_.get()));
  }
}

KeyNews::Watch::~Watch() {
  for (const auto& [readers, own] : places_) {
    readers->second.events.erase(own);
    if (readers->second.events.empty()) news_->watched_.erase(readers);
  }
}

void KeyNews::on_change(std::size_t database, const Change& change) {
  if (watched_.empty()) return;
  const auto found = watched_.find(name_in(database, change.key));
  if (found == watched_.end()) return;
  const std::optional<StreamId> newest = newest_entry(change);
  if (defect(Defect::kStreamReaderNotWoken) && !found->second.newest) found->second.newest = newest;
  if (std::exchange(found->second.newest, newest) == newest && newest) return;
  for (Event* event : found->second.events) event->set();
}

void KeyNews::on_all() {
  for (auto& [name, readers] : watched_) {
    readers.newest.reset();
    for (Event* event : readers.events) event->set();
  }
}

}  // namespace synchrodb
