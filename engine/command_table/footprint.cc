#include "engine/command_table/footprint.h"

#include "engine/command_table/command_table.h"
#include "engine/commands/subscriber_commands.h"
#include "engine/requests/watch_token.h"

namespace synchrodb {
namespace {

// Stands for the table of subscribers among the keys. A key of this name only waits more often.
constexpr std::string_view kSubscriberTableName = "synchrodb.subscribers";

void add_to_footprint(const CommandSpec& command, Args args, Footprint& footprint) {
  const bool writes = command.write != nullptr;
  std::vector<std::string_view>& keys = writes ? footprint.written : footprint.read;
  if (command.group == CommandGroup::kPubSub) {
    footprint.read.push_back(kSubscriberTableName);
  } else if (command.has(kOnSubscribers)) {
    if (!writes || !only_renews(args)) keys.push_back(kSubscriberTableName);
    footprint.needs_more |= writes;  // the table is never copied
  } else if (command.group == CommandGroup::kScripting) {
    footprint.scripts = true;
    footprint.writes_more |= writes || command.has(kScriptText);  // EVAL_RO caches its script
  } else if (command.key_step == 0 && command.key_count_at == 0) {
    footprint.needs_more |= !command.has(kStateless);
    footprint.writes_more |= writes;
  } else if (command.has(kMayStore) || command.key_count_at == kKeysAfterStreams) {
    // Only the command's own parser can tell a keyword from an argument that looks like one.
    keys.insert(keys.end(), args.begin() + 1, args.end());
  } else {
    if (keys.empty() && command.last_key < 0) keys.reserve(args.size());
    for (const std::size_t position : key_positions(command, args)) keys.push_back(args[position]);
  }
  if (const auto reads_more = command.hooks.reads_unnamed_keys)
    footprint.needs_more |= reads_more(args);
}

}  // namespace

Footprint footprint_of(const CommandSpec& command, Args args) {
  Footprint footprint;
  add_to_footprint(command, args, footprint);
  return footprint;
}

Footprint footprint_of(const RequestViews& request) {
  Footprint footprint;
  for (const auto& [key, version] : request.watched) {
    footprint.read.push_back(key);
    footprint.needs_more |= watch_token::was_absent(version);  // see removal_history.h
  }
  Args rest(request.arguments);
  for (const std::size_t count : request.counts) {
    const CommandSpec* command = find_any_command(rest[0]);
    if (command != nullptr && command->accepts(count)) {
      add_to_footprint(*command, rest.first(count), footprint);
    }
    rest = rest.subspan(count);
  }
  return footprint;
}

}  // namespace synchrodb
