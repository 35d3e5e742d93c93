// A key that is too large for one command. It is built under a temporary name in the same hash
// slot and then renamed, so no client sees a part of it.
#pragma once

#include <string_view>

#include "cmd/cli/transfer/cluster.h"
#include "engine/rdb_file/file_reader.h"

namespace synchrodb::cli::transfer {

bool is_large(const rdb_file::Key& key);

// Without `replace`, an existing key stays as it is.
void write_large_key(Cluster& cluster, Progress& progress, const rdb_file::Key& key, bool replace,
                     const rdb_file::Pace& pace);

// Whether write_large_key() uses this name. Such a key outlives a killed import by a day at most.
bool is_temporary_name(std::string_view name);

// Throws a Failure that names the key if `reply` is an error.
void require_accepted(const Reply& reply, const rdb_file::Key& key);

}  // namespace synchrodb::cli::transfer
