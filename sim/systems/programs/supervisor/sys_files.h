// What programs find in /sys: one core with its caches, one node of memory, and no huge pages.
#pragma once

namespace synchrodb::supervisor {

// Makes the folder /sys, and fills it.
void write_sys_files();

}  // namespace synchrodb::supervisor
