#include "cmd/cli/transfer/sources/source.h"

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
  const std::string message = link.peer() + " refuses to replicate: " + line.substr(1);
  if (line.starts_with("-NOMASTERLINK") || line.starts_with("-LOADING") ||
      line.starts_with("-BUSY")) {
    throw Failure(message);
  }
  throw ReplicationRefused(message);
}

std::int64_t receive_offset(Link& link) {
  const Reply info = link.receive(Reply::Kind::kBulk);
  const auto offset = parse_integer(info_field(info.text(), "master_repl_offset"));
  if (!offset) link.refused(info);
  return *offset;
}

// Redis 6 has only PTTL, which is read a moment after TIME.
void ask_for_key(Link& link, const std::string& name, bool absolute) {
  if (!absolute) link.send({"TIME"});
  link.send({absolute ? "PEXPIRETIME" : "PTTL", name});
  link.send({"DUMP", name});
}

SourceKey receive_key(Link& link, const KeyName& name, bool absolute) {
  const std::int64_t from_ms = absolute ? 0 : link.receive_time();
  const std::int64_t expiry_ms = link.receive_integer();
  SourceKey key{name, std::nullopt, link.receive_dump()};
  if (expiry_ms >= 0) key.expiry_ms = checked_add(from_ms, expiry_ms).value_or(expiry_ms);
  return key;
}

}  // namespace

bool is_url(std::string_view text) {
  return text.contains(kSchemeEnd);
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
  const bool has_port = !text.ends_with(']') && text.contains(':');
  Result<net::Destination> address =
      net::parse_destination(std::string(text) + (has_port ? "" : ":6379"));
  if (!address) return malformed;
  url.endpoint.address = std::move(address).value();
  return url;
}

