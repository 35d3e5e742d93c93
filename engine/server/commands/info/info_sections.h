// The sections of INFO, in Redis' order.
#pragma once

#include <span>
#include <string_view>

#include "engine/server/commands/call/command_list.h"
#include "engine/server/commands/info/info_writer.h"

namespace synchrodb {

struct InfoSection {
  std::string_view name;  // as asked for
  bool by_default;        // part of INFO without arguments; else of "all" and "everything"
  void (*write)(ServerCall&, InfoWriter&);
};

std::span<const InfoSection> info_sections();

// info_statistics.cc
void info_stats(ServerCall& call, InfoWriter& out);
void info_command_stats(ServerCall& call, InfoWriter& out);
void info_error_stats(ServerCall& call, InfoWriter& out);
void info_latency_stats(ServerCall& call, InfoWriter& out);

}  // namespace synchrodb
