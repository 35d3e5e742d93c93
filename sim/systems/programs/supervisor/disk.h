// The machine's disk. Its files lie in a tmpfs, which plays the page cache. The simulator keeps the
// disk itself: it hears of every change, decides whether and when writes and syncs succeed, and
// restores the files at the next start.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

struct FileWrite {
  Fd file;
  int flags = 0;                     // O_APPEND, O_DSYNC and O_SYNC count
  std::optional<off_t> offset = {};  // nothing: the file's position, which moves
  std::string bytes = {};
};

class Disk {
 public:
  using FileId = std::uint64_t;
  // Takes the result of a system call.
  using Done = std::function<void(long)>;
  using Attributes = std::map<std::string, std::string>;
  // As times of day. Nothing: it has not changed since the machine began.
  struct Times {
    std::optional<Nanoseconds> accessed;
    std::optional<Nanoseconds> changed;
  };

  // `first_unused`: nothing if the simulator keeps no disk, and then no file has an id.
  Disk(dev_t device, std::optional<FileId> first_unused, const Clock& clock, Frames& outbox);

  // The first turn's frames, in their order.
  void restore(const Frames& frames);
  void on_done(const Frame& frame);

  bool simulated() const { return next_id_ != 0; }
  // 0: the file is not on the simulated disk.
  FileId id_of(const struct stat& file) const;
  // Whether a change waits for the simulator.
  bool busy() const { return !changes_.empty(); }

  // ---- What the simulator decides on, for a file that has an id. Each file's changes take turns.
  void write(FileWrite write, Done done);
  // `only_grows`: as fallocate() does.
  void resize(Fd file, off_t size, bool only_grows, Done done);
  void zero(Fd file, off_t offset, off_t length, Done done);
  // `file` 0: all files.
  void sync(FileId file, Done done);
  // `length` 0: all of it.
  void sync_data(FileId file, off_t offset, off_t length, Done done);
  // `done` gets the bytes that are free, and all.
  void ask_space(std::function<void(std::int64_t, std::int64_t)> done);

  // ---- What the kernel has done already. Paths are the supervisor's.
  // The entry for a path, which need not exist. Empty: its folder is not on the simulated disk.
  std::string entry_of(std::string path) const;
  void on_created(const std::string& entry, const std::string& path);
  void on_renamed(const std::string& from, const std::string& to, bool exchanges);
  void on_removed(const std::string& entry);
  void on_mode_changed(const std::string& path);
  // A file of O_TMPFILE has no id until it gets a name. It then keeps as many bytes as it had at
  // its last sync.
  void on_unnamed(const struct stat& file);
  void on_unnamed_synced(dev_t device, ino_t inode, off_t size);
  // A program has mapped a file that it has opened for writing.
  void on_mapped(const Fd& file, Address address, std::size_t size, bool writable);
  void on_made_writable(Address address, std::size_t size);
  // 0: no such file has been mapped.
  FileId id_of_mapped(dev_t device, ino_t inode) const;

  // ---- What the supervisor keeps for any file.
  Times times(const struct stat& file) const;
  void set_times(const struct stat& file, Times times);
  void touch(const struct stat& file) {
    set_times(file, {.accessed = {}, .changed = clock_.wall()});
  }
  const Attributes& attributes(const struct stat& file);
  // Nothing removes it.
  void set_attribute(const struct stat& file, const std::string& name,
                     const std::optional<std::string>& value);

  // Reports what the simulator does not hear of at once: writes through memory and times of files,
  // or all files of a disk that is not simulated.
  void report();

 private:
  using Inode = std::pair<dev_t, ino_t>;
  struct Change {
    Fd file;
    Frame frame;
    Done done;
    // These decide `frame.number` when the change begins.
    bool appends = false;
    bool moves_position = false;
    bool only_grows = false;
  };
  struct UnnamedFile {
    std::size_t synced_bytes = 0;
    bool is_mapped = false;
  };
  struct MappedFile {
    Fd file;
    bool writable = false;
    std::map<Address, Address> read_only_ranges;  // the end of each, in whatever process
    std::map<off_t, std::size_t> page_hashes;     // of what the simulator knows, by offset
  };

  void ask(Frame frame, std::function<void(const Frame&)> on_answer);
  void enqueue(Change change);
  void begin(FileId id);
  void apply(Change& change, long result);
  void touch_folder_of(const std::string& entry);
  void report_unnamed(FileId id, const std::string& path, UnnamedFile unnamed);
  void report_files();
  // `file` 0: of all files. `length` 0: all of each.
  void report_mapped_writes(FileId file, off_t offset = 0, off_t length = 0);
  // Makes a page what it will be after the file's change that is under way.
  void anticipate_change(FileId id, off_t offset, std::string& page) const;
  void report_changed_pages(FileId id, MappedFile& mapped, off_t begin, off_t end);

  dev_t device_;
  FileId next_id_;
  const Clock& clock_;
  Frames& outbox_;
  std::map<ino_t, FileId> ids_;
  std::map<FileId, ino_t> folders_;
  std::map<Inode, Times> times_;
  std::map<Inode, Attributes> attributes_;
  std::map<ino_t, UnnamedFile> unnamed_;
  std::map<FileId, MappedFile> mapped_;
  std::map<FileId, std::deque<Change>> changes_;  // the first of each is under way
  std::map<std::uint64_t, std::function<void(const Frame&)>> asked_;  // by token
  std::uint64_t last_token_ = 0;
};

}  // namespace synchrodb::supervisor
