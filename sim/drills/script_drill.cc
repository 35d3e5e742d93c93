// A function library and a script are loaded at one node and called at others, with keys of any
// slot. They must survive restarts, snapshots and moves.
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "engine/scripting/catalog/sha.h"
#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

std::string library(std::int64_t version) {
  return "#!lua name=drill\nlocal version = " + std::to_string(version) +
         "\nredis.register_function('touch', function(keys)"
         " redis.call('SET', keys[1], version) return version end)"
         "\nredis.register_function{function_name='look', flags={'no-writes'},"
         " callback=function(keys) redis.call('GET', keys[1]) return version end}";
}

class ScriptDrill final : public Drill {
 public:
  explicit ScriptDrill(DrillSite& site) : site_(site) {}

  void round() override {
    if (!site_.upgraded() || !keep_connected(site_, client_, 3)) return;
    const std::string key = "scripted" + std::to_string(site_.random().below(4));
    const std::uint64_t drawn = site_.random().below(16);
    if (loaded_ == 0 || drawn == 0) return load_library();
    if (sha_.empty() || drawn == 1) return load_script(key);
    if (drawn < 10) return call_function(drawn < 6 ? "FCALL" : "FCALL_RO", key);
    call_script(key);
  }

 private:
  void load_library() {
    const std::optional<Reply> reply =
        client_->ask({"FUNCTION", "LOAD", "REPLACE", library(++last_version_)});
    if (served(reply)) loaded_ = last_version_;
    if (!reply) maybe_loaded_.insert(last_version_);
  }

  void call_function(const std::string& verb, const std::string& key) {
    const Words command{verb, verb == "FCALL" ? "touch" : "look", "1", key};
    client_->send({command});
    const std::optional<Reply> reply = client_->receive();
    if (!reply || is_refusal(*reply)) return;
    SOMETIMES(true, "a function was called");
    if (reply->kind() == Reply::Kind::kInteger &&
        (reply->number() == loaded_ || maybe_loaded_.contains(reply->number())))
      return;
    lost(command, *reply, "version " + std::to_string(loaded_) + " of the library");
  }

  // SCRIPT LOAD reaches all groups. EVAL reaches that of its key, and a move takes the script
  // along.
  void load_script(const std::string& key) {
    script_number_ = ++last_version_;
    const std::string text =
        "redis.call('SET', KEYS[1], 0) return " + std::to_string(script_number_);
    const bool evaluates = site_.random().chance(1, 2);
    const Words command = evaluates ? Words{"EVAL", text, "1", key} : Words{"SCRIPT", "LOAD", text};
    sha_ = served(client_->ask(command)) ? sha_of(text) : "";
    only_key_ = evaluates && !site_.one_group() ? key : "";
  }

  void call_script(const std::string& key) {
    const Words command{"EVALSHA", sha_, "1", only_key_.empty() ? key : only_key_};
    client_->send({command});
    const std::optional<Reply> reply = client_->receive();
    if (reply && !is_refusal(*reply) && *reply != Reply::integer(script_number_))
      lost(command, *reply, "script " + std::to_string(script_number_));
  }

  void lost(const Words& command, const Reply& reply, const std::string& what) const {
    site_.violate("script-lost", client_->id(),
                  "answered " + spelled(command) + " with " + spelled(reply) + ", although " +
                      what + " was loaded");
  }

  DrillSite& site_;
  std::unique_ptr<Conversation> client_;
  std::int64_t last_version_ = 0;  // of libraries and scripts
  std::int64_t loaded_ = 0;
  std::set<std::int64_t> maybe_loaded_;  // at any later time
  std::int64_t script_number_ = 0;
  std::string sha_;
  std::string only_key_;  // whose group has the script; empty: all have it
};

}  // namespace

void add_script_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<ScriptDrill>(site));
}

}  // namespace synchrodb::sim
