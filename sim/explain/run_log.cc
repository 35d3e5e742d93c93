#include "sim/explain/run_log.h"

#include <cstring>
#include <utility>

namespace synchrodb::sim {

bool is_violation(const LogEntry& entry) {
  const auto* line = std::get_if<TraceLine>(&entry);
  return line != nullptr && std::strcmp(line->event, "violation") == 0;
}

void RunLog::watch(RunOptions& options) {
  options.trace_lines = [this, before = std::move(options.trace_lines)](const TraceLine& line) {
    TraceLine kept = line;
    if (line.detail != nullptr) {
      kept.event = keep(line.event);
      kept.detail = keep(line.detail);
    }
    entries_.emplace_back(kept);
    if (before) before(line);
  };
  options.messages = [this, before = std::move(options.messages)](const MessageEvent& event) {
    MessageEvent kept = event;
    kept.type = keep(event.type);
    if (event.contents != nullptr) kept.contents = keep(event.contents);
    entries_.emplace_back(kept);
    if (before) before(event);
  };
  options.violation = [this, before = std::move(options.violation)](const Violation& violation) {
    violation_ = violation;
    if (before) before(violation);
  };
}

}  // namespace synchrodb::sim
