// EVAL EVALSHA EVAL_RO EVALSHA_RO SCRIPT
#include <optional>
#include <string>
#include <utility>

#include "engine/base/ascii.h"
#include "engine/commands/handlers.h"
#include "engine/commands/scripts/script_execution.h"
#include "engine/requests/errors.h"
#include "engine/scripting/catalog/script_cache.h"
#include "engine/scripting/catalog/script_flags.h"
#include "engine/scripting/catalog/script_header.h"
#include "engine/scripting/catalog/sha.h"
#include "engine/scripting/interpreter.h"

namespace synchrodb::commands {
namespace {

Reply no_script() {
  return Reply::error("NOSCRIPT No matching script. Please use EVAL.");
}

Reply run(WriteContext& context, Args argv, const ScriptCache::Script& script) {
  ScriptCall call{script.sha, script.text, {}, {}, context.entropy};
  if (auto wrong = take_arguments(argv, errors::not_integer(), call)) return *std::move(wrong);
  const Result<ScriptHeader> header = read_header(script.text);
  if (!header) return Reply::error(header.error().message);
  call.text = header.value().body;
  const std::uint8_t flags = header.value().flags;
  if (!context.may_grow && script.text.starts_with("#!") &&
      (flags & (kNoWrites | kAllowOom)) == 0) {
    return Reply::error(std::string(errors::kOutOfMemory));
  }
  return run_script(context, call, flags);
}

Reply run(const ReadContext& context, Args argv, std::string_view sha, std::string_view text) {
  ScriptCall call{sha, text, {}, {}, context.entropy};
  if (auto wrong = take_arguments(argv, errors::not_integer(), call)) return *std::move(wrong);
  const Result<ScriptHeader> header = read_header(text);
  if (!header) return Reply::error(header.error().message);
  call.text = header.value().body;
  return run_script(context, call);
}

// Only what compiles is kept.
Reply load(WriteContext& context, std::string_view text) {
  const Result<ScriptHeader> header = read_header(text);
  if (!header) return Reply::error(header.error().message);
  Reply checked = Interpreter::Lease(context.budget)->check(header.value().body, context.budget);
  if (checked.is_error()) return checked;
  return Reply::bulk(context.scripts->add(text)->sha);
}

Reply exists(const ScriptCache& scripts, Args shas) {
  std::vector<Reply> found;
  for (const std::string_view sha : shas) {
    found.push_back(Reply::integer(scripts.find(sha) != nullptr ? 1 : 0));
  }
  return Reply::array(std::move(found));
}

Reply flush(ScriptCache& scripts, Args options) {
  const bool known = options.empty() || equals_ignoring_case(options[0], "sync") ||
                     equals_ignoring_case(options[0], "async");
  if (!known || options.size() > 1) {
    return Reply::error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  }
  scripts.clear();
  return Reply::ok();
}

Reply help() {
  std::vector<Reply> lines;
  for (const char* line :
       {"SCRIPT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
        "EXISTS <sha1> [<sha1> ...]", "    Tells which scripts EVALSHA would find.",
        "FLUSH [ASYNC|SYNC]", "    Forgets all scripts, on every node.", "KILL",
        "    Does nothing: a script ends by itself after some seconds.", "LOAD <script>",
        "    Keeps a script for EVALSHA without executing it.", "HELP", "    Prints this help."}) {
    lines.push_back(Reply::status(line));
  }
  return Reply::array(std::move(lines));
}

}  // namespace

Reply eval(WriteContext& context, Args argv) {
  ScriptCall call{};
  if (auto wrong = take_arguments(argv, errors::not_integer(), call)) return *std::move(wrong);
  std::shared_ptr<const ScriptCache::Script> script = context.scripts->use_text(argv[1]);
  if (script == nullptr) {
    Reply loaded = load(context, argv[1]);
    if (loaded.is_error()) return loaded;
    script = context.scripts->use(loaded.text());
  }
  return run(context, argv, *script);
}

Reply evalsha(WriteContext& context, Args argv) {
  const std::shared_ptr<const ScriptCache::Script> script = context.scripts->use(argv[1]);
  return script != nullptr ? run(context, argv, *script) : no_script();
}

Reply eval_ro(const ReadContext& context, Args argv) {
  return run(context, argv, sha_of(argv[1]), argv[1]);
}

Reply evalsha_ro(const ReadContext& context, Args argv) {
  const std::shared_ptr<const ScriptCache::Script> script = context.scripts->find(argv[1]);
  return script != nullptr ? run(context, argv, script->sha, script->text) : no_script();
}

Reply script(WriteContext& context, Args argv) {
  const std::string_view name = argv[1];
  const Args rest = argv.subspan(2);
  if (equals_ignoring_case(name, "load") && rest.size() == 1) return load(context, rest[0]);
  if (equals_ignoring_case(name, "exists") && !rest.empty()) return exists(*context.scripts, rest);
  if (equals_ignoring_case(name, "flush")) return flush(*context.scripts, rest);
  if (equals_ignoring_case(name, "help") && rest.empty()) return help();
  if (equals_ignoring_case(name, "kill") && rest.empty()) {
    return Reply::error("NOTBUSY No scripts in execution right now.");
  }
  for (const char* known : {"load", "exists", "help", "kill"}) {
    if (equals_ignoring_case(name, known))
      return errors::wrong_arity("script|" + std::string(known));
  }
  return Reply::error("ERR unknown subcommand '" + std::string(name.substr(0, 128)) +
                      "'. Try SCRIPT HELP.");
}

}  // namespace synchrodb::commands
