#include "engine/command_table/routing.h"

namespace synchrodb {

RoutingScope routing_scope_of(const RequestViews& request, bool transaction,
                              std::uint32_t feature_level) {
  RoutingScope scope;
  for (const auto& [key, version] : request.watched) scope.keys.push_back(key);
  Args rest(request.arguments);
  for (const std::size_t count : request.counts) {
    const CommandSpec* command = count > 0 ? find_command(rest[0]) : nullptr;
    if (command != nullptr && command->feature_level <= feature_level && command->accepts(count)) {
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

std::string_view destination_of(const std::vector<std::string>& argv) {
  const CommandSpec* command = find_command(argv[0]);
  if (command == nullptr || command->hooks.destination == nullptr) return {};
  const std::vector<std::string_view> views(argv.begin(), argv.end());
  return command->hooks.destination(Args(views));
}

bool names_database(std::string_view name) {
  const CommandSpec* command = find_command(name);
  return command != nullptr && command->hooks.destination != nullptr &&
         command->scope == RoutingScope::Kind::kKeys;
}

}  // namespace synchrodb
