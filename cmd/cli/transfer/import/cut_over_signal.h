// How the operator says that the source's writes have stopped: Enter on the terminal, or SIGUSR2.
#pragma once

#include <string>

namespace synchrodb::cli::transfer {

// From here on SIGUSR2 is remembered, and does not end the process.
void listen_for_cut_over();
// What to tell the operator. Drops what was typed before.
std::string cut_over_instructions();
bool cut_over_requested();

}  // namespace synchrodb::cli::transfer
