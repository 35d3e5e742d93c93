#include "net/offline/words.h"

#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "net/config/command_line.h"
#include "net/log/terminal.h"
#include "net/offline/accounts.h"

namespace synchrodb::net {
namespace {

constexpr const char* kRestoreHelp =
    "Usage: synchrodb-server restore --from FILE [--json] [--OPTION VALUE]...\n"
    "\n"
    "Lays out an empty data folder (--dir) for a founding member (--node-id) of a NEW cluster "
    "that\n"
    "begins with the backup in FILE (synchrodb-cli cluster backup). Run it on every node of\n"
    "--initial-cluster with the same file; then start the servers with the same options. The old\n"
    "cluster must not serve the same clients any more: the two know nothing of each other.\n"
    "--copies N: keeps the backup's groups, each on N nodes, instead of merging them into one.\n"
    "--json: says what was done as one JSON object.\n";

constexpr const char* kRecoverHelp =
    "Usage: synchrodb-server recover --i-accept-data-loss [--to FILE] [--json] [--OPTION "
    "VALUE]...\n"
    "\n"
    "For a cluster that lost a majority of its nodes FOR GOOD: makes the node (--node-id) whose "
    "data\n"
    "folder (--dir) is left the only voter of a new cluster with its data. Choose the survivor "
    "with\n"
    "the longest log (`LOG` of: synchrodb-cli cluster status). Its server must not run; neither "
    "must\n"
    "any other of the old cluster's, now or later: remove their folders and let them join anew.\n"
    "\n"
    "What is lost: writes that were acknowledged, where only lost nodes had them. What may "
    "appear:\n"
    "writes in this node's log whose clients were told that nobody knows what became of them. "
    "Where\n"
    "the majority is only down, start it instead. A copy of the folder, made before, is the way "
    "back.\n"
    "--to FILE: saves the node's data as a backup for `synchrodb-server restore` instead, and "
    "leaves\n"
    "it a member of the old cluster. A cluster of several groups can only be recovered this way.\n"
    "--with DIR: with --to, the folder of a further survivor; may be repeated. Where copies are\n"
    "limited, give enough of them to have every group.\n"
    "--json: says what was done as one JSON object, and the warning to standard error.\n";

// What is left of a word's arguments when those that only it has are taken out.
struct WordArguments {
  std::vector<std::string> options;
  std::optional<std::string> file;  // of --from or --to
  std::vector<std::string> others;  // of --with
  bool accepted = false;
  bool json = false;
  bool help = false;
};

Result<WordArguments> take_own(std::span<const std::string> arguments) {
  WordArguments taken;
  const bool restore = arguments.front() == "restore";
  const std::string flag = restore ? "--from" : "--to";
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    const bool names_file = argument == flag || argument.starts_with(flag + "=");
    if (argument == "--help" || argument == "-h") {
      taken.help = true;
    } else if (argument == "--json") {
      taken.json = true;
    } else if (!restore && argument == "--i-accept-data-loss") {
      taken.accepted = true;
    } else if (!restore && argument.starts_with("--with=")) {
      taken.others.push_back(argument.substr(argument.find('=') + 1));
    } else if (!restore && argument == "--with") {
      if (i + 1 == arguments.size()) return Error{ErrorCode::kInvalid, "--with: needs a folder"};
      taken.others.push_back(arguments[++i]);
    } else if (names_file && taken.file) {
      return Error{ErrorCode::kInvalid, flag + ": given twice"};
    } else if (names_file && argument != flag) {
      taken.file = argument.substr(argument.find('=') + 1);
    } else if (names_file) {
      if (i + 1 == arguments.size()) return Error{ErrorCode::kInvalid, flag + ": needs a file"};
      taken.file = arguments[++i];
    } else {
      taken.options.push_back(argument);
    }
  }
  return taken;
}

int fail(const std::string& word, const Error& error) {
  complain("synchrodb-server " + word, error.message);
  switch (error.code) {
    case ErrorCode::kInvalid:
    case ErrorCode::kNotFound:
    case ErrorCode::kCorrupt:
    case ErrorCode::kUnsupported:
      return 2;
    default:
      return 1;
  }
}

void say(const std::string& text, std::FILE* to = stdout) {
  std::fputs(text.c_str(), to);
  std::fflush(to);
}

int restore(const WordArguments& arguments, const ServerOptions& options) {
  if (!arguments.file || arguments.file->empty()) {
    return fail("restore", {ErrorCode::kInvalid, "--from FILE is missing: which backup?"});
  }
  Result<Restored> restored = restore_backup(*arguments.file, options);
  if (!restored) return fail("restore", restored.error());
  say(arguments.json ? restored_json(restored.value(), *arguments.file, options).dump(2) + "\n"
                     : restored_text(restored.value(), *arguments.file, options));
  return 0;
}

int recover_to(const WordArguments& arguments, const ServerOptions& options) {
  const std::string& file = *arguments.file;
  if (file.empty()) return fail("recover", {ErrorCode::kInvalid, "--to: needs a file"});
  const Result<Salvaged> salvaged = recover_to_backup(options, file, arguments.others);
  if (!salvaged) return fail("recover", salvaged.error());
  say(arguments.json ? salvaged_json(salvaged.value(), file).dump(2) + "\n"
                     : salvaged_text(salvaged.value(), file));
  return 0;
}

int recover(const WordArguments& arguments, const ServerOptions& options) {
  if (!arguments.accepted) {
    std::fputs(kRecoverHelp, stderr);
    return fail("recover",
                {ErrorCode::kInvalid,
                 "nothing was done: this may lose acknowledged writes, so it wants to be "
                 "told --i-accept-data-loss"});
  }
  if (arguments.file) return recover_to(arguments, options);
  if (!arguments.others.empty())
    return fail("recover", {ErrorCode::kInvalid, "--with: needs --to FILE"});
  nlohmann::json account;
  // Said before anything is done: whoever reads it may still turn the power off.
  const auto warn = [&](const Survivor& survivor) {
    account["before"] = survivor_json(survivor, options);
    say(survivor_text(survivor, options), arguments.json ? stderr : stdout);
  };
  Result<Recovered> recovered = recover_alone(options, warn);
  if (!recovered) return fail("recover", recovered.error());
  account["now"] = recovered_json(recovered.value(), options);
  say(arguments.json ? account.dump(2) + "\n" : recovered_text(recovered.value(), options));
  return 0;
}

}  // namespace

std::optional<int> run_word(std::span<const std::string> arguments,
                            std::span<const std::string> environment, std::string_view version) {
  if (arguments.empty()) return std::nullopt;
  const std::string& word = arguments.front();
  if (word != "restore" && word != "recover") return std::nullopt;
  Result<WordArguments> taken = take_own(arguments);
  if (!taken) return fail(word, taken.error());
  if (taken.value().help) {
    return print_out("synchrodb-server", word == "restore" ? kRestoreHelp : kRecoverHelp);
  }
  Result<Invocation> invocation = read_invocation(taken.value().options, environment, version);
  if (!invocation) return fail(word, invocation.error());
  if (!invocation.value().print.empty()) {
    return print_out("synchrodb-server", invocation.value().print);
  }
  const ServerOptions& options = invocation.value().options;
  return word == "restore" ? restore(taken.value(), options) : recover(taken.value(), options);
}

}  // namespace synchrodb::net
