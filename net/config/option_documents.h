// What people read about the options, generated from the table.
#pragma once

#include <string>

#include "engine/server/options/server_options.h"

namespace synchrodb::net {

// The text of `synchrodb-server --help`: usage, how values are given, every option by group.
std::string help_text();

// A TOML file that says everything: each option with its meaning, limits and default. It parses
// back to the defaults; the repository keeps it as cmd/server/synchrodb.toml.
std::string sample_file();
// The same with the values of `options`; secrets are not shown.
std::string configuration_file(const ServerOptions& options);

}  // namespace synchrodb::net
