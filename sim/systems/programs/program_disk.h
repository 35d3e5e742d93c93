// A program's files on a SimDisk, so that they share the engine's faults and its model of a crash.
//
// The SimDisk has the contents of each regular file, under its id. Names, modes and attributes
// change in the order of one journal, of which a loss of power keeps a prefix. A sync covers only
// what it covers on both ext4 and XFS:
//   fsync      the file's contents, and the journal up to the last change of that file or folder
//   fdatasync  its contents, and the journal up to its creation, or to a change before it last grew
//   msync, O_DSYNC, O_SYNC  the same for a range of its contents
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/core/plan/plan.h"
#include "sim/machine/disk/sim_disk.h"
#include "sim/systems/programs/file_tree.h"
#include "sim/systems/programs/supervisor_process.h"

namespace synchrodb::sim {

// Ends the description of a loss of power that ext4, with its default options, could not have had.
inline constexpr const char* kBeyondExt4 = "; ext4's defaults would have kept some of this";

class ProgramDisk {
 public:
  // `kernel` and `disk` outlive this.
  ProgramDisk(const Kernel& kernel, SimDisk& disk, const Plan& plan);

  // For a loss of power that no fault decides on.
  static CrashMode draw_crash_mode(Stream& random);

  // ---- Event loop only: these take no time and meet no fault.
  // After SimDisk::boot(): adds the files, and gives the frames that restore the whole disk.
  Frames mount(const std::vector<Launch::File>& files);
  // A folder, or a regular file with its size. Only a small file has its contents.
  struct Listed {
    Launch::File file;
    std::uint64_t size = 0;
  };
  // Folders come before what they hold.
  std::vector<Listed> list() const;
  // Takes a frame that reports a change.
  void record(const Frame& frame);
  // Makes everything durable, as the kernel does now and then by itself.
  void write_back();

  // Before a loss of power; and after it, what it has taken, in words. Empty: nothing.
  void remember_files();
  std::string describe_losses();

  // Fiber only. Takes a frame that asks the disk, and gives its kDiskDone.
  Frame perform(const Frame& frame);

  // Whether the kernel would write everything back now. It then waits for the next time.
  bool write_back_is_due();
  // Whether a program has filled it, without a fault.
  bool flooded() const { return flooded_; }

 private:
  struct Change {
    Frame frame;
    std::uint64_t number;  // in the SimDisk's journal
    TrueTime time;
  };
  // Up to which change each kind of sync of a file makes the journal durable.
  struct Reach {
    std::uint64_t of_fsync = 0;
    std::uint64_t of_fdatasync = 0;
    // Since its last sync.
    bool is_written = false;
    bool has_grown = false;
  };
  struct Remembered {
    FileId id = 0;
    std::uint64_t size = 0;
  };

  const Inode* inode_of(FileId id) const { return disk_.find(std::to_string(id)); }
  void install(const Launch::File& file);
  void remove_all(const std::string& entry);
  void restore_contents(FileId id, Frames& frames) const;
  void change_tree(const Frame& frame);
  // Brings `durable_` up to what the SimDisk has made durable.
  void settle_journal();
  void note_write(FileId id, bool grows);

  // These give the bytes written.
  Result<std::size_t> change_contents(const Frame& frame, File& file);
  Result<std::size_t> write_what_fits(File& file, std::uint64_t offset, std::string_view bytes);
  Result<> zero(const Frame& frame, File& file);
  // `length` 0: all of it.
  Result<> sync(FileId id, bool is_of_data, std::uint64_t offset = 0, std::uint64_t length = 0);
  Result<> sync_all();

  std::map<std::string, Remembered> files_by_path() const;
  // Empty: nothing.
  std::string describe_loss(const std::string& path, Remembered before, Remembered after) const;

  const Kernel& kernel_;
  SimDisk& disk_;
  bool is_ext4_;
  FileTree tree_;
  FileTree durable_;
  std::deque<Change> journal_;  // what leads from `durable_` to `tree_`
  std::map<FileId, Reach> reach_;
  std::map<FileId, std::int64_t> changed_at_;
  std::map<FileId, std::shared_ptr<File>> open_;  // every regular file that has a name
  FileId next_id_ = kRootFolder + 1;
  // What ext4 has made durable unasked: the journal up to here, and these files' contents.
  std::uint64_t committed_by_ext4_ = 0;
  std::set<FileId> flushed_by_ext4_;
  std::map<std::string, Remembered> remembered_;  // by path
  TrueTime last_write_back_;
  bool flooded_ = false;
};

}  // namespace synchrodb::sim
