// A client scans a database, and empties some slots when its cursor is amid them. It takes the
// cursor from node to node, and must find every key that was there all the time.
#include <array>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

class ScanDrill final : public Drill {
 public:
  explicit ScanDrill(DrillSite& site) : site_(site) {}

  void round() override {
    if (!site_.upgraded() || !connect()) return;
    if (cursor_ == "0" && !begin_scan()) return;
    const std::string count = std::to_string(1 + site_.random().below(2 * kKeysPerSlot));
    const std::optional<Reply> page = client_->ask({"SCAN", cursor_, "COUNT", count});
    if (!served(page)) return;
    cursor_ = page->elements().at(0).text();
    const std::vector<Reply>& keys = page->elements().at(1).elements();
    for (const Reply& key : keys) note_found(key.text());
    if (cursor_ == "0") return end_scan();
    if (!keys.empty()) empty_slot_of(keys.back().text());
  }

 private:
  // The hash tags of two adjacent slots.
  struct Neighbours {
    std::string_view emptied;
    std::string_view kept;
  };

  // Slots 4095 and 4096, 12287 and 12288: pages of the keyspace end there, and often groups.
  static constexpr std::array<Neighbours, 2> kSlots{
      {{"{17134}", "{111885}"}, {"{129112}", "{356}"}}};
  static constexpr std::size_t kKeysPerSlot = 4;
  static constexpr const char* kDatabase = "3";

  static Words keys_of(std::string_view tag) {
    Words keys;
    for (std::size_t i = 0; i < kKeysPerSlot; ++i)
      keys.push_back(std::string(tag) + std::to_string(i));
    return keys;
  }

  bool connect() {
    return keep_connected(site_, client_, 4) && served(client_->ask({"SELECT", kDatabase}));
  }

  bool fill(std::string_view tag) {
    Words command{"MSET"};
    for (const std::string& key : keys_of(tag)) command.insert(command.end(), {key, "1"});
    const std::optional<Reply> reply = client_->ask(command);
    fill_in_doubt_ = fill_in_doubt_ || !reply;
    return served(reply);
  }

  bool begin_scan() {
    for (const Neighbours& slots : kSlots) {
      if (!fill(slots.emptied) || !fill(slots.kept)) return false;
      for (const std::string& key : keys_of(slots.kept)) owed_.insert(key);
    }
    deleted_.clear();
    return true;
  }

  void note_found(const std::string& key) {
    owed_.erase(key);
    if (deleted_.contains(key) && !fill_in_doubt_)
      site_.violate("scan", client_->id(), "returned " + key + " after it was deleted");
  }

  void empty_slot_of(const std::string& key) {
    for (const Neighbours& slots : kSlots) {
      if (!key.starts_with(slots.emptied)) continue;
      Words command = keys_of(slots.emptied);
      command.insert(command.begin(), "DEL");
      if (served(client_->ask(command))) deleted_.insert(command.begin() + 1, command.end());
    }
  }

  void end_scan() const {
    SOMETIMES(!deleted_.empty(), "a scan went on from a slot that had been emptied");
    if (owed_.empty()) return;
    site_.violate("scan", client_->id(),
                  "ended a scan without " + *owed_.begin() +
                      ", which was there from its first call to its last");
  }

  DrillSite& site_;
  std::unique_ptr<Conversation> client_;
  bool fill_in_doubt_ = false;  // it may bring deleted keys back at any time
  // Of this scan.
  std::string cursor_ = "0";
  std::set<std::string> owed_;
  std::set<std::string> deleted_;
};

}  // namespace

void add_scan_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<ScanDrill>(site));
}

}  // namespace synchrodb::sim
