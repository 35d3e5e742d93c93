// Client-side caching: who is told what to forget, and when.
#include "engine/connection/tracking.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <random>

#include "engine/connection/key_notifications.h"
#include "engine/connection/script_reads.h"

namespace synchrodb {
namespace {
namespace session_tracking_test {

using Words = std::vector<std::string>;

void change(Tracking& tracking, std::uint64_t index, const Words& keys, std::size_t expired = 0) {
  std::vector<Change> changes;
  for (const std::string& key : keys) changes.push_back({key, nullptr});
  tracking.on_changes({Index{index}, false, changes, false, 0, expired});
}

void clear(Tracking& tracking, std::uint64_t index, std::size_t database = 0) {
  tracking.on_changes({Index{index}, true, {}, false, database});
}

// A client that writes down what it is told to forget.
struct Cache {
  explicit Cache(Tracking& tracking, TrackingMode mode = {}, const Words& prefixes = {})
      : client(tracking, [this](const StaleKeys& stale) {
          std::string keys;
          for (const std::string& key : stale.keys) keys += (keys.empty() ? "" : ",") + key;
          told += (told.empty() ? "" : " ") + (stale.all ? "all" : keys);
        }) {
    client.start(mode, prefixes);
  }

  // Reads keys in the state at `seen`.
  void read(const Words& keys, std::uint64_t seen) {
    Words command{"MGET"};
    command.insert(command.end(), keys.begin(), keys.end());
    client.ask(command);
    client.answered(Index{seen});
    client.settle();
  }

