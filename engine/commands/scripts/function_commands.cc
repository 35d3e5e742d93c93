// FUNCTION FCALL FCALL_RO
#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "engine/base/ascii.h"
#include "engine/commands/handlers.h"
#include "engine/commands/scripts/function_subcommands.h"
#include "engine/commands/scripts/script_execution.h"
#include "engine/commands/table/command_table.h"
#include "engine/requests/errors.h"
#include "engine/scripting/catalog/function_libraries.h"
#include "engine/scripting/catalog/library_header.h"
#include "engine/scripting/catalog/script_flags.h"

namespace synchrodb::commands {
namespace {

Reply no_function() {
  return Reply::error("ERR Function not found");
}

// Of `FCALL function numkeys key ... argument ...`, for a function that there is.
std::optional<Reply> take_call(Args argv, const FunctionLibraries::Function& function,
                               ScriptCall& call) {
  call.name = function.facts->name;
  call.text = body_of_library(function.library->code);
  call.of_library = true;
  return take_arguments(argv, Reply::error("ERR Bad number of keys provided"), call);
}

// ---- FUNCTION ----------------------------------------------------------------------------------

struct Subcommand {
  std::string_view name;
  int arity;  // as CommandSpec's
  Reply (*read)(const ReadContext&, Args);
  Reply (*write)(WriteContext&, Args);
};
constexpr Subcommand kSubcommands[] = {
    {"delete", 3, nullptr, &functions::remove}, {"dump", 2, &functions::dump, nullptr},
    {"flush", -2, nullptr, &functions::flush},  {"help", 2, &functions::help, nullptr},
    {"kill", 2, &functions::kill, nullptr},     {"list", -2, &functions::list, nullptr},
    {"load", -3, nullptr, &functions::load},    {"restore", -3, nullptr, &functions::restore},
    {"stats", 2, &functions::stats, nullptr},
};

const Subcommand* find_subcommand(std::string_view name) {
  const auto* at = std::find_if(
      std::begin(kSubcommands), std::end(kSubcommands),
      [&](const Subcommand& subcommand) { return equals_ignoring_case(subcommand.name, name); });
  return at != std::end(kSubcommands) ? at : nullptr;
}

}  // namespace

Reply function(WriteContext& context, Args argv) {
  if (auto mistake = functions::mistake_in(argv[1], argv.size())) return *std::move(mistake);
  const Subcommand& subcommand = *find_subcommand(argv[1]);
  if (subcommand.write != nullptr) return subcommand.write(context, argv);
  return subcommand.read(context.reading(), argv);
}

Reply function_query(const ReadContext& context, Args argv) {
  if (auto mistake = functions::mistake_in(argv[1], argv.size())) return *std::move(mistake);
  const Subcommand& subcommand = *find_subcommand(argv[1]);
  if (subcommand.read != nullptr) return subcommand.read(context, argv);
  return Reply::error("ERR FUNCTION " + std::string(subcommand.name) + " is not a read");
}

std::optional<Reply> functions::mistake_in(std::string_view subcommand, std::size_t arguments) {
  const Subcommand* known = find_subcommand(subcommand);
  if (known == nullptr) {
    return Reply::error(errors::one_line("ERR unknown subcommand '" +
                                         std::string(subcommand.substr(0, 128)) +
                                         "'. Try FUNCTION HELP."));
  }
  CommandSpec spec;
  spec.arity = known->arity;
  if (spec.accepts(arguments)) return std::nullopt;
  return errors::wrong_arity("function|" + std::string(known->name));
}

bool functions::queries(std::string_view subcommand) {
  const Subcommand* known = find_subcommand(subcommand);
  return known == nullptr || known->read != nullptr;
}

Reply functions::wrong_use(std::string_view subcommand) {
  return Reply::error(errors::one_line("ERR unknown subcommand or wrong number of arguments for '" +
                                       std::string(subcommand.substr(0, 128)) +
                                       "'. Try FUNCTION HELP."));
}

// ---- FCALL -------------------------------------------------------------------------------------

Reply fcall(WriteContext& context, Args argv) {
  const FunctionLibraries::Function function = context.functions->find_function(argv[1]);
  if (function.library == nullptr) return no_function();
  const std::uint8_t flags = function.facts->flags;
  if (!context.may_grow && (flags & (kNoWrites | kAllowOom)) == 0) {
    return Reply::error(std::string(errors::kOutOfMemory));
  }
  ScriptCall call;
  call.seed = context.entropy;
  if (auto wrong = take_call(argv, function, call)) return *std::move(wrong);
  return run_script(context, call, flags);
}

Reply fcall_ro(const ReadContext& context, Args argv) {
  const FunctionLibraries::Function function = context.functions->find_function(argv[1]);
  if (function.library == nullptr) return no_function();
  ScriptCall call;
  call.seed = context.entropy;
  if (auto wrong = take_call(argv, function, call)) return *std::move(wrong);
  if ((function.facts->flags & kNoWrites) == 0) {
    return Reply::error("ERR Can not execute a script with write flag using *_ro command.");
  }
  return run_script(context, call);
}

}  // namespace synchrodb::commands
