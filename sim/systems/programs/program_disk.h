// A program's files on a SimDisk, so that they share the engine's faults and its model of a crash.
//
// A SimDisk has one folder. Each entry of each of the program's folders is a name in it, and a
// folder is an empty file; so renaming a folder is one change, as on a real disk. As on ext4 and
// XFS, changes of names survive in their order, and syncing a file makes its own name durable too.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/machine/disk/sim_disk.h"
#include "sim/systems/programs/supervisor_process.h"

namespace synchrodb::sim {

class ProgramDisk {
 public:
  // `disk` outlives this.
  explicit ProgramDisk(SimDisk& disk) : disk_(disk) {}

  // ---- Event loop only: these take no time and meet no fault.
  // After SimDisk::boot(): adds the files, and gives the frames that restore the whole disk.
  Frames mount(const std::vector<Launch::File>& files, TrueTime now);
  // A folder, or a regular file with its size. Only a small file has its contents.
  struct Listed {
    Launch::File file;
    std::uint64_t size = 0;
  };
  // Folders come before what they hold.
  std::vector<Listed> list();
  // Takes a frame that reports a change.
  void record(const Frame& frame);
  // Makes everything durable, as the kernel does now and then by itself.
  void write_back();

  // Before a loss of power; and after it, what it has taken, in words. Empty: nothing.
  void remember_files();
  std::string describe_losses();

  // Fiber only. Takes a frame that waits for kDiskDone, and gives 0 or an errno.
  int perform(const Frame& frame);

  // Whether the kernel would write everything back now. It then waits for the next time.
  bool write_back_is_due(TrueTime now);
  // Whether a program has filled it, without a fault.
  bool flooded() const { return flooded_; }

 private:
  using FileId = std::uint64_t;
  struct Metadata {
    std::int64_t mode = 0;
    std::string link_target;
    std::int64_t changed_at = 0;  // 0: before the first start
  };
  struct OpenFile {
    std::shared_ptr<File> file;
    std::set<std::string> names;
  };

  struct Remembered {
    std::uint64_t inode = 0;
    std::uint64_t size = 0;
  };

  const std::string& name_of(const std::string& entry);
  // 0: there is no such entry.
  FileId find(const std::string& entry);
  void open_all();
  void install(const Launch::File& file);
  void create(const std::string& entry, FileId id, Metadata metadata);
  void rename(const std::string& from, const std::string& to);
  void forget_name(const std::string& entry);
  Result<> sync(FileId id);
  Result<> sync_names();
  // Calls `visit(path, mode, inode)` for all that a folder holds, folders before their contents.
  template <class Visit>
  void walk(FileId folder, const std::string& path, const Visit& visit);
  std::map<std::string, Remembered> files_by_path();
  void restore(FileId folder, std::set<FileId>& restored, Frames& frames);
  void restore_contents(FileId id, Frames& frames);

  SimDisk& disk_;
  std::map<std::string, std::string> names_;  // the SimDisk's name for each entry there ever was
  std::map<std::uint64_t, FileId> ids_;       // by the SimDisk's inode number
  std::map<FileId, Metadata> metadata_;
  std::map<FileId, OpenFile> open_;  // every file that has a name
  // The files whose names are not durable, each with the number of that change.
  std::map<FileId, std::uint64_t> newly_named_;
  std::uint64_t name_changes_ = 0;
  FileId next_id_ = kRootFolder + 1;
  std::map<std::string, Remembered> remembered_;  // by path
  TrueTime last_write_back_;
  bool flooded_ = false;
};

}  // namespace synchrodb::sim
