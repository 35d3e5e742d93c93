#include "engine/connection/subscriptions.h"

#include <algorithm>
#include <utility>

#include "engine/base/glob.h"

namespace synchrodb {

bool Subscriber::subscribed() const {
  return id_ != 0 &&
         std::any_of(names_.begin(), names_.end(), [](const Names& n) { return !n.empty(); });
}

bool Subscriptions::add(Subscriber& subscriber, Topic topic, std::string_view name) {
  Subscriber::Names& names = subscriber.names_[static_cast<std::size_t>(topic)];
  if (!names.emplace(name).second) return false;
  if (subscriber.id_ == 0) subscriber.id_ = ++last_id_;
  auto at = of(topic).find(name);
  if (at == of(topic).end()) {
    at = of(topic).emplace(name, Listened{std::make_shared<const std::string>(name), {}}).first;
    name_bytes_ += bytes_of_name(name);
  }
  at->second.members.emplace(subscriber.id_, &subscriber);
  on_count_changed(topic, name);
  return true;
}

bool Subscriptions::remove(Subscriber& subscriber, Topic topic, std::string_view name) {
  Subscriber::Names& names = subscriber.names_[static_cast<std::size_t>(topic)];
  const auto its = names.find(name);
  if (its == names.end()) return false;
  const auto at = of(topic).find(name);
  at->second.members.erase(subscriber.id_);
  if (at->second.members.empty()) {
    name_bytes_ -= bytes_of_name(name);
    of(topic).erase(at);
  }
  on_count_changed(topic, name);
  names.erase(its);  // last: `name` may be its own
  return true;
}

void Subscriptions::leave(Subscriber& subscriber) {
  for (const Topic topic : kAllTopics) {
    while (!subscriber.names(topic).empty()) {
      remove(subscriber, topic, *subscriber.names(topic).begin());
    }
  }
}

void Subscriptions::deliver(const PublishedRef& message) {
  const Topic topic = message->sharded ? Topic::kShardChannel : Topic::kChannel;
  if (const auto at = of(topic).find(message->channel); at != of(topic).end()) {
    for (const auto& [id, subscriber] : at->second.members) {
      subscriber->on_delivery({message, nullptr});
    }
  }
  if (message->sharded) return;
  for (const auto& [pattern, listened] : of(Topic::kPattern)) {
    if (!glob_match(pattern, message->channel)) continue;
    for (const auto& [id, subscriber] : listened.members) {
      subscriber->on_delivery({message, listened.name});
    }
  }
}

void Subscriptions::tell_gap() {
  Members all;
  for (const Table& table : tables_) {
    for (const auto& [name, listened] : table) {
      all.insert(listened.members.begin(), listened.members.end());
    }
  }
  for (const auto& [id, subscriber] : all) subscriber->on_gap();
}

bool Subscriptions::may_hear(std::string_view beginning) const {
  if (!of(Topic::kPattern).empty()) return true;
  const auto channel = of(Topic::kChannel).lower_bound(beginning);
  return channel != of(Topic::kChannel).end() && channel->first.starts_with(beginning);
}

std::size_t Subscriptions::receivers(std::string_view channel, bool sharded) const {
  if (sharded) return subscribers(Topic::kShardChannel, channel);
  std::size_t count = subscribers(Topic::kChannel, channel);
  for (const auto& [pattern, listened] : of(Topic::kPattern)) {
    if (glob_match(pattern, channel)) count += listened.members.size();
  }
  return count;
}

std::vector<std::string> Subscriptions::names(Topic topic, std::string_view pattern) const {
  std::vector<std::string> found;
  for (const auto& [name, listened] : of(topic)) {
    if (glob_match(pattern, name)) found.push_back(name);
  }
  return found;
}

void Subscriptions::for_each_name(const std::function<void(Topic, std::string_view)>& visit) const {
  for (const Topic topic : kAllTopics) {
    for (const auto& [name, listened] : of(topic)) visit(topic, name);
  }
}

std::size_t Subscriptions::subscribers(Topic topic, std::string_view name) const {
  const auto at = of(topic).find(name);
  return at == of(topic).end() ? 0 : at->second.members.size();
}

}  // namespace synchrodb
