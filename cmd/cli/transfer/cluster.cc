#include "cmd/cli/transfer/cluster.h"

#include <utility>

#include "cmd/cli/transfer/failure.h"
#include "engine/keyspace/databases.h"
#include "engine/rdb/libraries.h"

namespace synchrodb::cli::transfer {
namespace {

void greet_node(Link& link) {
  link.send({"INFO", "server"});
  if (info_field(link.receive(Reply::Kind::kBulk).text(), "synchrodb_version").empty()) {
    throw Failure(link.peer() + " is not a SynchroDB node; -h and -p name the node", kExitUsage);
  }
  // Such a node would also answer SCAN and DBSIZE for its own slots alone.
  link.send({"CONFIG", "GET", "follower-mode"});
  const Reply mode = link.receive(Reply::Kind::kArray);
  if (!mode.elements().empty() && mode.elements().back() == Reply::bulk("moved")) {
    throw Failure(link.peer() +
                  " redirects clients. Send it CONFIG SET follower-mode forward first, and set the "
                  "option back to moved afterwards");
  }
}

// Returns the next cursor.
std::string scan_page(Link& link, const std::string& cursor, std::vector<std::string>& names) {
  link.send({"SCAN", cursor, "COUNT", "1000"});
  const Reply reply = link.receive(Reply::Kind::kArray);
  const std::vector<Reply>& parts = reply.elements();
  if (parts.size() != 2 || !parts[0].has_text() || !parts[1].has_elements()) link.refused(reply);
  for (const Reply& name : parts[1].elements()) {
    if (!name.has_text()) link.refused(reply);
    names.push_back(name.text());
  }
  return parts[0].text();
}

}  // namespace

Cluster::Cluster(const Context& context, Progress& progress)
    : Peer(progress, context.dialer,
           {context.options.resp, context.options.user, context.options.password}, greet_node) {}

std::uint64_t Cluster::count_keys() {
  std::int64_t count = 0;
  retrying([&count](Link& link) {
    for (std::uint64_t database = 0; database < kDatabases; ++database) {
      link.select(database);
      link.send({"DBSIZE"});
    }
    count = 0;
    for (std::size_t left = kDatabases; left > 0; --left) count += link.receive_integer();
  });
  return static_cast<std::uint64_t>(count);
}

std::int64_t Cluster::now_ms() {
  std::int64_t now = 0;
  retrying([&now](Link& link) {
    link.send({"TIME"});
    now = link.receive_time();
  });
  return now;
}

void Cluster::scan(const Page& page) {
  for (std::uint64_t database = 0; database < kDatabases; ++database) {
    std::string cursor = "0";
    do {
      std::vector<std::string> names;
      retrying([&](Link& link) {
        link.select(database);
        cursor = scan_page(link, cursor, names);
      });
      if (!names.empty()) page(database, names);
    } while (cursor != "0");
  }
}

std::vector<bool> Cluster::outlive(std::uint64_t database, const std::vector<std::string>& names,
                                   std::int64_t ms) {
  constexpr std::int64_t kForEver = -1;
  std::vector<bool> lasting;
  retrying([&](Link& link) {
    link.select(database);
    for (const std::string& name : names) link.send({"PTTL", name});
    lasting.clear();
    while (lasting.size() < names.size()) {
      const std::int64_t left_ms = link.receive_integer();
      lasting.push_back(left_ms == kForEver || left_ms > ms);
    }
  });
  return lasting;
}

void Cluster::remove(std::uint64_t database, const std::vector<std::string>& names) {
  retrying([&](Link& link) {
    link.select(database);
    for (const std::string& name : names) link.send({"UNLINK", name});
    for (std::size_t left = names.size(); left > 0; --left) link.receive_integer();
  });
}

std::vector<std::string> Cluster::libraries() {
  std::string dump;
  retrying([&dump](Link& link) {
    link.send({"FUNCTION", "DUMP"});
    dump = link.receive(Reply::Kind::kBulk).text();
  });
  Result<std::vector<std::string>> codes = rdb::read_libraries(dump, [] {});
  if (!codes) throw Failure("cannot read the cluster's functions: " + codes.error().message);
  return std::move(codes).value();
}

}  // namespace synchrodb::cli::transfer