  std::string told;
  TrackingClient client;
};

TEST(Tracking, AKeyThatWasReadIsToldOfOnce) {
  Tracking tracking;
  Cache reader(tracking), other(tracking);
  change(tracking, 1, {"a"});
  reader.read({"a", "b"}, 1);
  EXPECT_EQ(tracking.keys(), 2U);
  change(tracking, 2, {"c", "a"});
  change(tracking, 3, {"a"});
  EXPECT_EQ(reader.told, "a");
  EXPECT_EQ(other.told, "");
  EXPECT_EQ(tracking.items(), 1U);
}

// The leader has answered, and this node is behind.
TEST(Tracking, AChangeThatTheReplyShowsIsNoNews) {
  Tracking tracking;
  Cache reader(tracking);
  change(tracking, 1, {"a"});
  reader.read({"a"}, 3);
  change(tracking, 2, {"a"});
  change(tracking, 3, {"a"});
  EXPECT_EQ(reader.told, "");
  change(tracking, 4, {"a"});
  EXPECT_EQ(reader.told, "a");
}

// The answer was long on its way.
TEST(Tracking, AChangeThatOvertakesTheReplyIsToldBehindIt) {
  Tracking tracking;
  Cache reader(tracking);
  reader.client.ask({"GET", "a"});
  change(tracking, 2, {"a"});
  EXPECT_EQ(reader.told, "");
  reader.client.answered(Index{1});
  EXPECT_EQ(reader.told, "");
  reader.client.settle();
  EXPECT_EQ(reader.told, "a");
  EXPECT_EQ(tracking.keys(), 0U);
}

TEST(Tracking, AReadBeforeAWriteOfTheSameEntryIsStale) {
  Tracking tracking;
  Cache reader(tracking);
  for (const bool reads_first : {true, false}) {
    reader.told.clear();
    const std::uint64_t entry = reads_first ? 5 : 6;
    reader.client.ask(reads_first ? Words{"GET", "a"} : Words{"SET", "a", "1"});
    reader.client.ask(reads_first ? Words{"SET", "a", "1"} : Words{"GET", "a"});
    change(tracking, entry, {"a"});
    reader.client.answered(Index{entry});
    reader.client.settle();
    EXPECT_EQ(reader.told, reads_first ? "a" : "");
  }
}

TEST(Tracking, WithNoloopItsOwnWritesAreNoNewsButThoseOfOthersAre) {
  Tracking tracking;
  Cache reader(tracking, {.no_loop = true});
  reader.read({"a", "b", "c"}, 1);
  reader.client.ask({"MSET", "a", "1", "b", "1"});
  change(tracking, 2, {"c", "a", "b"}, 1);  // c had expired
  change(tracking, 3, {"b"});               // by somebody else
  reader.client.answered(Index{2});
  reader.client.wrote(Index{2});
  reader.client.settle();
  EXPECT_EQ(reader.told, "c b");
  change(tracking, 4, {"a"});
  EXPECT_EQ(reader.told, "c b a");
}

TEST(Tracking, OptinAndOptoutSayWhichReadsCount) {
  Tracking tracking;
  Cache in(tracking, {.opt_in = true}), out(tracking, {.opt_out = true});
  for (Cache* cache : {&in, &out}) {
    cache->read({"a"}, 1);
    cache->client.make_exception();
    cache->read({"b"}, 1);
    cache->client.end_exception();
  }
  change(tracking, 2, {"a", "b"});
  EXPECT_EQ(in.told, "b");
  EXPECT_EQ(out.told, "a");
}

TEST(Tracking, BroadcastsTellOfPrefixesWhetherOrNotAKeyWasRead) {
  Tracking tracking;
  Cache some(tracking, {.broadcast = true}, {"user:", "x"}), all(tracking, {.broadcast = true});
  EXPECT_EQ(tracking.prefixes(), 3U);
  change(tracking, 1, {"user:2", "x", "user:1", "use", "other"});
  EXPECT_EQ(some.told, "user:2,user:1 x");
  EXPECT_EQ(all.told, "user:2,x,user:1,use,other");
  some.client.stop();
  EXPECT_EQ(tracking.prefixes(), 1U);
}

TEST(Tracking, AnEmptiedDatabaseOrAGapMakesAllStaleForEverybody) {
  Tracking tracking;
  Cache reader(tracking), broadcast(tracking, {.broadcast = true});
  reader.read({"a"}, 1);
  reader.client.ask({"GET", "b"});
  clear(tracking, 2, 0);
  clear(tracking, 2, 1);
  EXPECT_EQ(broadcast.told, "all");
  reader.client.answered(Index{2});
  reader.client.settle();
  EXPECT_EQ(reader.told, "all");
  change(tracking, 3, {"b"});  // which was read after that
  EXPECT_EQ(reader.told, "all b");
  tracking.on_gap(Index{9});
  EXPECT_EQ(reader.told, "all b all");
}

TEST(Tracking, BeyondTheLimitKeysAreForgottenAndTheirReadersTold) {
  Tracking tracking;
  Cache reader(tracking);
  reader.read({"a", "b", "c"}, 1);
  tracking.set_most_keys(1);
  EXPECT_EQ(reader.told, "a b");
  reader.read({"d"}, 1);
  EXPECT_EQ(reader.told, "a b c");
  EXPECT_EQ(tracking.keys(), 1U);
}

TEST(Tracking, WhoLeavesLeavesNothingBehind) {
  Tracking tracking;
  Cache stays(tracking);
  {
    Cache leaves(tracking);
    leaves.read({"a"}, 1);
  }
  change(tracking, 2, {"a"});
  EXPECT_EQ(tracking.items(), 0U);
  stays.read({"a"}, 2);
  stays.client.stop();
  EXPECT_EQ(tracking.keys(), 0U);
}

// A cluster in which this node applies entries later than the leader commits them, and answers take
// their time: whatever the order, once all is quiet nothing that a client keeps is stale.
class World {
 public:
  World(unsigned seed, TrackingMode mode)
      : random_(seed), client_(tracking_, [this](const StaleKeys& stale) { forget(stale); }) {
    client_.start(mode, {});
  }

  void step() {
    switch (pick(6)) {
      case 0:
        return write();
      case 1:
      case 2:
        return apply();
      case 3:
        return ask();
      case 4:
        return answer();
      default:
        return settle();
    }
  }
  bool settled_well() {
    answer();
    settle();
    while (applied_ < log_.size()) apply();
    return std::all_of(kept_.begin(), kept_.end(), [&](const auto& one) {
      return one.second == version(one.first, log_.size());
    });
  }

