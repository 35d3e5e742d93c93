// COMMAND: both tables, told to clients.
#include <algorithm>

#include "engine/base/glob.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/introspection/command_description.h"
#include "engine/server/commands/introspection/command_syntax.h"
#include "engine/server/commands/introspection/families.h"

namespace synchrodb {
namespace {

template <class Words>
Reply bulk_set(const Words& words) {
  std::vector<Reply> replies;
  replies.reserve(words.size());
  for (const auto& word : words) replies.push_back(bulk(word));
  return Reply::set(std::move(replies));
}

template <class Words>
Reply status_set(const Words& words, std::string_view prefix = "") {
  std::vector<Reply> replies;
  replies.reserve(words.size());
  for (const auto& word : words) {
    replies.push_back(Reply::status(std::string(prefix) + std::string(word)));
  }
  return Reply::set(std::move(replies));
}

Reply typed(std::string_view type, MapReply& spec) {
  return MapReply().put("type", type).put("spec", spec.take()).take();
}

Reply begin_search_of(const KeySpec& keys) {
  MapReply spec;
  if (keys.find == KeySpec::Find::kUnknown) return typed("unknown", spec);
  if (keys.keyword.empty()) return typed("index", spec.put("index", keys.index));
  return typed("keyword", spec.put("keyword", keys.keyword).put("startfrom", keys.index));
}

Reply find_keys_of(const KeySpec& keys) {
  MapReply spec;
  if (keys.find == KeySpec::Find::kUnknown) return typed("unknown", spec);
  if (keys.find == KeySpec::Find::kCounted) {
    return typed("keynum", spec.put("keynumidx", 0).put("firstkey", 1).put("keystep", keys.step));
  }
  return typed("range",
               spec.put("lastkey", keys.last).put("keystep", keys.step).put("limit", keys.limit));
}

Reply info_of(const CommandDescription& command) {
  const CommandSpec& spec = *command.spec;
  std::vector<Reply> key_specs;
  for (const KeySpec& keys : reported_key_specs(command)) {
    key_specs.push_back(MapReply()
                            .put("flags", status_set(split(keys.access, " ")))
                            .put("begin_search", begin_search_of(keys))
                            .put("find_keys", find_keys_of(keys))
                            .take());
  }
  const auto of_keys = [&](int number) { return Reply::integer(key_specs.empty() ? 0 : number); };
  std::vector<Reply> subcommands;
  for (const CommandDescription& sub : command.subcommands) subcommands.push_back(info_of(sub));
  return Reply::array({bulk(spec.name), Reply::integer(spec.arity), status_set(flag_names(command)),
                       of_keys(spec.first_key), of_keys(spec.last_key), of_keys(spec.key_step),
                       status_set(category_names(command), "@"), bulk_set(split(spec.tips, " ")),
                       Reply::set(key_specs), Reply::set(std::move(subcommands))});
}

// The specification of the next key argument. They come in order, and further keys share the last.
// Keys that only a pattern names, as those that SORT reads, are no argument.
std::int64_t next_key_spec(std::span<const KeySpec> specs, std::size_t& next) {
  const auto by_pattern = [](const KeySpec& keys) {
    return keys.find == KeySpec::Find::kUnknown && keys.access.starts_with("RO");
  };
  while (next + 1 < specs.size() && by_pattern(specs[next])) ++next;
  return static_cast<std::int64_t>(next + 1 < specs.size() ? next++ : next);
}

Reply arguments_reply(const std::vector<SyntaxNode>& nodes, std::span<const KeySpec> key_specs,
                      std::size_t& next_spec) {
  std::vector<Reply> all;
  for (const SyntaxNode& node : nodes) {
    MapReply map;
    map.put("name", node.name).put("type", node.type);
    if (node.type == "key") map.put("key_spec_index", next_key_spec(key_specs, next_spec));
    if (!node.token.empty()) map.put("token", node.token);
    std::vector<std::string_view> flags;
    if (node.optional) flags.push_back("optional");
    if (node.multiple) flags.push_back("multiple");
    if (!flags.empty()) map.put("flags", status_set(flags));
    if (!node.children.empty()) {
      map.put("arguments", arguments_reply(node.children, key_specs, next_spec));
    }
    all.push_back(map.take());
  }
  return Reply::array(std::move(all));
}

Reply docs_of(const CommandDescription& command) {
  const CommandSpec& spec = *command.spec;
  MapReply map;
  map.put("summary", spec.summary);
  if (!spec.since.empty()) map.put("since", spec.since);
  map.put("group", to_string(spec.group)).put("complexity", spec.complexity);
  const auto syntax = parse_syntax(spec.arguments);
  if (!syntax.empty() && command.subcommands.empty()) {
    std::size_t next_spec = 0;
    map.put("arguments", arguments_reply(syntax, spec.key_specs(), next_spec));
  }
  if (!command.subcommands.empty()) {
    MapReply subcommands;
    for (const CommandDescription& sub : command.subcommands) {
      subcommands.put(sub.spec->name, docs_of(sub));
    }
    map.put("subcommands", subcommands.take());
  }
  return map.take();
}

Reply command_info(ServerCall& call) {
  std::vector<Reply> all;
  if (call.size() <= 2) {
    for (const CommandDescription& command : all_descriptions(call.table))
      all.push_back(info_of(command));
  }
  for (std::size_t i = 2; i < call.size(); ++i) {
    const auto command = find_description(call.table, call[i]);
    all.push_back(command ? info_of(*command) : Reply::nil());
  }
  return Reply::array(std::move(all));
}

Reply command_docs(ServerCall& call) {
  MapReply all;
  if (call.size() <= 2) {
    for (const CommandDescription& command : all_descriptions(call.table)) {
      all.put(command.spec->name, docs_of(command));
    }
  }
  for (std::size_t i = 2; i < call.size(); ++i) {
    const auto command = find_description(call.table, call[i]);
    if (command) all.put(command->spec->name, docs_of(*command));
  }
  return all.take();
}

Reply command_count(ServerCall& call) {
  return Reply::integer(static_cast<std::int64_t>(all_descriptions(call.table).size()));
}

Reply command_list(ServerCall& call) {
  std::string kind, value;
  if (call.size() != 2) {
    if (call.size() != 5 || !is(call[2], "FILTERBY")) return errors::syntax();
    kind = in_upper_case(call[3]);
    value = call[4];
    if (kind != "MODULE" && kind != "ACLCAT" && kind != "PATTERN") return errors::syntax();
  }
  const auto wanted = [&](const CommandDescription& command) {
    if (kind.empty()) return true;
    if (kind == "MODULE") return false;  // there are none
    if (kind == "PATTERN") return glob_match(value, command.spec->name);
    const auto categories = category_names(command);
    return std::any_of(categories.begin(), categories.end(),
                       [&](std::string_view category) { return is(category, value); });
  };
  std::vector<Reply> names;
  const auto take = [&](const CommandDescription& command) {
    if (wanted(command)) names.push_back(bulk(command.spec->name));
  };
  for (const CommandDescription& command : all_descriptions(call.table)) {
    take(command);
    for (const CommandDescription& sub : command.subcommands) take(sub);
  }
  return Reply::array(std::move(names));
}

// ---- Keys of a full command.

// The keys of the command behind COMMAND GETKEYS, or the error to answer with.
std::optional<Reply> parse_full(const ServerCall& call, std::vector<KeyUse>& keys) {
  // "client|id" is a name only where a name is asked for.
  auto command =
      call[2].find('|') == std::string::npos ? find_description(call.table, call[2]) : std::nullopt;
  if (command && !command->subcommands.empty()) {
    command = find_description(call.table, call[2] + "|" + call[3]);
  }
  if (!command) return Reply::error("ERR Invalid command specified");
  const auto is_channel = [](const KeySpec& spec) { return spec.access == kNotKey; };
  if (std::ranges::all_of(command->spec->key_specs(), is_channel)) {
    return Reply::error("ERR The command has no key arguments");
  }
  if (!command->spec->accepts(call.size() - 2)) {
    return Reply::error("ERR Invalid number of arguments specified for command");
  }
  const std::vector<std::string_view> argv(call.argv.begin() + 2, call.argv.end());
  keys = reported_keys(*command->spec, Args(argv));
  if (keys.empty() && !command->spec->has(kNoMandatoryKeys)) {
    return Reply::error("ERR Invalid arguments specified for command");
  }
  return std::nullopt;
}

template <bool WithFlags>
Reply command_getkeys(ServerCall& call) {
  std::vector<KeyUse> uses;
  if (auto error = parse_full(call, uses)) return *error;
  std::vector<Reply> keys;
  for (const KeyUse& use : uses) {
    const Reply key = bulk(call[2 + use.position]);
    keys.push_back(WithFlags ? Reply::array({key, status_set(split(use.access, " "))}) : key);
  }
  return Reply::array(std::move(keys));
}

namespace command_subcommands {

constexpr CommandFlags kPlain = kLoading | kStale | kConnectionCategory;
constexpr CommandGroup kGroup = CommandGroup::kServer;

constexpr ServerCommand kCommand[] = {
    server_command(kGroup, "command|count", 2, kPlain, &command_count, "",
                   "Get total number of Redis commands.", "2.8.13", "O(1)"),
    server_command(kGroup, "command|docs", -2, kPlain, &command_docs, "[command-name ...]",
                   "Get array of specific Redis command documentation.", "7.0.0",
                   "O(N) where N is the number of commands to look up",
                   "nondeterministic_output_order"),
    server_command(kGroup, "command|getkeys", -4, kPlain, &command_getkeys<false>, "",
                   "Extract keys given a full Redis command.", "2.8.13",
                   "O(N) where N is the number of arguments to the command"),
    server_command(kGroup, "command|getkeysandflags", -4, kPlain, &command_getkeys<true>, "",
                   "Extract keys and access flags given a full Redis command.", "7.0.0",
                   "O(N) where N is the number of arguments to the command"),
    server_command(kGroup, "command|help", 2, kPlain, &show_help, "",
                   "Show helpful text about the different subcommands.", "5.0.0", "O(1)"),
    server_command(kGroup, "command|info", -2, kPlain, &command_info, "[command-name ...]",
                   "Get array of specific Redis command details, or all when no argument is given.",
                   "2.8.13", "O(N) where N is the number of commands to look up",
                   "nondeterministic_output_order"),
    server_command(kGroup, "command|list", -2, kPlain, &command_list,
                   "[FILTERBY MODULE module-name | ACLCAT category | PATTERN pattern]",
                   "Get an array of Redis command names.", "7.0.0",
                   "O(N) where N is the total number of Redis commands",
                   "nondeterministic_output_order"),
};

constexpr std::string_view kHelp =
    "(no subcommand)\n"
    "    Return details about all Redis commands.\n"
    "COUNT\n"
    "    Return the total number of commands in this Redis server.\n"
    "LIST\n"
    "    Return a list of all commands in this Redis server.\n"
    "INFO [<command-name> ...]\n"
    "    Return details about multiple Redis commands.\n"
    "    If no command names are given, documentation details for all\n"
    "    commands are returned.\n"
    "DOCS [<command-name> ...]\n"
    "    Return documentation details about multiple Redis commands.\n"
    "    If no command names are given, documentation details for all\n"
    "    commands are returned.\n"
    "GETKEYS <full-command>\n"
    "    Return the keys from a full Redis command.\n"
    "GETKEYSANDFLAGS <full-command>\n"
    "    Return the keys and the access flags from a full Redis command.";

// COMMAND alone lists everything: a container with a handler.
constexpr ServerCommand kAlone = [] {
  ServerCommand command = server_command(kGroup, "command", -1, kPlain, &command_info, "",
                                         "Get array of Redis command details.", "2.8.13",
                                         "O(N) where N is the total number of Redis commands",
                                         "nondeterministic_output_order");
  command.subcommands = kCommand;
  command.help = kHelp;
  return command;
}();
constexpr ServerCommand kCommands[] = {kAlone};

}  // namespace command_subcommands
}  // namespace

std::span<const ServerCommand> command_family() {
  return command_subcommands::kCommands;
}

}  // namespace synchrodb
