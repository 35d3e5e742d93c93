// What a run told its onlookers, kept in the order in which it happened.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "sim/run/run.h"

namespace synchrodb::sim {

using LogEntry = std::variant<TraceLine, MessageEvent>;

// Whether it says that a property was violated, which ends the run.
bool is_violation(const LogEntry& entry);

class RunLog {
 public:
  // Lets a run fill it; it must outlive the run. Both onlookers of the event log's lines and of
  // messages that `options` has already go on being told.
  void watch(RunOptions& options);

  const std::vector<LogEntry>& entries() const { return entries_; }
  // What the world held against the run; without a property if it found nothing.
  const Violation& violation() const { return violation_; }

  // What the types of messages and the texts of a protocol point into; all other words are
  // literals.
  using Words = std::set<std::string>;
  std::shared_ptr<const Words> words() const { return words_; }

 private:
  const char* keep(const char* text) { return words_->insert(text).first->c_str(); }

  std::vector<LogEntry> entries_;
  Violation violation_;
  std::shared_ptr<Words> words_ = std::make_shared<Words>();
};

}  // namespace synchrodb::sim
