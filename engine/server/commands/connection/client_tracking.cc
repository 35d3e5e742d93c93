#include "engine/server/commands/connection/client_tracking.h"

#include <algorithm>
#include <optional>

#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"

namespace synchrodb {
namespace {

// Above what real use brings: each write looks for the prefixes of its keys.
constexpr std::size_t kMaxPrefixes = 1'000;

struct TrackingOptions {
  TrackingMode mode;
  std::uint64_t redirect = 0;  // 0: none
  std::vector<std::string> prefixes;
};

std::optional<Reply> parse_redirect(ServerCall& call, const std::string& text,
                                    TrackingOptions& options) {
  if (options.redirect != 0) {
    return Reply::error("ERR A client can only redirect to a single other client");
  }
  const Number id = parse_number(text);
  if (id.error) return id.error;
  options.redirect = static_cast<std::uint64_t>(id.value);
  const std::vector<ClientState*> all = call.context.clients();
  const bool exists = std::any_of(all.begin(), all.end(), [&](const ClientState* client) {
    return client->id == options.redirect;
  });
  if (exists) return std::nullopt;
  return Reply::error("ERR The client ID you want redirect to does not exist");
}

std::optional<Reply> parse_tracking(ServerCall& call, TrackingOptions& options) {
  for (std::size_t i = 3; i < call.size(); ++i) {
    const bool more = i + 1 < call.size();
    if (is(call[i], "REDIRECT") && more) {
      if (auto error = parse_redirect(call, call[++i], options)) return error;
    } else if (is(call[i], "BCAST")) {
      options.mode.broadcast = true;
    } else if (is(call[i], "OPTIN")) {
      options.mode.opt_in = true;
    } else if (is(call[i], "OPTOUT")) {
      options.mode.opt_out = true;
    } else if (is(call[i], "NOLOOP")) {
      options.mode.no_loop = true;
    } else if (is(call[i], "PREFIX") && more) {
      options.prefixes.push_back(call[++i]);
    } else {
      return errors::syntax();
    }
  }
  return std::nullopt;
}

// Whether these go together, and with how things are.
std::optional<Reply> clash(const TrackingClient& client, const TrackingOptions& options) {
  const TrackingMode& wanted = options.mode;
  const TrackingMode& now = client.mode();
  if (!wanted.broadcast && !options.prefixes.empty()) {
    return Reply::error("ERR PREFIX option requires BCAST mode to be enabled");
  }
  if (client.on() && now.broadcast != wanted.broadcast) {
    return Reply::error(
        "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and "
        "then re-enabling it with a different mode.");
  }
  if (wanted.broadcast && (wanted.opt_in || wanted.opt_out)) {
    return Reply::error("ERR OPTIN and OPTOUT are not compatible with BCAST");
  }
  if (wanted.opt_in && wanted.opt_out) {
    return Reply::error("ERR You can't specify both OPTIN mode and OPTOUT mode");
  }
  if ((wanted.opt_in && now.opt_out) || (wanted.opt_out && now.opt_in)) {
    return Reply::error(
        "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and "
        "then re-enabling it with a different mode.");
  }
  return std::nullopt;
}

bool overlap(std::string_view a, std::string_view b) {
  return a.starts_with(b) || b.starts_with(a);
}

// A key of two prefixes would be told twice.
std::optional<Reply> overlapping(const std::set<std::string>& known,
                                 const std::vector<std::string>& prefixes) {
  const auto refuse = [](const std::string& prefix, const char* what, const std::string& other) {
    return Reply::error("ERR Prefix '" + prefix + "' overlaps with " + what + " prefix '" + other +
                        "'. Prefixes for a single client must not overlap.");
  };
  if (known.size() + prefixes.size() > kMaxPrefixes) {
    return errors::failed("a connection has at most " + std::to_string(kMaxPrefixes) + " prefixes");
  }
  for (std::size_t i = 0; i < prefixes.size(); ++i) {
    if (prefixes[i].size() > Subscriptions::kLongestName)
      return errors::failed("too long a prefix");
    for (const std::string& other : known) {
      if (overlap(prefixes[i], other)) return refuse(prefixes[i], "an existing", other);
    }
    for (std::size_t j = i + 1; j < prefixes.size(); ++j) {
      if (overlap(prefixes[i], prefixes[j])) {
        return refuse(prefixes[i], "another provided", prefixes[j]);
      }
    }
  }
  return std::nullopt;
}

}  // namespace

Reply client_tracking(ServerCall& call) {
  TrackingOptions options;
  if (auto error = parse_tracking(call, options)) return *std::move(error);
  TrackingClient& client = *call.client.tracking;
  if (is(call[2], "OFF")) {
    client.stop();
    return Reply::ok();
  }
  if (!is(call[2], "ON")) return errors::syntax();
  if (auto error = clash(client, options)) return *std::move(error);
  if (auto error = overlapping(client.prefixes(), options.prefixes)) return *std::move(error);
  call.context.await_feeds();
  call.client.redirect = options.redirect;
  call.client.redirect_broken = false;
  client.start(options.mode, options.prefixes);
  return Reply::ok();
}

Reply client_caching(ServerCall& call) {
  TrackingClient& client = *call.client.tracking;
  if (!client.on()) {
    return Reply::error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  }
  const bool yes = is(call[2], "YES");
  if (!yes && !is(call[2], "NO")) return errors::syntax();
  if (yes && !client.mode().opt_in) {
    return Reply::error(
        "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  }
  if (!yes && !client.mode().opt_out) {
    return Reply::error(
        "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  }
  client.make_exception();
  return Reply::ok();
}

Reply client_getredir(ServerCall& call) {
  return Reply::integer(redirect_of(call.client));
}

Reply client_trackinginfo(ServerCall& call) {
  const TrackingClient& client = *call.client.tracking;
  const TrackingMode& mode = client.mode();
  std::vector<Reply> flags{bulk(client.on() ? "on" : "off")};
  if (mode.broadcast) flags.push_back(bulk("bcast"));
  if (mode.opt_in) flags.push_back(bulk("optin"));
  if (mode.opt_in && client.exception()) flags.push_back(bulk("caching-yes"));
  if (mode.opt_out) flags.push_back(bulk("optout"));
  if (mode.opt_out && client.exception()) flags.push_back(bulk("caching-no"));
  if (mode.no_loop) flags.push_back(bulk("noloop"));
  if (client.on() && call.client.redirect_broken) flags.push_back(bulk("broken_redirect"));
  std::vector<Reply> prefixes;
  for (const std::string& prefix : client.prefixes()) prefixes.push_back(bulk(prefix));
  return MapReply()
      .put("flags", Reply::set(std::move(flags)))
      .put("redirect", redirect_of(call.client))
      .put("prefixes", Reply::array(std::move(prefixes)))
      .take();
}

}  // namespace synchrodb
