// One collection grows beyond its compact encoding, and is then edited, copied and read whole while
// snapshots are made and slots move. Its only writer knows what it must hold.
#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

void collect_members(const Reply& reply, Words& members) {
  if (reply.has_elements()) {
    for (const Reply& element : reply.elements()) collect_members(element, members);
  } else if (reply.kind() == Reply::Kind::kBulk && reply.text().starts_with('m')) {
    members.push_back(reply.text());
  }
}

class LargeDrill final : public Drill {
 public:
  explicit LargeDrill(DrillSite& site) : site_(site) {}

  // After a write with an unknown outcome, it begins a new collection.
  void round() override {
    if (!site_.upgraded() || !keep_connected(site_, client_)) return;
    if (!known_ && !begin_collection()) return;
    const std::uint64_t drawn = site_.random().below(16);
    if (numbers_.size() < kSizes.at(static_cast<std::size_t>(type_))) {
      add(type_ == Type::kStream ? 40 : 100);
      if (drawn < 4) set_expiry();
      return;
    }
    if (drawn < 1) return set_expiry();
    if (drawn < 5) return add(1 + site_.random().below(3));
    if (drawn < 11) return remove_one();
    if (drawn < 12) return copy();
    if (drawn < 14) abort_script();
    compare(key_);
    known_ = !site_.random().chance(1, 12);
  }

 private:
  enum class Type : std::uint8_t { kHash, kSet, kSortedSet, kList, kStream };
  // By type: just above the limits of the compact encodings, or of one node of a list or stream.
  static constexpr std::array<std::size_t, 5> kSizes{520, 140, 140, 140, 110};

  bool begin_collection() {
    if (!key_.empty() && !served(client_->ask({"UNLINK", key_}))) return false;
    key_ = "large" + std::to_string(++collections_);
    type_ = static_cast<Type>(site_.random().below(kSizes.size()));
    numbers_.clear();
    last_ = 1'000;
    return known_ = true;
  }

  // Members sort as their numbers do.
  std::string member(std::uint64_t number) const {
    return "m" + std::to_string(number) + std::string(type_ == Type::kList ? 60 : 0, '.');
  }

  // False: it has certainly or possibly not taken effect.
  bool took_effect(const std::optional<Reply>& reply) {
    known_ = known_ && reply.has_value();
    return served(reply);
  }

  void add(std::uint64_t count) {
    constexpr std::array kCommands{"HSET", "SADD", "ZADD", "RPUSH"};
    ClientConnection::Commands commands;
    if (type_ != Type::kStream)
      commands.push_back({kCommands.at(static_cast<std::size_t>(type_)), key_});
    for (std::uint64_t number = last_ + 1; number <= last_ + count; ++number) {
      if (type_ == Type::kStream) commands.push_back({"XADD", key_, std::to_string(number), "f"});
      Words& command = commands.back();
      if (type_ == Type::kSortedSet) command.push_back(std::to_string(number));
      command.push_back(member(number));
      if (type_ == Type::kHash) command.emplace_back("v");
    }
    if (!took_effect(commands.size() == 1 ? client_->ask(commands.front())
                                          : client_->transact(commands)))
      return;
    while (count-- > 0) numbers_.insert(++last_);
    known_ = last_ < 9'000;
  }

  // In the year 2160. The oracle compares it between replicas, and after a move.
  void set_expiry() {
    const bool expires = site_.random().chance(3, 4);
    took_effect(
        client_->ask(expires ? Words{"PEXPIREAT", key_, "6000000000000"} : Words{"PERSIST", key_}));
  }

  std::uint64_t any_number() {
    const auto place = static_cast<std::ptrdiff_t>(site_.random().below(numbers_.size()));
    return *std::next(numbers_.begin(), place);
  }

  Words removal_of(std::uint64_t number) const {
    const std::string name = member(number);
    const std::array<Words, 5> commands{{{"HDEL", key_, name},
                                         {"SREM", key_, name},
                                         {"ZREM", key_, name},
                                         {"LREM", key_, "1", name},
                                         {"XDEL", key_, std::to_string(number)}}};
    return commands.at(static_cast<std::size_t>(type_));
  }