 private:
  std::size_t pick(std::size_t count) { return random_() % count; }
  std::string key() { return std::string(1, static_cast<char>('a' + pick(3))); }
  // Of a key in the state at an index: the entry that wrote it.
  std::size_t version(const std::string& name, std::size_t index) const {
    while (index > 0 && log_[index - 1] != name) --index;
    return index;
  }
  void write() { log_.push_back(key()); }
  void apply() {
    if (applied_ == log_.size()) return;
    ++applied_;
    change(tracking_, applied_, {log_[applied_ - 1]});
  }
  void ask() {
    if (answered_) return;  // the next batch waits for this one's replies
    const bool writes = !own_ && pick(4) == 0;
    asked_.emplace_back(key(), writes);
    if (writes) own_ = asked_.back().first;
    client_.ask({writes ? "INCR" : "GET", asked_.back().first});
  }
  // One entry, or one read, for all of them.
  void answer() {
    if (answered_ || asked_.empty()) return;
    answered_ = true;
    if (own_) log_.push_back(*own_);
    seen_ = log_.size();
  }
  void settle() {
    if (!answered_) return;
    client_.answered(Index{seen_});
    if (own_) client_.wrote(Index{seen_});
    bool written = false;
    for (const auto& [name, writes] : asked_) {
      written = written || writes;
      if (writes) {
        // With NOLOOP nobody else tells it.
        if (kept_.contains(name)) kept_[name] = seen_;
      } else {
        kept_[name] = version(name, written ? seen_ : before());
      }
    }
    asked_.clear();
    own_.reset();
    answered_ = false;
    client_.settle();
  }
  std::size_t before() const { return own_ ? seen_ - 1 : seen_; }
  void forget(const StaleKeys& stale) {
    if (stale.all) kept_.clear();
    for (const std::string& name : stale.keys) kept_.erase(name);
  }

  std::mt19937 random_;
  Tracking tracking_;
  TrackingClient client_;
  Words log_;  // the key that each entry writes
  std::size_t applied_ = 0;
  std::vector<std::pair<std::string, bool>> asked_;
  std::optional<std::string> own_;  // what the batch writes
  bool answered_ = false;
  std::size_t seen_ = 0;
  std::map<std::string, std::size_t> kept_;
};

TEST(Tracking, NothingThatIsKeptStaysStale) {
  for (unsigned seed = 0; seed < 3000; ++seed) {
    const TrackingMode mode{.broadcast = seed % 3 == 0, .no_loop = seed % 2 == 0};
    World world(seed, mode);
    for (int i = 0; i < 60; ++i) world.step();
    ASSERT_TRUE(world.settled_well()) << "seed " << seed;
  }
}

TEST(ScriptReads, AreSeenUnlessAScriptSurelyHasNone) {
  EXPECT_FALSE(may_read("redis.call('set', KEYS[1], ARGV[1]) return redis.pcall( \"PING\" )"));
  EXPECT_FALSE(may_read("return 1"));
  for (const char* script :
       {"return redis.call('GET', KEYS[1])", "return redis.call(ARGV[1], KEYS[1])",
        "local c = redis.call; return c('get', 'k')",
        "local r = redis return r['ca' .. 'll']('get')", "return _G['re' .. 'dis']",
        "return redis.call('se"}) {
    EXPECT_TRUE(may_read(script)) << script;
  }
}

TEST(KeyNotifications, UnderstandRedisLetters) {
  for (const char* letters : {"", "gKE", "$lshzxeKE", "AK", "AnKEm", "AE"}) {
    EXPECT_EQ(to_string(parse_event_choice(letters).value()), letters);
  }
  EXPECT_EQ(to_string(*parse_event_choice("EKg$lshzxetd")), "AKE");
  EXPECT_FALSE(parse_event_choice("KEq"));
}

TEST(KeyNotifications, AreMadeOnlyWhereSomebodyListens) {
  struct Ear final : Subscriber {
    std::string heard;
    void on_delivery(Delivery delivery) override {
      heard += delivery.message->channel + "=" + delivery.message->text + " ";
    }
    void on_gap() override {}
  } ear;
  Subscriptions subscriptions;
  KeyNotifications notifications(subscriptions);
  notifications.choose(*parse_event_choice("KEA"));
  subscriptions.add(ear, Topic::kChannel, "news");
  EXPECT_EQ(notifications.wanted(), 0U);
  subscriptions.add(ear, Topic::kChannel, "__keyspace@3__:k");
  subscriptions.add(ear, Topic::kChannel, "__keyevent@3__:del");
  EXPECT_NE(notifications.wanted() & bit_of(EventClass::kGeneric), 0U);
  notifications.tell({"del", "k", 3});
  notifications.tell({"del", "k", 0});
  EXPECT_EQ(ear.heard, "__keyspace@3__:k=del __keyevent@3__:del=k ");
  notifications.choose({});
  EXPECT_EQ(notifications.wanted(), 0U);
  subscriptions.leave(ear);
}

}  // namespace session_tracking_test
}  // namespace
}  // namespace synchrodb
