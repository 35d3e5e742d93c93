#include "engine/server/commands/connection/client_filter.h"

#include <algorithm>

#include "engine/base/numbers.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/call/server_context.h"

namespace synchrodb {

bool valid_client_name(std::string_view name) {
  return std::all_of(name.begin(), name.end(), [](char c) { return c >= '!' && c <= '~'; });
}

Reply invalid_client_name() {
  return Reply::error("ERR Client names cannot contain spaces, newlines or special characters.");
}

std::optional<Reply> ClientFilter::take_type(const std::string& name) {
  if (is(name, "normal")) {
    type = Type::kNormal;
  } else if (is(name, "pubsub")) {
    type = Type::kPubSub;
  } else if (is(name, "master") || is(name, "slave") || is(name, "replica")) {
    type = Type::kReplica;
  } else {
    return errors::failed("Unknown client type '" + name + "'");
  }
  return std::nullopt;
}

std::optional<Reply> ClientFilter::take_max_age(const std::string& text, Instant now) {
  constexpr std::int64_t kOlderThanAny = 1'000'000'000;  // seconds that fit a Duration
  const auto age = parse_integer(text);
  if (!age) return Reply::error("ERR maxage is not an integer or out of range");
  if (*age < 1) return Reply::error("ERR maxage should be greater than 0");
  created_until = now - seconds(std::min(*age, kOlderThanAny));
  return std::nullopt;
}

bool ClientFilter::matches_type(const ClientState& client) const {
  if (type == Type::kAny) return true;
  return type != Type::kReplica && is_subscribed(client) == (type == Type::kPubSub);
}

std::optional<Reply> ClientFilter::parse_list(const ServerCall& call) {
  if (call.size() == 2) return std::nullopt;
  if (call.size() == 4 && is(call[2], "TYPE")) return take_type(call[3]);
  if (call.size() < 4 || !is(call[2], "ID")) return errors::syntax();
  for (std::size_t i = 3; i < call.size(); ++i) {
    const auto id = parse_integer(call[i]);
    if (!id) return Reply::error("ERR Invalid client ID");
    ids.push_back(static_cast<std::uint64_t>(*id));
  }
  return std::nullopt;
}

std::optional<Reply> ClientFilter::parse_kill(const ServerCall& call) {
  for (std::size_t i = 2; i < call.size(); i += 2) {
    if (i + 1 == call.size()) return errors::syntax();
    const std::string& option = call[i];
    const std::string& value = call[i + 1];
    if (is(option, "ID")) {
      const auto id = parse_integer(value);
      if (!id || *id < 1) return Reply::error("ERR client-id should be greater than 0");
      ids = {static_cast<std::uint64_t>(*id)};
    } else if (is(option, "TYPE")) {
      if (auto error = take_type(value)) return error;
    } else if (is(option, "ADDR")) {
      address = value;
    } else if (is(option, "LADDR")) {
      local_address = value;
    } else if (is(option, "USER")) {
      if (call.context.users().find(value) == nullptr)
        return errors::failed("No such user '" + value + "'");
      user = value;
    } else if (is(option, "MAXAGE")) {
      if (auto error = take_max_age(value, call.context.now())) return error;
    } else if (is(option, "SKIPME") && (is(value, "yes") || is(value, "no"))) {
      skip_me = is(value, "yes");
    } else {
      return errors::syntax();
    }
  }
  return std::nullopt;
}

bool ClientFilter::matches(const ClientState& client, const ClientState& caller) const {
  if (!matches_type(client) || (skip_me && &client == &caller)) return false;
  if (!ids.empty() && std::find(ids.begin(), ids.end(), client.id) == ids.end()) return false;
  if (address && client.address != *address) return false;
  if (local_address && client.local_address != *local_address) return false;
  if (created_until && client.created > *created_until) return false;
  return !user || client.login.name == *user;
}

}  // namespace synchrodb
