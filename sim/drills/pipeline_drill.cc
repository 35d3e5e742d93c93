// Pipelines that mix writes, reads, transactions, commands of the server and mistakes, over two
// databases. Each write appends its number to a key, so a read shows which writes took effect.
#include <array>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <algorithm>
#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

class PipelineDrill final : public Drill {
 public:
  explicit PipelineDrill(DrillSite& site) : site_(site) {}

  void round() override {
    if (!keep_connected(site_, client_)) return;
    steps_.clear();
    select(0);
    for (auto left = 2 + site_.random().below(8); left > 0; --left) add_step();
    send_steps();
    const bool garbles = site_.random().chance(1, 8);
    if (garbles) client_->send_bytes("*1\r\n$x\r\n");
    for (const Step& step : steps_) {
      const std::optional<Reply> reply = client_->receive();
      if (!reply) return;
      if (!step.accepts(*reply)) return wrong_reply(spelled(step.command), *reply);
    }
    if (garbles) return expect_protocol_error();
    if (site_.random().chance(1, 2)) read_stale();
    if (writes_.size() >= first_write_ + kWritesPerGeneration) replace_keys();
  }

 private:
  static constexpr std::size_t kWritesPerGeneration = 40;
  static constexpr std::size_t kDigits = 7;
  // Two names in each of two databases.
  static constexpr std::size_t kLogs = 4;

  struct Step {
    Words command;
    std::function<bool(const Reply&)> accepts;
  };
  struct Write {
    std::size_t log;
    bool refused = false;
  };
  struct Log {
    std::vector<std::size_t> acknowledged;
    std::string read_stale;  // the last value at stale_reader_
  };

  std::string key_of(std::size_t log) const {
    return "log" + std::to_string(first_write_) + (log % 2 == 0 ? "a" : "b");
  }
  std::string name_of_log(std::size_t log) const {
    return key_of(log) + " in database " + std::to_string(log / 2);
  }

  // Now and then as inline commands.
  void send_steps() {
    ClientConnection::Commands commands;
    std::string lines;
    for (const Step& step : steps_) {
      commands.push_back(step.command);
      for (const std::string& word : step.command) lines.append("\"").append(word).append("\" ");
      lines += "\r\n";
    }
    if (site_.random().chance(1, 6)) return client_->send_bytes(lines);
    client_->send(commands);
  }

  void wrong_reply(const std::string& command, const Reply& reply) {
    site_.violate("reply-order", "in a pipeline, " + client_->name() + " answered " + command +
                                     " with " + spelled(reply));
    client_.reset();
  }

  void expect(Words command, const std::string& text) {
    steps_.push_back({std::move(command), [text](const Reply& reply) {
                        return reply.has_text() && reply.text().starts_with(text);
                      }});
  }

  void select(std::size_t database) {
    database_ = database;
    expect({"SELECT", std::to_string(database)}, "OK");
  }

  void add_step() {
    const std::size_t log = database_ * 2 + site_.random().below(2);
    const std::string token = "t" + std::to_string(++tokens_) + ".";
    switch (site_.random().below(12)) {
      case 0:
        expect({"CLIENT", "SETNAME", token}, "OK");
        return expect({"CLIENT", "GETNAME"}, token);
      case 1:
        return expect({"ECHO", token}, token);
      case 2:
        return expect({token}, "ERR unknown command '" + token);
      case 3:
        return expect({"CLIENT", "SETNAME"}, "ERR wrong number of arguments");
      case 4:
      case 5:
        return select(site_.upgraded() ? 1 - database_ : 0);
      case 6:
        return add_write(log, true);
      case 7:
      case 8:
        return add_write(log, false);
      default:
        steps_.push_back(
            {{"GET", key_of(log)}, [this, log, sent = writes_.size()](const Reply& reply) {
               return judge_read(log, reply, sent, true);
             }});
    }
  }

  void add_write(std::size_t log, bool in_transaction) {
    const std::size_t number = writes_.size();
    writes_.push_back({log});
    std::string text = std::to_string(number);
    text.resize(kDigits, ' ');
    const bool with_server_command = in_transaction && site_.upgraded() && number % 2 == 0;
    const auto conclude = [=, this](const Reply& reply) {
      if (reply.is_error()) return writes_[number].refused = true;
      logs_.at(log).acknowledged.push_back(number);
      if (!in_transaction) return reply.kind() == Reply::Kind::kInteger;
      return reply.has_elements() && reply.elements().size() == (with_server_command ? 2U : 1U) &&
             reply.elements().back().kind() == Reply::Kind::kInteger;
    };
    if (!in_transaction) return steps_.push_back({{"APPEND", key_of(log), text}, conclude});
    expect({"MULTI"}, "OK");
    if (with_server_command) expect({"CLIENT", "SETNAME", "queued"}, "QUEUED");
    steps_.push_back({{"APPEND", key_of(log), text}, [](const Reply& reply) {
                        return reply == Reply::status("QUEUED") || is_refusal(reply);
                      }});
    steps_.push_back({{"EXEC"}, conclude});
  }

