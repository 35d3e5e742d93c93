// backup, backup-info.
#include <chrono>
#include <cstdio>
#include <ctime>
#include <memory>

#include "cmd/cli/cluster/backup_download.h"
#include "cmd/cli/cluster/commands.h"
#include "cmd/cli/common/slot_lists.h"
#include "net/client/backup_file.h"

namespace synchrodb::cli {
namespace {

using net::BackupWriter;
using net::administration::LostSlots;
using net::administration::NodeStatus;
using synchrodb::BackupHeader;
using Client = net::administration::Client;

struct Arguments {
  std::string file;
  bool replace = false;
  BackupConcessions concessions;
};

std::uint64_t now_ms() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

std::string utc(std::uint64_t ms) {
  const auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm parts{};
  char text[64];
  if (::gmtime_r(&seconds, &parts) == nullptr ||
      std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", &parts) == 0) {
    return "?";
  }
  return text;
}

std::string hex(std::uint64_t value) {
  char text[24];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(value));
  return text;
}

std::string describe(const std::string& file, const BackupHeader& header) {
  const int surplus = header.election_quorum_surplus;
  const std::string verdict =
      header.is_partial() ? std::string("PARTIAL: it ") + header.shortfall() : "whole";
  return file + ": " + verdict + "\n  cluster   " + net::administration::to_hex(header.cluster) +
         "\n  index     " + std::to_string(header.index) + "\n  from      node " +
         std::to_string(header.node) + "\n  made      " + utc(header.made_ms) + "\n  size      " +
         format_bytes(header.bytes) + "\n  checksum  " + hex(header.checksum) +
         (surplus == 0 ? "" : "\n  quorums   election-quorum-surplus " + std::to_string(surplus));
}

Json header_json(const std::string& file, const BackupHeader& header) {
  Json json = {{"file", file},
               {"cluster", net::administration::to_hex(header.cluster)},
               {"index", header.index},
               {"node", header.node},
               {"made_ms", header.made_ms},
               {"bytes", header.bytes},
               {"checksum", hex(header.checksum)},
               {"partial", header.is_partial()},
               {"may_lack_writes", header.may_lack_writes},
               {"lacks_slots", header.lacks_slots}};
  if (header.election_quorum_surplus != 0)
    json["election_quorum_surplus"] = header.election_quorum_surplus;
  return json;
}

std::string left_out_text(const LostSlots& lost) {
  std::string text;
  if (!lost.slots.empty()) text += "\nLEFT OUT: slots " + slot_list_text(lost.slots);
  if (lost.locked.empty()) return text;
  return text + "\nIN DOUBT: slots " + slot_list_text(lost.locked) +
         " lack the transactions that a lost group has to decide";
}

int backup_command(Operator& op, const Arguments& arguments) {
  Result<std::unique_ptr<BackupWriter>> out =
      BackupWriter::create(arguments.file, arguments.replace);
  if (!out) {
    const bool exists = out.error().message.ends_with("exists already");
    return op.misuse(out.error().message + (exists ? " (--replace overwrites it)" : ""));
  }
  Result<Client*> node = op.node();
  if (!node) return op.fail(node.error());
  Result<NodeStatus> status = op.ask(node.value()->status());
  if (!status) return op.fail(status.error());
  BackupWriter& writer = *out.value();
  const Result<DownloadedBackup> downloaded =
      download_backup(op, status.value(), arguments.concessions,
                      [&writer](std::string_view piece) { return writer.append(piece); });
  if (!downloaded) return op.fail(downloaded.error());
  const LostSlots& lost = downloaded.value().lost;
  BackupHeader header = downloaded.value().header;
  header.made_ms = now_ms();
  Result<BackupHeader> saved = writer.commit(header);
  if (!saved) return op.fail(saved.error());
  Json json = header_json(arguments.file, saved.value());
  if (arguments.concessions.skip_lost) json["left_out"] = lost_slots_json(lost);
  return op.done(describe(arguments.file, saved.value()) + left_out_text(lost), json);
}

int backup_info_command(Operator& op, const Arguments& arguments) {
  Result<BackupHeader> header = net::read_backup(arguments.file);
  if (!header) return op.fail(header.error());
  return op.done(describe(arguments.file, header.value()),
                 header_json(arguments.file, header.value()));
}

}  // namespace

void add_backup_words(CLI::App& cluster, Operator& op, int& exit_code) {
  const auto arguments = std::make_shared<Arguments>();
  CLI::App* backup = add_word(cluster, op, "backup");
  backup->add_option("file", arguments->file, "where to")->required();
  backup->add_flag("--replace", arguments->replace, "overwrites FILE, once the new one is whole");
  backup->add_flag("--allow-stale", arguments->concessions.allow_stale,
                   "with one group, saves what the node has although it reaches no leader");
  backup->add_flag(
      "--no-snapshot", arguments->concessions.no_snapshot,
      "saves the newest snapshot that the node has, however old; no effect with several groups");
  backup->add_flag("--skip-lost", arguments->concessions.skip_lost,
                   "leaves out the groups that elect no leader, and names their slots");
  backup->footer(
      "A backup that may lack acknowledged writes says PARTIAL in its header.\n"
      "`synchrodb-server restore` puts a backup into an empty data folder.");
  backup->callback([=, &op, &exit_code] { exit_code = backup_command(op, *arguments); });

  CLI::App* info = add_word(cluster, op, "backup-info");
  info->add_option("file", arguments->file)->required();
  info->callback([=, &op, &exit_code] { exit_code = backup_info_command(op, *arguments); });
}

}  // namespace synchrodb::cli
