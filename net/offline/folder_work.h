// Work on a data folder while no server runs on it.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "engine/server/folder/data_directory.h"
#include "engine/server/folder/data_folder.h"
#include "engine/server/options/server_options.h"
#include "net/loop/loop.h"

namespace synchrodb::net {

// Takes the folder that `options` name (it is made if it is absent) and runs `work` in a fiber. The
// error is that of `work`, or why the folder cannot be had: kUnavailable where a server runs on it.
Result<> work_on_folder(const ServerOptions& options,
                        const std::function<Result<>(const DataFolder&)>& work);

// The same with further folders, which follow that of `options`.
Result<> work_on_folders(const ServerOptions& options, std::vector<std::string> others,
                         const std::function<Result<>(std::span<const DataFolder>)>& work);

// For the id of a cluster that begins here.
Result<ClusterId> draw_cluster_id();

}  // namespace synchrodb::net