  // A script that exceeds its memory has no effect.
  void abort_script() {
    constexpr std::array kSequels{"", "redis.call('DEL', KEYS[1])",
                                  "redis.call('PEXPIRE', KEYS[1], 1)",
                                  "redis.call('SET', KEYS[1], 1) redis.call('APPEND', KEYS[1], 2)"};
    const std::string script = std::string("redis.call(unpack(ARGV)) ") +
                               kSequels.at(site_.random().below(kSequels.size())) +
                               " return string.rep('x', 2^28)";
    Words command = removal_of(any_number());
    command.insert(command.begin(), {"EVAL", script, "1", key_});
    const std::optional<Reply> expiry = client_->ask({"PEXPIRETIME", key_});
    client_->send({command});
    const std::optional<Reply> reply = client_->receive();
    const std::optional<Reply> after = client_->ask({"PEXPIRETIME", key_});
    if (served(expiry) && served(after) && after != expiry)
      site_.violate("wrong-answer", spelled(command) + " changed the key's expiry");
    SOMETIMES(reply && !is_refusal(*reply), "a script was rolled back");
    if (served(reply)) site_.violate("wrong-answer", spelled(command) + " did not fail");
  }

  void remove_one() {
    const std::uint64_t chosen = any_number();
    const Words command = removal_of(chosen);
    // A session does not keep a large reply for long.
    const bool large_reply = site_.random().chance(1, 8);
    const std::optional<Reply> reply =
        large_reply ? client_->transact({read_of(key_), read_of(key_), command})
                    : client_->ask(command);
    if (!took_effect(reply)) return;
    numbers_.erase(chosen);
    const bool whole = large_reply && reply->has_elements() && reply->elements().size() == 3;
    if ((whole ? reply->elements().back() : *reply) != Reply::integer(1))
      site_.violate("wrong-answer", spelled(command) + " returned " + spelled(*reply));
  }

  // With several groups, the value mostly travels in a transaction.
  void copy() {
    const std::string other = "large" + std::to_string(++collections_);
    const std::optional<Reply> dump =
        site_.random().chance(1, 2) ? client_->ask({"DUMP", key_}) : std::nullopt;
    const Words command = served(dump) && dump->has_text()
                              ? Words{"RESTORE", other, "0", dump->text()}
                              : Words{"COPY", key_, other};
    if (served(client_->ask(command))) compare(other);
    client_->ask({"DEL", other});
  }

  Words read_of(const std::string& key) const {
    const std::array<Words, 5> commands{{{"HGETALL", key},
                                         {"SMEMBERS", key},
                                         {"ZRANGE", key, "0", "-1"},
                                         {"LRANGE", key, "0", "-1"},
                                         {"XRANGE", key, "-", "+"}}};
    return commands.at(static_cast<std::size_t>(type_));
  }

  void compare(const std::string& key) {
    const Words command = read_of(key);
    const std::optional<Reply> reply = client_->ask(command);
    if (!served(reply)) return;
    Words found;
    collect_members(*reply, found);
    if (type_ == Type::kHash || type_ == Type::kSet) std::ranges::sort(found);
    Words expected;
    for (const std::uint64_t number : numbers_) expected.push_back(member(number));
    SOMETIMES(true, "a large collection was read whole");
    if (found == expected) return;
    const auto [got, owed] = std::ranges::mismatch(found, expected);
    site_.violate("wrong-answer", client_->id(),
                  "answered " + spelled(command) + " with " +
                      (got == found.end() ? "nothing" : *got) + " in the place of " +
                      (owed == expected.end() ? "nothing" : *owed));
  }

  DrillSite& site_;
  std::unique_ptr<Conversation> client_;
  std::uint64_t collections_ = 0;
  std::string key_;
  Type type_ = Type::kHash;
  std::set<std::uint64_t> numbers_;  // of its members; all have four digits
  std::uint64_t last_ = 0;
  bool known_ = false;
};

}  // namespace

void add_large_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<LargeDrill>(site));
}

}  // namespace synchrodb::sim
