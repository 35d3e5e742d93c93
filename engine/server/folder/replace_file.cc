#include "engine/server/folder/replace_file.h"

#include <memory>
#include <string>
#include <tuple>

namespace synchrodb {

namespace {

Result<> write_and_sync(Disk& disk, std::string_view name, std::string_view bytes) {
  Result<std::unique_ptr<File>> file = disk.open(name, Disk::Mode::kCreate);
  if (!file) return file.error();
  File& f = *file.value();
  if (f.size() > 0) {  // of an attempt that a crash ended
    if (Result<> r = f.truncate(0); !r) return r;
  }
  if (Result<> r = f.write(0, bytes); !r) return r;
  return f.sync();
}

}  // namespace

Result<> replace_file(Disk& disk, std::string_view name, std::string_view bytes) {
  const std::string fresh = std::string(name) + "-new";
  if (Result<> r = write_and_sync(disk, fresh, bytes); !r) {
    // A file whose sync has failed refuses every later attempt, also once there is room again.
    if (r.error().code == ErrorCode::kNoSpace) std::ignore = disk.remove(fresh);
    return r;
  }
  if (Result<> r = disk.rename(fresh, name); !r) return r;
  return disk.sync_directory();
}

}  // namespace synchrodb
