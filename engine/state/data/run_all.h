// Runs the commands of a request in order, and asks for the memory of their keys ahead of them.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/command_table/command_table.h"
#include "engine/requests/request_reader.h"
#include "engine/state/data/options.h"

namespace synchrodb {

// The key that a command begins with, if it does.
inline std::optional<std::string_view> first_key(Args args) {
  if (args.size() < 2) return std::nullopt;
  const CommandSpec* command = find_command(args[0]);
  if (command == nullptr) return std::nullopt;
  if (command->first_key == 1) return args[1];
  const bool script = command->group == CommandGroup::kScripting && command->key_count_at == 2;
  return script && args.size() > 3 && args[2] != "0" ? std::optional(args[3]) : std::nullopt;
}

// The first keys of the next commands, whose lookups would otherwise wait for the memory one by
// one. `counts`: of each command from here on; `arguments` likewise.
inline void prefetch_keys(const Keyspace& keyspace, std::span<const std::size_t> counts,
                          Args arguments) {
  std::array<KeyRef, kMaxPrefetchedKeys> keys;
  std::size_t found = 0;
  for (const std::size_t count : counts.first(std::min(counts.size(), kMaxPrefetchedKeys))) {
    const Args args = arguments.first(count);
    arguments = arguments.subspan(count);
    if (const auto key = first_key(args)) keys[found++] = KeyRef(*key);
  }
  keyspace.prefetch({keys.data(), found});
}

// Runs each command of a request with many; `run` takes a command and gives its reply.
template <class Run>
Reply run_all(const Keyspace& keyspace, const RequestViews& views, Run&& run) {
  std::vector<Reply> replies;
  replies.reserve(views.counts.size());
  Args rest(views.arguments);
  for (std::size_t i = 0; i < views.counts.size(); ++i) {
    if (i % kMaxPrefetchedKeys == 0) {
      prefetch_keys(keyspace, std::span(views.counts).subspan(i), rest);
    }
    replies.push_back(run(rest.first(views.counts[i])));
    rest = rest.subspan(views.counts[i]);
  }
  return Reply::array(std::move(replies));
}

}  // namespace synchrodb