rdb_file::Key SourceKey::decoded(const rdb_file::Pace& pace) const {
  rdb_file::Key key = key_of_dump(name.first, name.second, *dump, pace);
  key.expiry_ms = expiry_ms;
  rdb_file::check_name_and_database(key);
  return key;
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

// Returns the first line of the answer.
std::string Source::ask_to_replicate(Link& link, const std::string& id, std::int64_t offset) {
  greet(link);
  // The source may then skip its disk. A refusal does no harm.
  link.send({"REPLCONF", "capa", "eof", "capa", "psync2"});
  link.receive();
  // Valkey saves in the format of the replica's version, and fails at a key that it cannot express.
  if (!valkey_version_.empty()) {
    link.send({"REPLCONF", "version", valkey_version_});
    link.receive();
  }
  link.send({"PSYNC", id, std::to_string(offset)});
  return receive_announcement(link);
}

// Some services refuse replicas by closing the connection, so the first snapshot is tried once.
SnapshotFile Source::replicate() {
  if (replication_id_.empty()) return receive_snapshot();
  SnapshotFile file;
  peer_.retrying([&](Link&) { file = receive_snapshot(); });
  return file;
}

SnapshotFile Source::receive_snapshot() {
  feed_.reset();
  progress_.show("waiting for the snapshot of " + peer_.address());
  Link link = peer_.new_link();
  const std::string line = ask_to_replicate(link, "?", -1);
  const std::vector<std::string_view> words = split_at(line, ' ');
  const bool full = words.size() >= 3 && words[0] == "+FULLRESYNC";
  const std::optional<std::int64_t> offset = full ? parse_integer(words[2]) : std::nullopt;
  if (!offset) link.refused(Reply::status(line));
  replication_id_ = words[1];
  std::unique_ptr<MappedFile> file = download(link);
  feed_ = std::make_unique<ChangeFeed>(link, timer_, *offset);
  const std::int64_t database =
      parse_integer(leading_property(*file, "repl-stream-db")).value_or(0);
  feed_->start_in(static_cast<std::uint64_t>(database));
  if (is_shard_ && !valkey_version_.empty()) feed_->pass_for_valkey_7();
  feed_checked_ = Progress::Clock::now();
  was_behind_ = false;
  return {"the snapshot of " + link.peer(), std::move(file)};
}

void Source::keep_feed_alive() {
  constexpr std::chrono::seconds kSilence{5};
  // A connection that a firewall has dropped reports no error. It only falls behind.
  if (feed_->broken().empty() && Progress::Clock::now() - feed_checked_ > kSilence) {
    const std::int64_t end = offset();
    if (was_behind_ && feed_->received() == received_when_checked_) {
      feed_->disconnect("the replication stream of " + peer_.address() + " is silent");
    }
    received_when_checked_ = feed_->received();
    was_behind_ = received_when_checked_ < end;
    feed_checked_ = Progress::Clock::now();
  }
  if (!feed_->broken().empty()) resume_feed();
}

void Source::resume_feed() {
  const std::string why = feed_->broken();
  feed_->disconnect(why);
  progress_.say(why + "; reconnecting");
  try {
    peer_.retrying([&](Link&) {
      Link link = peer_.new_link();
      const std::string line = ask_to_replicate(link, replication_id_, feed_->received() + 1);
      const std::vector<std::string_view> words = split_at(line, ' ');
      if (words.empty() || words[0] != "+CONTINUE") {
        throw Discontinuity("the backlog of " + link.peer() + " lacks the writes that were missed");
      }
      if (words.size() > 1) replication_id_ = words[1];
      feed_->resume(link);
    });
  } catch (const Outage& outage) {
    throw Outage(why + ", and then: " + outage.what());
  }
  was_behind_ = false;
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
  peer_.retrying([&end](Link& link) {
    link.send({"INFO", "replication"});
    end = receive_offset(link);
  });
  return end;
}

void Source::require_current() {
  if (info_field(peer_.info("replication"), "master_link_status") != "down") return;
  throw Failure(peer_.address() + " is a replica that has lost its master, and may lack writes");
}

std::vector<std::string> Source::lacking(std::uint64_t database,
                                         const std::vector<std::string>& names) {
  std::vector<std::string> absent;
  peer_.retrying([&](Link& link) {
    absent.clear();
    link.select(database);
    for (const std::string& name : names) link.send({"EXISTS", name});
    for (const std::string& name : names) {
      if (link.receive_integer() == 0) absent.push_back(name);
    }
  });
  return absent;
}

bool Source::has_absolute_expiry() {
  if (!has_absolute_expiry_) {
    peer_.retrying([this](Link& link) {
      // A shard answers MOVED if it knows the command and lacks the slot.
      link.send({"PEXPIRETIME", ""});
      const Reply reply = link.receive();
      has_absolute_expiry_ = !reply.is_error() || reply.has_error_code("MOVED");
    });
  }
  return *has_absolute_expiry_;
}

std::vector<SourceKey> Source::read(std::span<const KeyName> names) {
  const bool absolute = has_absolute_expiry();
  std::vector<SourceKey> keys;
  peer_.retrying([&](Link& link) {
    for (const auto& [database, name] : names) {
      link.select(database);
      ask_for_key(link, name, absolute);
    }
    keys.clear();
    for (const KeyName& name : names) keys.push_back(receive_key(link, name, absolute));
  });
  return keys;
}

std::vector<SourceKey> Source::read_at_offset(std::span<const KeyName> names,
                                              std::int64_t& offset) {
  const bool absolute = has_absolute_expiry();
  std::vector<SourceKey> keys;
  peer_.retrying([&](Link& link) {
    link.send({"MULTI"});
    for (const auto& [database, name] : names) {
      link.send({"SELECT", std::to_string(database)});
      ask_for_key(link, name, absolute);
    }
    link.send({"INFO", "replication"});
    const std::size_t commands = link.unanswered() - 1;
    for (std::size_t left = commands + 1; left > 0; --left) link.receive(Reply::Kind::kStatus);
    link.send({"EXEC"});
    link.receive_transaction(commands);
    keys.clear();
    for (const KeyName& name : names) {
      link.receive(Reply::Kind::kStatus);
      keys.push_back(receive_key(link, name, absolute));
    }
    offset = receive_offset(link);
  });
  return keys;
}

// The proxy of a managed service may list no database, though it serves the first.
std::vector<std::uint64_t> Source::databases() {
  std::vector<std::uint64_t> numbers{0};
  const std::string keyspace = peer_.info("keyspace");
  for (const std::string_view line : split_at(keyspace, '\n')) {
    if (!line.starts_with("db")) continue;
    const std::int64_t number = parse_integer(line.substr(2, line.find(':') - 2)).value_or(0);
    if (number > 0) numbers.push_back(static_cast<std::uint64_t>(number));
  }
  return numbers;
}

void Source::scan(const Page& page) {
  for (const std::uint64_t database : databases()) {
    std::string cursor = "0";
    do {
      std::vector<std::string> found;
      peer_.retrying([&](Link& link) {
        link.select(database);
        cursor = scan_page(link, cursor, kKeysPerRead, found);
      });
      std::vector<KeyName> names;
      names.reserve(found.size());
      for (std::string& name : found) names.emplace_back(database, std::move(name));
      std::vector<SourceKey> keys = read(names);
      std::erase_if(keys, [](const SourceKey& key) { return !key.dump; });
      page(keys);
    } while (cursor != "0");
  }
}

std::vector<std::string> Source::libraries() {
  std::vector<std::string> codes;
  peer_.retrying([&codes](Link& link) {
    link.send({"FUNCTION", "LIST", "WITHCODE"});
    const Reply reply = link.receive();
    if (reply.is_error() && reply.text().starts_with("ERR unknown command")) return;
    if (!reply.has_elements()) link.refused(reply);
    for (const Reply& library : reply.elements()) {
      if (!library.has_elements()) link.refused(reply);
      const std::vector<Reply>& parts = library.elements();
      std::size_t at = 0;
      while (at + 1 < parts.size() && parts[at] != Reply::bulk("library_code")) at += 2;
      if (at + 1 >= parts.size() || !parts[at + 1].has_text()) link.refused(reply);
      codes.push_back(parts[at + 1].text());
    }
  });
  return codes;
}

}  // namespace synchrodb::cli::transfer
