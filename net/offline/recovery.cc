#include "net/offline/recovery.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "net/client/backup_file.h"
#include "net/clock/real_clock.h"
#include "net/offline/folder_work.h"

namespace synchrodb::net {
namespace {

Result<> work_on_existing(const ServerOptions& options,
                          const std::function<Result<>(const DataFolder&)>& work) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(options.node.dir, ignored)) {
    return Error{ErrorCode::kNotFound, "there is no folder " + options.node.dir};
  }
  return work_on_folder(options, work);
}

}  // namespace

Result<Recovered> recover_alone(const ServerOptions& options,
                                const std::function<void(const Survivor&)>& before) {
  const Result<ClusterId> cluster = draw_cluster_id();
  if (!cluster) return cluster.error();
  Result<Recovered> recovered = Recovered{};
  const Result<> done = work_on_existing(options, [&](const DataFolder& folder) {
    recovered = take_over(folder, options, cluster.value(), RealClock().wall_now(), before);
    return Result<>();
  });
  return done ? recovered : done.error();
}

Result<Salvaged> recover_to_backup(const ServerOptions& options, const std::string& file) {
  const Result<std::unique_ptr<BackupWriter>> out = BackupWriter::create(file, false);
  if (!out) return out.error();
  BackupWriter& writer = *out.value();
  Result<Salvaged> salvaged = Salvaged{};
  const Result<> done = work_on_existing(options, [&](const DataFolder& folder) {
    salvaged = salvage_folder(folder, options,
                              [&](std::string_view piece) { return writer.append(piece); });
    return Result<>();
  });
  if (!done) return done.error();
  if (!salvaged) return salvaged;
  BackupHeader header = salvaged.value().header;
  header.made_ms = static_cast<std::uint64_t>(RealClock().wall_now().latest.ns / 1'000'000);
  const Result<BackupHeader> saved = writer.commit(header);
  return saved ? salvaged : saved.error();
}

}  // namespace synchrodb::net
