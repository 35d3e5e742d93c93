// The fields of one hash expire while its only writer changes, copies and reads it. Each of its
// transactions tells the log's time, so the drill knows which fields must be there.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "engine/types/expiry.h"
#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

class FieldExpiryDrill final : public Drill {
 public:
  explicit FieldExpiryDrill(DrillSite& site) : site_(site) {}

  // After a write with an unknown outcome, it begins a new hash.
  void round() override {
    if (!site_.upgraded() || !keep_connected(site_, client_)) return;
    if (key_.empty()) key_ = "{fields" + std::to_string(++hashes_) + "}";
    const std::uint64_t drawn = site_.random().below(12);
    if (drawn == 0) return copy();
    if (drawn == 1) return abort_script();
    if (drawn == 2) return read();
    change();
  }

 private:
  static constexpr std::size_t kFields = 24;
  static constexpr std::int64_t kClockLifeMs = 1'000;
  static constexpr std::int64_t kAbsent = -2;  // as HPEXPIRETIME answers

  Words expiries_of(const std::string& key) const {
    Words command{"HPEXPIRETIME", key, "FIELDS", std::to_string(kFields)};
    for (std::size_t i = 0; i < kFields; ++i) command.push_back(std::to_string(i));
    return command;
  }

  // The replies to `commands`, from the third element on, and the log time at which they ran.
  std::optional<std::pair<Reply, std::int64_t>> transact(ClientConnection::Commands commands) {
    const std::string clock = key_ + "clock";
    commands.insert(commands.begin(), {{"SET", clock, "1", "PX", std::to_string(kClockLifeMs)},
                                       {"PEXPIRETIME", clock}});
    std::optional<Reply> reply = client_->transact(commands);
    if (!reply) {
      key_.clear();
      expiries_.clear();
    }
    if (!served(reply)) return std::nullopt;
    const std::int64_t now_ms = reply->elements().at(1).number() - kClockLifeMs;
    latest_ms_ = std::max(latest_ms_, now_ms);
    return std::pair(*std::move(reply), now_ms);
  }

  // Another group that coordinated a copy may have been ahead, and have removed a field early.
  void compare(const Reply& found, std::int64_t now_ms) {
    for (std::size_t i = 0; i < kFields; ++i) {
      const std::int64_t got = found.elements().at(i).number();
      const std::int64_t owed = expiries_.contains(i) ? expiries_.at(i) : kAbsent;
      const bool may_be_gone = owed == kAbsent || is_past(owed, latest_ms_);
      const bool right = got == kAbsent ? may_be_gone : got == owed && !is_past(got, now_ms);
      SOMETIMES(got == kAbsent && owed != kAbsent, "a field of a hash expired");
      if (got == kAbsent) expiries_.erase(i);
      if (right) continue;
      site_.violate("wrong-answer", client_->id(),
                    "gave field " + std::to_string(i) + " of " + key_ + " the expiry " +
                        std::to_string(got) + " instead of " + std::to_string(owed) + ", at " +
                        std::to_string(now_ms));
    }
  }

  void change() {
    const std::size_t number = site_.random().below(kFields);
    const std::string field = std::to_string(number);
    const auto life_ms = static_cast<std::int64_t>(1 + site_.random().below(3'000));
    const std::uint64_t drawn = site_.random().below(8);
    Words command{"HSETEX", key_, "PX", std::to_string(life_ms), "FIELDS", "1", field, "v"};
    if (drawn == 0) command = {"HSET", key_, field, "v"};
    if (drawn == 1) command = {"HGETDEL", key_, "FIELDS", "1", field};
    if (drawn == 2) command = {"HPEXPIRE", key_, std::to_string(life_ms), "FIELDS", "1", field};
    const auto done = transact({expiries_of(key_), command});
    if (!done) return;
    compare(done->first.elements().at(2), done->second);
    if (drawn == 1) {
      expiries_.erase(number);
    } else if (drawn != 2 || expiries_.contains(number)) {
      expiries_[number] = drawn == 0 ? kNoExpiry : done->second + life_ms;
    }
  }

  // With several groups, the hash mostly travels in a transaction.
  void copy() {
    const std::string other = "fields-copy" + std::to_string(++hashes_);
    const auto done =
        transact({{"COPY", key_, other}, expiries_of(key_), expiries_of(other), {"DEL", other}});
    if (done && done->first.elements().at(3) != done->first.elements().at(4)) {
      site_.violate("wrong-answer", "a copy of " + key_ + " has other expiries");
    }
  }

  // A script that exceeds its memory has no effect.
  void abort_script() {
    const std::string field = std::to_string(site_.random().below(kFields));
    constexpr const char* kScript =
        "server.call('HSETEX', KEYS[1], 'PX', 1, 'FIELDS', 1, ARGV[1], 'v') "
        "return string.rep('x', 2^28)";
    client_->send({{"EVAL", kScript, "1", key_, field}});
    if (served(client_->receive())) site_.violate("wrong-answer", "a script exceeded its memory");
  }

  void read() {
    const std::optional<Reply> reply = client_->ask(expiries_of(key_));
    if (!served(reply)) return;
    for (std::size_t i = 0; i < kFields; ++i) {
      const std::int64_t got = reply->elements().at(i).number();
      if (got == kAbsent || (expiries_.contains(i) && got == expiries_.at(i))) continue;
      site_.violate("wrong-answer", client_->id(),
                    "showed field " + std::to_string(i) + " of " + key_ + " as it no longer is");
    }
  }

  DrillSite& site_;
  std::unique_ptr<Conversation> client_;
  std::uint64_t hashes_ = 0;
  std::string key_;                               // empty: there is none yet
  std::map<std::size_t, std::int64_t> expiries_;  // of the fields that may be there
  std::int64_t latest_ms_ = 0;                    // of all log times that it was told
};

}  // namespace

void add_field_expiry_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<FieldExpiryDrill>(site));
}

}  // namespace synchrodb::sim
