#include "net/offline/recovery.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "net/client/backup_file.h"
#include "net/clock/real_clock.h"
#include "net/offline/folder_work.h"

namespace synchrodb::net {
namespace {

Result<> work_on_existing(const ServerOptions& options, const std::vector<std::string>& others,
                          const std::function<Result<>(std::span<const DataFolder>)>& work) {
  std::vector<std::string> all{options.node.dir};
  all.insert(all.end(), others.begin(), others.end());
  for (const std::string& path : all) {
    std::error_code ignored;
    if (!std::filesystem::is_directory(path, ignored))
      return Error{ErrorCode::kNotFound, "there is no folder " + path};
  }
  return work_on_folders(options, others, work);
}

}  // namespace

Result<Recovered> recover_alone(const ServerOptions& options,
                                const std::function<void(const Survivor&)>& before) {
  const Result<ClusterId> cluster = draw_cluster_id();
  if (!cluster) return cluster.error();
  Result<Recovered> recovered = Recovered{};
  const Result<> done = work_on_existing(options, {}, [&](std::span<const DataFolder> folders) {
    recovered = take_over(folders[0], options, cluster.value(), RealClock().wall_now(), before);
    return Result<>();
  });
  return done ? recovered : done.error();
}

Result<Salvaged> recover_to_backup(const ServerOptions& options, const std::string& file,
                                   const std::vector<std::string>& others) {
  const Result<std::unique_ptr<BackupWriter>> out = BackupWriter::create(file, false);
  if (!out) return out.error();
  BackupWriter& writer = *out.value();
  Result<Salvaged> salvaged = Salvaged{};
  const Result<> done = work_on_existing(options, others, [&](std::span<const DataFolder> folders) {
    salvaged = salvage_folder(
        folders[0], options, [&](std::string_view piece) { return writer.append(piece); },
        folders.subspan(1));
    return Result<>();
  });
  if (!done) return done.error();
  if (!salvaged) return salvaged;
  BackupHeader header = salvaged.value().header;
  header.may_lack_writes = salvaged.value().damaged || !salvaged.value().doubtful.empty();
  header.lacks_slots = !salvaged.value().incomplete.empty();
  header.made_ms = static_cast<std::uint64_t>(RealClock().wall_now().latest.ns / 1'000'000);
  const Result<BackupHeader> saved = writer.commit(header);
  return saved ? salvaged : saved.error();
}

}  // namespace synchrodb::net