  // `sent`: so many writes were sent before the read. `latest`: it must have all acknowledged ones,
  // and not only the first of them. False: this is no reply to a read.
  bool judge_read(std::size_t log, const Reply& reply, std::size_t sent, bool latest) {
    if (is_refusal(reply)) return true;
    if (!reply.is_nil() && reply.kind() != Reply::Kind::kBulk) return false;
    const std::string value = reply.is_nil() ? "" : reply.text();
    const auto violate = [&](const char* property, std::size_t write, const char* what) {
      site_.violate(property, name_of_log(log) + " is \"" + value + "\": write " +
                                  std::to_string(write) + " " + what);
      return true;
    };
    const std::vector<std::size_t>& acknowledged = logs_.at(log).acknowledged;
    auto next = acknowledged.begin();
    std::set<std::size_t> seen;
    for (std::size_t at = 0; at < value.size(); at += kDigits) {
      if (value[at] < '0' || value[at] > '9') return false;
      const std::size_t write = std::stoul(value.substr(at, kDigits));
      if (write >= sent) return violate("reply-order", write, "was sent after the read");
      if (writes_[write].log != log) return violate("database-isolation", write, "went elsewhere");
      if (writes_[write].refused) return violate("refused-write-applied", write, "got an error");
      if (!seen.insert(write).second) return violate("executed-again", write, "is there twice");
      if (next != acknowledged.end() && *next == write) {
        ++next;
      } else if (std::binary_search(acknowledged.begin(), acknowledged.end(), write)) {
        return violate("reply-order", write, "lacks an earlier one before it");
      }
    }
    if (latest && next != acknowledged.end()) return violate("stale-read", *next, "is missing");
    return true;
  }

  void expect_protocol_error() {
    const std::optional<Reply> reply = client_->receive();
    if (reply && !spelled(*reply).starts_with("ERR Protocol error"))
      return wrong_reply("a malformed command", *reply);
    SOMETIMES(reply.has_value(), "a pipeline ended in a protocol error");
    client_.reset();
  }

  // The groups of a node apply a move at their own pace, so only one group gives one history.
  void read_stale() {
    if (stale_reader_ == nullptr || !stale_reader_->open() || site_.random().chance(1, 16)) {
      stale_reader_.reset();
      for (Log& log : logs_) log.read_stale.clear();
      if (!keep_connected(site_, stale_reader_) || !served(stale_reader_->ask({"READONLY"})))
        return;
    }
    const std::size_t log = site_.random().below(2);
    for (int i = 0; i < 2; ++i) {
      const std::optional<Reply> reply = stale_reader_->ask({"GET", key_of(log)});
      if (!served(reply)) return;
      judge_read(log, *reply, writes_.size(), false);
      const std::string value = reply->is_nil() ? "" : reply->text();
      const std::string before = std::exchange(logs_.at(log).read_stale, value);
      if (!site_.one_group() || value.starts_with(before)) continue;
      std::string what = "showed " + key_of(log);
      what.append(" as \"").append(before).append("\", and then as \"").append(value).append("\"");
      site_.violate("readonly-reads", stale_reader_->id(), what);
    }
  }

  void replace_keys() {
    for (const char* database : {"1", "0"}) {
      client_->ask({"SELECT", database});
      if (site_.upgraded()) client_->ask({"DEL", key_of(0), key_of(1)});
    }
    first_write_ = writes_.size();
    logs_ = {};
  }

  DrillSite& site_;
  std::unique_ptr<Conversation> client_;
  std::unique_ptr<Conversation> stale_reader_;
  std::vector<Write> writes_;
  std::size_t first_write_ = 0;  // to the present keys
  std::array<Log, kLogs> logs_;
  std::uint64_t tokens_ = 0;
  // Of this round.
  std::vector<Step> steps_;
  std::size_t database_ = 0;
};

}  // namespace

void add_pipeline_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<PipelineDrill>(site));
}

}  // namespace synchrodb::sim
