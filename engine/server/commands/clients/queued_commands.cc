#include "engine/server/commands/clients/queued_commands.h"

#include <cstdint>
#include <utility>

namespace synchrodb {

void QueuedCommands::add(std::size_t log_commands, std::vector<std::string> argv) {
  for (const std::string& argument : argv) bytes_ += argument.size();
  queue_.push_back({log_commands, std::move(argv)});
}

void QueuedCommands::refuse(std::map<std::size_t, Reply> refusals) {
  std::vector<Queued> merged;
  std::size_t dropped = 0;
  auto next = refusals.begin();
  const auto refuse_before = [&](std::size_t end) {
    for (; next != refusals.end() && next->first < end; ++next)
      merged.push_back({next->first - dropped++, {}, std::move(next->second)});
  };
  for (Queued& queued : queue_) {
    refuse_before(queued.log_commands);
    queued.log_commands -= dropped;
    merged.push_back(std::move(queued));
  }
  refuse_before(SIZE_MAX);
  queue_ = std::move(merged);
}

void QueuedCommands::clear() {
  queue_.clear();
  bytes_ = 0;
}

Reply QueuedCommands::finish(Reply answer, const Execute& execute) const {
  if (queue_.empty() || answer.kind() != Reply::Kind::kArray) return answer;
  std::vector<Reply> from_log = std::move(answer).elements();
  std::vector<Reply> all;
  all.reserve(from_log.size() + queue_.size());
  std::size_t taken = 0;
  const auto take_until = [&](std::size_t end) {
    for (; taken < end && taken < from_log.size(); ++taken) {
      all.push_back(std::move(from_log[taken]));
    }
  };
  for (const Queued& queued : queue_) {
    take_until(queued.log_commands);
    all.push_back(queued.refusal ? *queued.refusal : execute(queued.argv));
  }
  take_until(from_log.size());
  return Reply::array(std::move(all));
}

}  // namespace synchrodb
