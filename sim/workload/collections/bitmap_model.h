// A sequential specification of Redis' bitmaps, one bit at a time.
#pragma once

#include <string>
#include <vector>

#include "sim/workload/collections/leaves.h"

namespace synchrodb::sim {

// Whole bytes, the highest bit of each first. Empty: the key is absent.
using Bitmap = std::vector<bool>;

// A command of commands.h on one bitmap. Returns the flattened reply.
std::string on_bitmap(Bitmap& bits, const Argv& argv);

// BITOP. NOT looks at `left` alone.
Bitmap combine_bitmaps(const std::string& operation, Bitmap left, Bitmap right);

}  // namespace synchrodb::sim
