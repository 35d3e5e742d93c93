#include "cmd/cli/transfer_command.h"

#include <CLI/CLI.hpp>
#include <optional>
#include <vector>

#include "cmd/cli/common/exit_codes.h"
#include "cmd/cli/transfer/export/export.h"
#include "cmd/cli/transfer/import/import.h"
#include "net/log/terminal.h"

namespace synchrodb::cli {
namespace {

// The exit code if there is nothing to do.
std::optional<int> parse_transfer(CLI::App& app, std::span<const std::string> words) {
  app.set_help_flag("--help", "this");
  app.failure_message([](const CLI::App* at, const CLI::Error& error) {
    return net::without_controls(CLI::FailureMessage::simple(at, error)) +
           "Options that name the cluster, such as -h and -p, come before the command.\n";
  });
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend() - 1));
    return std::nullopt;
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? kExitOk : kExitUsage;
  }
}

int import_command(const Context& context, std::span<const std::string> words) {
  transfer::ImportOptions options;
  CLI::App app{
      "Copies all databases and function libraries of Redis or Valkey into the cluster, and\n"
      "verifies them. An interrupted import resumes when it is repeated.",
      "synchrodb-cli import"};
  app.add_option("SOURCE", options.source,
                 "an RDB file, - for standard input, an append-only folder,\n"
                 "or a server or any node of a Redis Cluster:\n"
                 "redis://[[USER]:PASSWORD@]HOST[:PORT], rediss:// for TLS")
      ->required();
  CLI::Option* follow =
      app.add_flag("--follow", options.follow,
                   "apply the server's writes until the cut-over: Enter, or SIGUSR2");
  app.add_flag("--replace", options.replace, "overwrite keys and libraries that differ");
  CLI::Option* mirror =
      app.add_flag("--mirror", options.mirror, "the same, and delete what the server lacks");
  app.add_flag("--users", options.users, "in the end, give the cluster the server's users");
  app.add_flag("--scan", options.scan, "read with SCAN, as for a server that refuses PSYNC")
      ->excludes(follow);
  app.add_flag("--shard", options.one_shard, "of a Redis Cluster, import only this node's keys")
      ->excludes(follow)
      ->excludes(mirror);
  app.add_flag("--dry-run", options.dry_run, "only check the source; needs no cluster")
      ->excludes(follow);
  net::DialOptions& dial = options.source_dial;
  dial.names = {"--source-cacert", "--source-cert", "--source-key", "--source-server-name"};
  app.add_option(dial.names.ca_file, dial.ca_file, "PEM of the authorities to trust");
  app.add_option(dial.names.certificate_file, dial.certificate_file, "PEM of our certificate");
  app.add_option(dial.names.key_file, dial.key_file, "PEM of its key");
  app.add_option(dial.names.server_name, dial.server_name, "what the server's certificate names");
  app.footer(
      "SYNCHRODB_SOURCE_PASSWORD is the server's password where the URL has none.\n"
      "A server's snapshot is kept in TMPDIR, or else in /var/tmp.\n"
      "Exit codes: 0 all is verified; 1 not all; 2 usage, or a damaged file; 3 no connection;\n"
      "130 interrupted.");
  if (const std::optional<int> code = parse_transfer(app, words)) return *code;
  return transfer::run_import(context, options);
}

int export_command(const Context& context, std::span<const std::string> words) {
  transfer::ExportOptions options;
  CLI::App app{
      "Writes all databases and function libraries to an RDB file for Redis 7.0 or later, or\n"
      "Valkey. The file is of one moment. If clients write meanwhile, it is made from a snapshot,\n"
      "which needs the RPC port and the right to administer.",
      "synchrodb-cli export"};
  app.add_option("FILE", options.file, "the file to write")->required();
  app.add_flag("--replace", options.replace, "overwrite the file if it exists");
  app.add_flag("--valkey", options.valkey,
               "for Valkey 9, which reads no expiring hash fields in Redis' format");
  CLI::Option* snapshot = app.add_flag("--snapshot", options.snapshot,
                                       "take the snapshot at once, without a scan before it");
  app.add_flag("--allow-writes", options.allow_writes,
               "only scan, once: the keys are of different moments, and the file says so")
      ->excludes(snapshot);
  app.add_flag("--skip-lost", options.skip_lost,
               "leave out the slots of groups that elect no leader; uses the RPC port");
  if (const std::optional<int> code = parse_transfer(app, words)) return *code;
  return transfer::run_export(context, options);
}

}  // namespace

bool is_transfer(std::span<const std::string> words) {
  return !words.empty() && (words[0] == "import" || words[0] == "export");
}

int run_transfer(const Context& context, std::span<const std::string> words) {
  return words[0] == "import" ? import_command(context, words) : export_command(context, words);
}

}  // namespace synchrodb::cli
