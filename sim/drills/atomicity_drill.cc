// One client gives keys of distant slots the same value, or deletes them all. Another reads them
// meanwhile, at any node and also after READONLY, and must never see a part of a write.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>

#include "engine/base/numbers.h"
#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

class AtomicityDrill final : public Drill {
 public:
  explicit AtomicityDrill(DrillSite& site) : site_(site) {}

  void round() override {
    if (!site_.upgraded() || !keep_connected(site_, writer_) || !keep_connected(site_, reader_))
      return;
    const bool stale = site_.random().chance(1, 2);
    if (!served(reader_->ask({stale ? "READONLY" : "READWRITE"}))) return;
    const ClientConnection::Commands write = draw_write();
    writer_->send(write);
    for (int i = 0; i < 4 && read(); ++i)
      site_.machine.sleep(site_.random().between(Duration{}, milliseconds(4)));
    for (std::size_t i = 0; i < write.size(); ++i) writer_->receive();
    read();
    if (site_.random().chance(1, 4)) read_what_is_watched();
  }

 private:
  Words on_all(const char* verb, const std::string& value = "") const {
    Words command{verb};
    for (const std::string& key : keys_) {
      command.push_back(key);
      if (!value.empty()) command.push_back(value);
    }
    return command;
  }

  ClientConnection::Commands on_each(const char* verb, const std::string& value = "") const {
    ClientConnection::Commands commands;
    for (const std::string& key : keys_)
      commands.push_back(value.empty() ? Words{verb, key} : Words{verb, key, value});
    return commands;
  }

  ClientConnection::Commands draw_write() {
    const std::string value = std::to_string(++writes_);
    const std::uint64_t drawn = site_.random().below(6);
    if (drawn == 0) return {on_all("DEL")};
    if (drawn == 1) return {on_all("MSETNX", value)};
    if (drawn < 5) return {on_all("MSET", value)};
    ClientConnection::Commands commands = on_each("SET", value);
    commands.insert(commands.begin(), Words{"MULTI"});
    commands.push_back({"EXEC"});
    return commands;
  }

  bool read() {
    const std::uint64_t drawn = site_.random().below(5);
    const Words command = drawn == 0 ? Words{"EXEC"} : on_all(drawn == 1 ? "EXISTS" : "MGET");
    const std::optional<Reply> reply =
        drawn == 0 ? reader_->transact(on_each("GET")) : reader_->ask(command);
    if (!served(reply)) return false;
    SOMETIMES(site_.cluster.groups() > 1, "keys of several groups were read amid their write");
    if (!is_whole(*reply)) {
      site_.violate(
          "atomicity", reader_->id(),
          "answered " + spelled(command) + " with " + spelled(*reply) + ", a part of a write");
    }
    return true;
  }

  // EXEC certifies the state at WATCH, so a read must be as new as that even after READONLY.
  void read_what_is_watched() {
    const std::optional<Reply> written = writer_->ask({"INCR", "watched"});
    if (!served(written) || !served(reader_->ask({"WATCH", "watched"}))) return;
    const std::optional<Reply> read = reader_->ask({"GET", "watched"});
    reader_->ask({"UNWATCH"});
    if (!served(read) || (!read->is_nil() && parse_integer(read->text()) >= written->number()))
      return;
    site_.violate(
        "stale-read", reader_->id(),
        "showed a watched counter as " + spelled(*read) + " after it was " + spelled(*written));
  }

  bool is_whole(const Reply& reply) const {
    if (!reply.has_elements()) return reply.number() % std::ssize(keys_) == 0;
    const std::vector<Reply>& values = reply.elements();
    return values.size() == keys_.size() &&
           std::ranges::adjacent_find(values, std::not_equal_to<>()) == values.end();
  }

  DrillSite& site_;
  Words keys_{"{b}whole", "{c}whole", "{d}whole", "{a}whole"};  // one in each quarter of the slots
  std::unique_ptr<Conversation> writer_;
  std::unique_ptr<Conversation> reader_;
  std::uint64_t writes_ = 0;
};

}  // namespace

void add_atomicity_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<AtomicityDrill>(site));
}

}  // namespace synchrodb::sim
