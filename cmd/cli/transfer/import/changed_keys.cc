#include "cmd/cli/transfer/import/changed_keys.h"

#include <utility>
#include <vector>

#include "cmd/cli/transfer/failure.h"
#include "engine/keyspace/databases.h"

namespace synchrodb::cli::transfer {

ChangedKeys::ChangedKeys(Cluster& cluster, Progress& progress)
    : cluster_(cluster), progress_(progress) {
  Reply tracking;
  cluster_.retrying([&](Link&) {
    cluster_.connect(link_);
    link_->send({"HELLO", "3"});
    link_->receive(Reply::Kind::kMap);
    link_->send({"CLIENT", "TRACKING", "ON", "BCAST"});
    tracking = link_->receive();
  });
  if (tracking.is_error()) lose_track("the cluster refuses CLIENT TRACKING: " + tracking.text());
  const std::vector<std::uint64_t> sizes = cluster_.database_sizes();
  for (std::uint64_t database = 0; database < sizes.size(); ++database) {
    if (sizes[database] > 0) databases_.insert(database);
  }
}

void ChangedKeys::lose_track(const std::string& why) {
  if (!is_complete()) return;
  link_.reset();
  take_all();
  progress_.say("note: the cut-over will compare all keys, because " + why);
}

void ChangedKeys::add(const KeyName& key, bool by_source) {
  if (is_complete() && by_source && key.first < kDatabases && !databases_.contains(key.first)) {
    // From here on, a client's earlier keys in that database would pass for the source's.
    check_databases();
    databases_.insert(key.first);
  }
  if (!is_complete()) return;
  for (Keys* keys : {&aging_, &quiet_, &deferred_}) {
    if (const auto earlier = keys->extract(key)) by_source = by_source || earlier.mapped();
  }
  bool& written = (always_deferred_.contains(key) ? deferred_ : recent_)[key];
  written = written || by_source;
}

void ChangedKeys::poll() {
  if (!is_complete()) return;
  try {
    receive_reports();
  } catch (const Outage& outage) {
    lose_track(outage.what());
  }
}

// All that the node has reported so far arrives before the reply to this command.
void ChangedKeys::receive_reports() {
  link_->send({"PING"});
  for (Reply reply = link_->receive(); reply.kind() == Reply::Kind::kPush;
       reply = link_->receive()) {
    const std::vector<Reply>& parts = reply.elements();
    if (parts.size() != 2 || !parts[1].has_elements()) {
      return lose_track("the cluster cannot tell which keys have changed");
    }
    for (const std::string& name : texts_of(*link_, parts[1])) {
      for (const std::uint64_t database : databases_) add({database, name}, false);
    }
  }
}

void ChangedKeys::check_databases() {
  const std::vector<std::uint64_t> sizes = cluster_.database_sizes();
  for (std::uint64_t database = 0; database < sizes.size(); ++database) {
    if (sizes[database] == 0 || databases_.contains(database)) continue;
    lose_track("a client has written to database " + std::to_string(database) + " of the cluster");
  }
}

ChangedKeys::Keys ChangedKeys::take_quiet(std::size_t most) {
  constexpr std::chrono::seconds kQuietTime{1};
  if (quiet_.empty() && Progress::Clock::now() - aging_since_ >= kQuietTime) {
    quiet_ = std::exchange(aging_, std::exchange(recent_, {}));
    aging_since_ = Progress::Clock::now();
  }
  Keys taken;
  while (!quiet_.empty() && taken.size() < most) taken.insert(quiet_.extract(quiet_.begin()));
  return taken;
}

ChangedKeys::Keys ChangedKeys::take_all() {
  Keys all;
  for (Keys* keys : {&recent_, &aging_, &quiet_, &deferred_}) all.merge(*keys);
  return all;
}

}  // namespace synchrodb::cli::transfer
