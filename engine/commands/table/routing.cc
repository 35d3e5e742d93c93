#include "engine/commands/table/routing.h"

#include "engine/base/ascii.h"
#include "engine/commands/scripts/function_subcommands.h"
#include "engine/commands/table/footprint.h"
#include "engine/placement/shard_state.h"

namespace synchrodb {
namespace {

RoutingScope::Kind scope_of(const CommandSpec& command, Args args) {
  using Scope = RoutingScope::Kind;
  if (command.name == "script") return Scope::kScriptCaches;
  if (command.name == "function") {
    return commands::functions::queries(args[1]) ? Scope::kKeys : Scope::kEverywhere;
  }
  if (command.has(kMayStore) || command.name == "sort_ro") {
    return footprint_of(command, args).needs_more ? Scope::kUnknown : Scope::kKeys;
  }
  if (command.name == "synchrodb.scan") return Scope::kScatterGather;
  const bool keyless = command.key_step == 0 && command.key_count_at == 0;
  if (!keyless || command.has(kStateless) || command.has(kSession)) return Scope::kKeys;
  if (command.since.empty()) return Scope::kUnknown;
  return command.has(kWrite) ? Scope::kEverywhere : Scope::kScatterGather;
}

void add_to_scope(const CommandSpec& command, Args args, RoutingScope& scope) {
  if (command.group == CommandGroup::kPubSub) {
    scope.publishes = true;
    return;  // every node hears every group
  }
  if (const RoutingScope::Kind kind = scope_of(command, args); kind != RoutingScope::Kind::kKeys) {
    scope.kind = kind;
  }
  scope.runs_script |= command.group == CommandGroup::kScripting;
  for (const std::size_t position : key_positions(command, args)) {
    scope.keys.push_back(args[position]);
  }
  if (!command.has(kMayStore)) return;
  // Only the command's own parser can tell which of these words is the option.
  for (std::size_t at = first_option_position(args) + 1; at < args.size(); ++at) {
    const std::string_view word = args[at - 1];
    if (equals_ignoring_case(word, "store") || equals_ignoring_case(word, "storedist")) {
      scope.keys.push_back(args[at]);
    }
  }
}

}  // namespace

RoutingScope routing_scope_of(const CommandSpec& command, Args args) {
  RoutingScope scope;
  add_to_scope(command, args, scope);
  return scope;
}

RoutingScope routing_scope_of(const RequestViews& request, bool transaction) {
  RoutingScope scope;
  for (const auto& [key, version] : request.watched) scope.keys.push_back(key);
  Args rest(request.arguments);
  for (const std::size_t count : request.counts) {
    const CommandSpec* command = count > 0 ? find_command(rest[0]) : nullptr;
    if (command != nullptr && command->accepts(count)) {
      add_to_scope(*command, rest.first(count), scope);
    }
    rest = rest.subspan(count);
  }
  const bool alone = !transaction && request.counts.size() == 1 && request.watched.empty();
  if (!alone && scope.kind != RoutingScope::Kind::kKeys) scope.kind = RoutingScope::Kind::kUnknown;
  return scope;
}

RoutingScope routing_scope_of(const std::vector<std::string>& argv) {
  return routing_scope_of(RequestViews{{argv.begin(), argv.end()}, {argv.size()}, {}}, false);
}

RoutingScope routing_scope_of(const Request& request) {
  RequestViews views;
  for (const std::vector<std::string>& argv : request.commands) {
    views.counts.push_back(argv.size());
    views.arguments.insert(views.arguments.end(), argv.begin(), argv.end());
  }
  for (const WatchedKey& watched : request.watched) views.watch(watched.key, watched.version);
  return routing_scope_of(views, request.transaction);
}

std::optional<Reply> refuse_in_script(const ShardState* shards, const CommandSpec& command,
                                      Args args) {
  if (shards == nullptr || !shards->in_use()) return std::nullopt;
  return refuse_in_script(*shards, routing_scope_of(command, args));
}

}  // namespace synchrodb
