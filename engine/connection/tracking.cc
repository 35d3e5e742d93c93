#include "engine/connection/tracking.h"

#include <algorithm>
#include <limits>

#include "consensus/defects.h"
#include "engine/command_table/command_table.h"
#include "engine/connection/script_reads.h"
#include "engine/env/knob.h"

namespace synchrodb {
namespace {

constexpr Index kEvermore{std::numeric_limits<std::uint64_t>::max()};
// Of keys that are too many: in one turn, and for each one that is added.
const SizeKnob kMaxForgotten{"tracking-forgotten-per-turn", 10'000, 1};
constexpr std::size_t kForgottenPerKey = 2;
const SizeKnob kFreedAtOnce{"tracking-freed-per-turn", 256, 1};
constexpr std::size_t kKeyBytesPerWeight = 1'024;
// Beyond so many keys of which a client hears while it waits for a reply, it forgets all.
const SizeKnob kMaxNews{"tracking-held-keys", 10'000, 1};
// With NOLOOP; of one that is forgotten the client hears.
const SizeKnob kMaxWritten{"tracking-written-keys", 1'024, 1};

std::size_t weight_of(const std::string& key) {
  return 1 + key.size() / kKeyBytesPerWeight;
}

bool reads_keys(const CommandSpec& spec, const std::vector<std::string>& command) {
  if (spec.group != CommandGroup::kScripting) return spec.has(kRead);
  return !spec.has(kScriptText) || may_read(command[1]);
}

}  // namespace

// ---- the table ----------------------------------------------------------------------------------

void Tracking::join(TrackingClient& client) {
  client.id_ = ++last_client_;
  clients_.emplace(client.id_, &client);
}

// What it has read is dropped when the key changes, or needs the room.
void Tracking::leave(TrackingClient& client) {
  clients_.erase(client.id_);
  for (const std::string& prefix : client.prefixes_) {
    const auto at = prefixes_.find(prefix);
    at->second.erase(client.id_);
    if (!at->second.empty()) continue;
    prefixes_.erase(at);
    const auto length = prefix_lengths_.find(prefix.size());
    if (--length->second == 0) prefix_lengths_.erase(length);
  }
  if (clients_.empty()) forget_keys();
}

void Tracking::add_prefix(TrackingClient& client, const std::string& prefix) {
  if (!client.prefixes_.insert(prefix).second) return;
  const auto [at, fresh] = prefixes_.try_emplace(prefix);
  at->second.emplace(client.id_, &client);
  if (fresh) ++prefix_lengths_[prefix.size()];
}

void Tracking::begin_reading(std::uint64_t client, const std::string& key, Index changed) {
  const auto [at, fresh] = keys_.try_emplace(key);
  if (fresh) weight_ += weight_of(key);
  Readers& readers = at->second;
  const bool known = std::any_of(readers.begin(), readers.end(), [&](const Reader& one) {
    return one.client == client && one.reading;
  });
  if (known) return;
  // Before it grows: those who have left make room.
  if (readers.size() == readers.capacity()) {
    items_ -=
        std::erase_if(readers, [&](const Reader& one) { return !clients_.contains(one.client); });
  }
  readers.push_back({client, changed, true});
  ++items_;
  fit(kForgottenPerKey);
}

bool Tracking::end_reading(const TrackingClient& client, const std::string& key, Index seen) {
  const auto at = keys_.find(key);
  if (at == keys_.end()) return false;
  Readers& readers = at->second;
  const auto is_its = [&](const Reader& one) { return one.client == client.id_; };
  const auto reader = std::find_if(readers.begin(), readers.end(),
                                   [&](const Reader& one) { return is_its(one) && one.reading; });
  if (reader == readers.end()) return false;  // it had asked twice, and this is done
  if (reader->at > seen && !client.has_written(reader->author) &&
      !defect(Defect::kChangeDuringReadMissed)) {
    drop(client.id_, key);
    return true;
  }
  if (std::count_if(readers.begin(), readers.end(), is_its) > 1) {
    readers.erase(reader);  // what it has read before may be stale sooner
    --items_;
  } else {
    *reader = {client.id_, std::max(seen, reader->at), false};
  }
  return false;
}

void Tracking::drop(std::uint64_t client, const std::string& key) {
  const auto at = keys_.find(key);
  if (at == keys_.end()) return;
  items_ -= std::erase_if(at->second, [&](const Reader& one) { return one.client == client; });
  if (at->second.empty()) erase(at);
}

// ---- changes ------------------------------------------------------------------------------------

void Tracking::on_changes(const EntryChanges& changes) {
  if (!freed_.empty()) free_some();
  if (clients_.empty()) return;
  latest_ = changes.index;
  if (changes.cleared || changes.too_many) {
    // Once, however many databases the entry has emptied.
    if (std::exchange(all_stale_at_, changes.index) != changes.index) tell_all_stale(changes.index);
    return;
  }
  for (std::size_t i = 0; i < changes.keys.size(); ++i) {
    const auto key = keys_.find(changes.keys[i].key);
    if (key == keys_.end()) continue;
    change(key, changes.index, i < changes.expired ? Index{} : changes.index);
  }
  if (prefixes_.empty()) return;
  broadcast(changes.keys.first(changes.expired), Index{});
  broadcast(changes.keys.subspan(changes.expired), changes.index);
}

void Tracking::on_gap(Index applied) {
  if (clients_.empty() || defect(Defect::kSnapshotKeepsCaches)) return;
  latest_ = applied;
  tell_all_stale(applied);
}

void Tracking::change(Keys::iterator key, Index at, Index author) {
  items_ -= std::erase_if(
      key->second, [&](Reader& reader) { return !outlasts(reader, key->first, at, author); });
  if (key->second.empty()) erase(key);
}

void Tracking::erase(Keys::iterator key) {
  weight_ -= weight_of(key->first);
  keys_.erase(key);
}

// Whether a reader is still one after this change; one that is not has heard of it.
bool Tracking::outlasts(Reader& reader, const std::string& key, Index at, Index author) {
  const auto client = clients_.find(reader.client);
  if (client == clients_.end()) return false;
  if (reader.reading) {
    reader.author = !reader.at || reader.author == author ? author : Index{};
    reader.at = at;
    return true;
  }
  if (at <= reader.at) return true;  // it has seen that
  const bool stays = client->second->may_have_written(author);
  if (stays) reader.at = at;
  client->second->hear({{key}, false}, author);
  return stays;
}

void Tracking::broadcast(std::span<const Change> changes, Index author) {
  std::map<std::string_view, std::vector<std::string>> found;  // keys, by their prefixes
  for (const Change& change : changes) {
    for (const auto& [length, count] : prefix_lengths_) {
      if (length > change.key.size()) break;
      const auto prefix = prefixes_.find(change.key.substr(0, length));
      if (prefix != prefixes_.end()) found[prefix->first].emplace_back(change.key);
    }
  }
  for (const auto& [prefix, keys] : found) {
    for (const auto& [id, client] : prefixes_.find(prefix)->second) {
      client->hear({keys, false}, author);
    }
  }
}

void Tracking::tell_all_stale(Index at) {
  forget_keys();
  for (const auto& [id, client] : clients_) {
    // Of what it is reading just now nobody knows which state the answer will show.
    for (const TrackingClient::Asked& asked : client->asked_) begin_reading(id, asked.key, at);
    client->hear({{}, true}, Index{});
  }
}

// ---- limits -------------------------------------------------------------------------------------

void Tracking::set_most_keys(std::size_t most) {
  most_keys_ = most;
  fit(kMaxForgotten);
}

void Tracking::fit(std::size_t most_forgotten) {
  if (most_keys_ == 0) return;
  for (; weight_ > most_keys_ && most_forgotten > 0; --most_forgotten) {
    auto next = keys_.upper_bound(last_forgotten_);
    if (next == keys_.end()) next = keys_.begin();
    last_forgotten_ = next->first;
    change(next, kEvermore, Index{});
  }
}

// There may be a million of them.
void Tracking::forget_keys() {
  if (keys_.empty()) return;
  freed_.push_back(std::exchange(keys_, {}));
  items_ = weight_ = 0;
}

void Tracking::free_some() {
  Keys& keys = freed_.back();
  for (std::size_t i = 0; i < kFreedAtOnce && !keys.empty(); ++i) keys.erase(keys.begin());
  if (keys.empty()) freed_.pop_back();
}

// ---- one client ---------------------------------------------------------------------------------

void TrackingClient::start(const TrackingMode& mode, const std::vector<std::string>& prefixes) {
  if (!on()) tracking_.join(*this);
  mode_ = mode;
  for (const std::string& prefix : prefixes) tracking_.add_prefix(*this, prefix);
  if (mode.broadcast && prefixes.empty()) tracking_.add_prefix(*this, "");
}

void TrackingClient::stop() {
  if (!on()) return;
  tracking_.leave(*this);
  id_ = 0;
  mode_ = {};
  prefixes_.clear();
  exception_ = busy_ = false;
  asked_.clear();
  news_.clear();
  news_keys_ = 0;
  written_.clear();
}

bool TrackingClient::keeps_next() const {
  if (mode_.broadcast) return false;  // it hears of keys without having read them
  return mode_.opt_in ? exception_ : !(mode_.opt_out && exception_);
}

bool TrackingClient::has_written(Index author) const {
  return author && std::ranges::contains(written_, author);
}

// While a command of its own is under way, nobody knows yet which entry that is.
bool TrackingClient::may_have_written(Index author) const {
  return author && mode_.no_loop && (busy_ || has_written(author));
}

void TrackingClient::ask(const std::vector<std::string>& command) {
  if (!std::exchange(busy_, true)) {
    writes_ = 0;
    has_answer_ = false;
  }
  const CommandSpec* spec = find_command(command[0]);
  if (spec == nullptr || !spec->accepts(command.size())) return;
  const std::size_t writes_before = writes_;
  if (spec->has(kWrite)) ++writes_;
  if (!keeps_next() || !reads_keys(*spec, command)) return;
  for (const std::size_t position : key_positions(*spec, command)) {
    asked_.push_back({command[position], writes_before});
    tracking_.begin_reading(id_, command[position]);
  }
}

void TrackingClient::answered(Index seen) {
  seen_ = has_answer_ ? std::min(seen_, seen) : seen;
  has_answer_ = true;
}

void TrackingClient::wrote(Index entry) {
  if (!mode_.no_loop) return;
  if (written_.size() == kMaxWritten) written_.erase(written_.begin());
  written_.push_back(entry);
}

void TrackingClient::hear(StaleKeys stale, Index author) {
  if (!busy_) {
    if (!has_written(author)) tell_(stale);
    return;
  }
  if (!news_.empty() && news_.back().stale.all) return;
  news_keys_ += stale.keys.size();
  if (news_keys_ > kMaxNews) {
    news_ = {{{{}, true}, Index{}}};
  } else {
    news_.push_back({std::move(stale), author});
  }
}

bool TrackingClient::will_hear_of(const std::string& key) const {
  return std::any_of(news_.begin(), news_.end(), [&](const News& news) {
    const std::vector<std::string>& keys = news.stale.keys;
    return !has_written(news.author) && (news.stale.all || std::ranges::contains(keys, key));
  });
}

void TrackingClient::end_readings() {
  const Index seen = has_answer_ ? seen_ : Index{};
  for (const Asked& asked : std::exchange(asked_, {})) {
    // A write that came later may be part of the same entry.
    const bool before_a_write = asked.writes_before < writes_;
    const bool stale =
        tracking_.end_reading(*this, asked.key, before_a_write && seen ? seen.previous() : seen);
    if (stale && !will_hear_of(asked.key)) news_.push_back({{{asked.key}, false}, Index{}});
  }
}

void TrackingClient::settle() {
  if (!busy_) return;
  end_readings();
  busy_ = false;
  news_keys_ = 0;
  for (const News& news : std::exchange(news_, {})) {
    if (has_written(news.author)) continue;
    if (mode_.no_loop) {  // it has stayed a reader until now
      for (const std::string& key : news.stale.keys) tracking_.drop(id_, key);
    }
    tell_(news.stale);
  }
  std::erase_if(written_, [&](Index entry) { return entry <= tracking_.latest_; });
}

}  // namespace synchrodb
