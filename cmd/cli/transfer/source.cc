#include "cmd/cli/transfer/source.h"

#include <kj/encoding.h>

#include <optional>
#include <utility>

#include "cmd/cli/common/output.h"
#include "engine/base/numbers.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr std::string_view kSchemeEnd = "://";

std::optional<std::string> percent_decoded(std::string_view text) {
  const auto bytes = kj::decodeBinaryUriComponent(kj::arrayPtr(text.data(), text.size()));
  if (bytes.hadErrors) return std::nullopt;
  return std::string(bytes.begin(), bytes.end());
}

// While it saves, a source sends empty lines.
std::string receive_announcement(Link& link) {
  std::string line;
  while (line.empty()) line = link.receive_line();
  if (!line.starts_with('-')) return line;
  throw Failure(link.peer() + " refuses to replicate: " + line.substr(1) +
                "\nIf it allows no replicas, import an RDB file of it instead");
}

}  // namespace

bool is_url(std::string_view text) {
  return text.find(kSchemeEnd) != std::string_view::npos;
}

Result<SourceUrl> parse_source_url(std::string_view text) {
  const Error malformed{ErrorCode::kInvalid,
                        "a server is written as redis://[[USER]:PASSWORD@]HOST[:PORT], or with "
                        "rediss:// for TLS; write % in a password as %25"};
  const std::string_view scheme = text.substr(0, text.find(kSchemeEnd));
  SourceUrl url;
  url.tls = scheme == "rediss" || scheme == "valkeys";
  if (!url.tls && scheme != "redis" && scheme != "valkey") return malformed;
  text.remove_prefix(scheme.size() + kSchemeEnd.size());
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    // As in redis-cli, a word without a colon is the password.
    const std::string_view login = text.substr(0, at);
    const std::size_t colon = login.find(':');
    const bool has_user = colon != std::string_view::npos;
    const auto user = percent_decoded(login.substr(0, has_user ? colon : 0));
    const auto password = percent_decoded(login.substr(has_user ? colon + 1 : 0));
    if (!user || !password) return malformed;
    url.endpoint.user = *user;
    url.endpoint.password = *password;
    text.remove_prefix(at + 1);
  }
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.find_first_of("/?") != std::string_view::npos) {
    return Error{ErrorCode::kInvalid, "all databases are imported: end the URL after the port"};
  }
  const bool has_port = !text.ends_with(']') && text.find(':') != std::string_view::npos;
  Result<net::Destination> address =
      net::parse_destination(std::string(text) + (has_port ? "" : ":6379"));
  if (!address) return malformed;
  url.endpoint.address = std::move(address).value();
  return url;
}

Source::Source(Progress& progress, net::Dialer& dialer, const Endpoint& endpoint)
    : progress_(progress),
      timer_(dialer.timer()),
      peer_(progress, dialer, endpoint, [this](Link& link) { greet(link); }) {}

void Source::greet(Link& link) {
  link.send({"INFO", "server"});
  const std::string info = link.receive(Reply::Kind::kBulk).text();
  if (!info_field(info, "synchrodb_version").empty()) {
    throw Failure(link.peer() + " is a SynchroDB node: export a file from it, and import that",
                  kExitUsage);
  }
  const std::string run_id = info_field(info, "run_id");
  if (!run_id_.empty() && run_id != run_id_) throw Failure(link.peer() + " has restarted");
  run_id_ = run_id;
  valkey_version_ = info_field(info, "valkey_version");
  is_shard_ =
      info_field(info, "redis_mode") == "cluster" || info_field(info, "server_mode") == "cluster";
}

Replication Source::replicate() {
  progress_.show("waiting for the source's snapshot");
  Link link = peer_.new_link();
  greet(link);
  // The source may then skip its disk. A refusal does no harm.
  link.send({"REPLCONF", "capa", "eof", "capa", "psync2"});
  link.receive();
  // Valkey saves in the format of the replica's version, and fails at a key that it cannot express.
  if (!valkey_version_.empty()) {
    link.send({"REPLCONF", "version", valkey_version_});
    link.receive();
  }
  link.send({"PSYNC", "?", "-1"});
  const std::string line = receive_announcement(link);
  const std::optional<std::int64_t> offset = parse_integer(line.substr(line.rfind(' ') + 1));
  if (!line.starts_with("+FULLRESYNC ") || !offset) link.refused(Reply::status(line));
  std::unique_ptr<MappedFile> file = download(link);
  Replication replication;
  replication.feed = std::make_unique<ChangeFeed>(link, timer_, *offset);
  replication.snapshot =
      std::make_unique<Snapshot>(progress_, "the snapshot of " + link.peer(), std::move(file));
  replication.feed->start_in(replication.snapshot->stream_database());
  return replication;
}

// "$length" announces a saved snapshot. "$EOF:mark" announces one that ends with the mark; nothing
// follows that until the replica reports.
std::unique_ptr<MappedFile> Source::download(Link& link) {
  constexpr std::string_view kMarked = "$EOF:";
  const std::string line = receive_announcement(link);
  TemporaryFile file;
  progress_.show("receiving the snapshot");
  if (line.starts_with(kMarked)) {
    const std::string mark = line.substr(kMarked.size());
    while (file.size() < mark.size() || file.read(file.size() - mark.size(), mark.size()) != mark) {
      file.append(link.receive_some());
      progress_.show_detail(format_bytes(file.size()));
    }
    file.truncate(file.size() - mark.size());
  } else {
    const std::optional<std::int64_t> size = parse_integer(line.substr(1));
    if (!line.starts_with('$') || !size || *size < 0) link.refused(Reply::status(line));
    link.receive_into(file, static_cast<std::uint64_t>(*size));
  }
  return std::make_unique<MappedFile>(file.fd());
}

std::int64_t Source::offset() {
  std::int64_t end = 0;
  retrying([&end](Link& link) {
    link.send({"INFO", "replication"});
    end = receive_offset(link);
  });
  return end;
}

std::vector<std::string> Source::lacking(std::uint64_t database,
                                         const std::vector<std::string>& names) {
  std::vector<std::string> absent;
  retrying([&](Link& link) {
    absent.clear();
    link.select(database);
    for (const std::string& name : names) link.send({"EXISTS", name});
    for (const std::string& name : names) {
      if (link.receive_integer() == 0) absent.push_back(name);
    }
  });
  return absent;
}

std::int64_t receive_offset(Link& link) {
  const Reply info = link.receive(Reply::Kind::kBulk);
  const auto offset = parse_integer(info_field(info.text(), "master_repl_offset"));
  if (!offset) link.refused(info);
  return *offset;
}

}  // namespace synchrodb::cli::transfer
