#include "engine/server/commands/connection/client_list.h"

#include <algorithm>
#include <map>
#include <utility>

#include "engine/base/numbers.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/call/server_context.h"
#include "engine/server/commands/connection/client_filter.h"

namespace synchrodb {
namespace {

using LinesById = std::map<std::uint64_t, std::string>;

std::vector<Reply> replies_of_others(ServerCall& call) {
  if (!call.context.sees_all_nodes(call.client)) return {};
  return call.context.ask_other_members(call.argv);
}

std::int64_t sum_of_others(ServerCall& call) {
  std::int64_t sum = 0;
  for (const Reply& reply : replies_of_others(call)) {
    if (reply.kind() == Reply::Kind::kInteger) sum += reply.number();
  }
  return sum;
}

// Parses another member's reply, each of whose lines begins with "id=".
void add_client_lines(std::string_view text, LinesById& lines) {
  constexpr std::string_view kId = "id=";
  for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end + 1);
    if (!line.starts_with(kId)) continue;
    const auto id = parse_integer(line.substr(0, line.find(' ')).substr(kId.size()));
    if (id) lines.emplace(static_cast<std::uint64_t>(*id), line);
  }
}

std::int64_t kill_here(ServerCall& call, const ClientFilter& filter) {
  std::int64_t killed = 0;
  for (ClientState* client : call.context.clients()) {
    if (!filter.matches(*client, call.client)) continue;
    ++killed;
    // One's own connection still gets the reply.
    (client == &call.client ? client->close_after_reply : client->close_at_once) = true;
    call.context.close(*client);
  }
  return killed;
}

// CLIENT KILL address
Reply kill_by_address(ServerCall& call) {
  ClientFilter filter;
  filter.address = call[2];
  filter.skip_me = false;
  if (kill_here(call, filter) > 0 || std::ranges::count(replies_of_others(call), Reply::ok()) > 0)
    return Reply::ok();
  return Reply::error("ERR No such client");
}

}  // namespace

Reply client_list(ServerCall& call) {
  ClientFilter filter;
  filter.skip_me = false;
  if (auto error = filter.parse_list(call)) return *error;
  const Instant now = call.context.now();
  LinesById lines;
  for (const ClientState* client : call.context.clients()) {
    if (filter.matches(*client, call.client)) lines.emplace(client->id, client_line(*client, now));
  }
  const auto is_found = [&lines](std::uint64_t id) { return lines.contains(id); };
  if (filter.ids.empty() || !std::ranges::all_of(filter.ids, is_found)) {
    for (const Reply& reply : replies_of_others(call)) {
      if (reply.kind() == Reply::Kind::kVerbatim) add_client_lines(reply.text(), lines);
    }
  }
  std::string text;
  if (filter.ids.empty()) {
    for (const auto& [id, line] : lines) text.append(line).append("\n");
  }
  // CLIENT LIST ID shows them in the order in which they are named, and as often.
  for (const std::uint64_t id : filter.ids) {
    if (is_found(id)) text.append(lines[id]).append("\n");
  }
  return text_reply(text);
}

Reply client_kill(ServerCall& call) {
  if (call.size() == 3) return kill_by_address(call);
  ClientFilter filter;
  if (auto error = filter.parse_kill(call)) return *error;
  const std::int64_t killed = kill_here(call, filter);
  // Clients on two machines may both be known by one loopback address.
  const bool names_one = !filter.ids.empty() || filter.address;
  return Reply::integer(killed > 0 && names_one ? killed : killed + sum_of_others(call));
}

Reply client_unblock(ServerCall& call) {
  bool with_error = false;
  if (call.size() == 4) {
    if (!is(call[3], "TIMEOUT") && !is(call[3], "ERROR")) {
      return Reply::error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    }
    with_error = is(call[3], "ERROR");
  } else if (call.size() > 4) {
    return errors::unknown_subcommand_or_arity(call);
  }
  const Number id = parse_number(call[2]);
  if (id.error) return *id.error;
  for (ClientState* client : call.context.clients()) {
    if (client->id != static_cast<std::uint64_t>(id.value)) continue;
    return Reply::integer(client->blocked && call.context.unblock(*client, with_error) ? 1 : 0);
  }
  return Reply::integer(sum_of_others(call));
}

}  // namespace synchrodb
