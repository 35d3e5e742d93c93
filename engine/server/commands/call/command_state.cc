#include "engine/server/commands/call/command_state.h"

#include "engine/base/numbers.h"

namespace synchrodb {

CommandState::CommandState(ServerContext& context) : context_(context) {
  reload_options();
}

void CommandState::reload_options() {
  const auto options = context_.config_get({"slowlog-log-slower-than", "slowlog-max-len",
                                            "latency-monitor-threshold", "latency-tracking"});
  for (const auto& [name, value] : options) {
    if (name == "latency-tracking") {
      statistics_.track_latency(value == "yes");
      continue;
    }
    const auto number = parse_integer(value);
    if (!number) continue;
    if (name == "slowlog-log-slower-than") slow_log_.set_threshold_us(*number);
    if (name == "slowlog-max-len") slow_log_.set_capacity(static_cast<std::size_t>(*number));
    if (name == "latency-monitor-threshold") latency_monitor_.set_threshold_ms(*number);
  }
}

void CommandState::greet(ClientState& client) {
  client.authenticated = context_.password().empty();
}

void CommandState::take_leave(ClientState& client) {
  if (client.subscriber != nullptr) context_.subscriptions().leave(*client.subscriber);
  if (client.tracking != nullptr) client.tracking->stop();
  monitors_.remove(client);
}

}  // namespace synchrodb
