#include "sim/systems/programs/supervisor/sandbox.h"

#include <fcntl.h>
#include <linux/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <format>
#include <map>

#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/sys_files.h"
#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {
namespace {

namespace fs = std::filesystem;

// Programs are this user, whoever runs the test. Some servers refuse to run as root.
constexpr const char* kUser = "1000";
// Where the real root is while the new one is put together.
const std::string kOldRoot = "/.old";

// The child ends by itself when the channel is closed. If it is stuck, it dies with this process.
[[noreturn]] void wait_and_exit(pid_t child) {
  constexpr int kPatienceMs = 2'000;
  const Fd ended(::syscall(SYS_pidfd_open, child, 0));
  std::array polled{pollfd{ended.get(), POLLIN, 0}, pollfd{sim::kChannelDescriptor, POLLRDHUP, 0}};
  ::poll(polled.data(), polled.size(), -1);
  if (::poll(polled.data(), 1, kPatienceMs) <= 0) ::kill(child, SIGKILL);
  ::wait(nullptr);
  ::_exit(0);
}

// Programs learn their addresses from the kernel's interfaces, though no packet passes through
// these. The kernel would add ::1 a moment later, which is not the same moment in every run.
void set_up_interfaces(std::uint32_t address) {
  Fd(::open("/proc/sys/net/ipv6/conf/lo/disable_ipv6", O_WRONLY | O_CLOEXEC))
      .write_without_waiting("1");
  const Fd any(must(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), "socket"));
  ifreq loopback{{"lo"}, {}};
  loopback.ifr_flags = IFF_UP;
  must(::ioctl(any.get(), SIOCSIFFLAGS, &loopback), "SIOCSIFFLAGS");
  const sockaddr_in own{AF_INET, 0, {htonl(address)}, {}};
  ifreq alias{{"lo:1"}, {}};
  std::memcpy(&alias.ifr_addr, &own, sizeof own);
  must(::ioctl(any.get(), SIOCSIFADDR, &alias), "SIOCSIFADDR");
}

// Takes the shared mounts out of a copy of their namespace, parents first. Left in it, they would
// keep /tmp from being copy-on-write.
std::map<std::string, Fd> detach_shared_mounts(const SandboxOptions& options) {
  constexpr unsigned kCloneTree = 1;  // OPEN_TREE_CLONE
  std::map<std::string, Fd> mounts;
  if (options.shared.empty()) return mounts;
  const Fd owner(must(::syscall(SYS_pidfd_open, options.shared_by, 0), "pidfd_open"));
  must(::setns(owner.get(), CLONE_NEWUSER | CLONE_NEWNS), "setns");
  must(::unshare(CLONE_NEWNS), "unshare");
  must(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), "mount /");
  for (const std::string& path : options.shared) {
    mounts[path] =
        Fd(must(::syscall(SYS_open_tree, AT_FDCWD, path.c_str(), kCloneTree | O_CLOEXEC), path));
  }
  for (auto mount = mounts.rbegin(); mount != mounts.rend(); ++mount) {
    ::umount2(mount->first.c_str(), MNT_DETACH);
  }
  return mounts;
}

void attach_mounts(const std::map<std::string, Fd>& mounts) {
  constexpr unsigned kSourceIsDescriptor = 4;  // MOVE_MOUNT_F_EMPTY_PATH
  for (const auto& [path, mount] : mounts) {
    std::error_code exists;
    fs::create_directories(path, exists);
    must(::syscall(SYS_move_mount, mount.get(), "", AT_FDCWD, path.c_str(), kSourceIsDescriptor),
         path);
  }
}

void enter_namespaces() {
  const std::string user = std::to_string(::getuid());
  const std::string group = std::to_string(::getgid());
  must(::unshare(CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS |
                 CLONE_NEWIPC),
       "unshare");
  write_file("/proc/self/setgroups", "deny");
  write_file("/proc/self/uid_map", kUser + (" " + user) + " 1");
  write_file("/proc/self/gid_map", kUser + (" " + group) + " 1");
  if (const pid_t child = must(::fork(), "fork")) wait_and_exit(child);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  must(::setsid(), "setsid");  // /dev/tty must not lead to the tester's terminal
}

// A server that finds its own id in an old pid file would take itself for a second instance. Some
// kernels lack this setting, and count from 2 in each life.
void skip_process_ids(std::uint64_t life) {
  constexpr std::uint64_t kIdsPerLife = 1'000;
  constexpr std::uint64_t kLives = 32;  // the least usual pid_max is 32,768
  const Fd last(::open("/proc/sys/kernel/ns_last_pid", O_WRONLY | O_CLOEXEC));
  last.write_without_waiting(std::to_string(1 + life % kLives * kIdsPerLife));
}

void mount_empty(const std::string& path, const char* options) {
  ::mkdir(path.c_str(), 0755);
  must(::mount("tmpfs", path.c_str(), "tmpfs", MS_NOSUID, options), "mount " + path);
}

// `attributes`: of mount_setattr(2), which older C libraries do not declare.
void set_attributes(const std::string& path, std::uint64_t attributes, int flags) {
  const std::uint64_t request[4] = {attributes};
  must(::syscall(SYS_mount_setattr, AT_FDCWD, path.c_str(), flags, request, sizeof request),
       "mount_setattr " + path);
}

constexpr std::uint64_t kReadOnly = 0x1;
constexpr std::uint64_t kNoDevices = 0x4;

// False: the source is out of this user's reach, and so of the programs'.
bool bind_read_only(const std::string& source, const std::string& target,
                    std::uint64_t more = kNoDevices) {
  if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) < 0) return false;
  set_attributes(target, kReadOnly | more, AT_RECURSIVE);
  return true;
}

void mount_installed_files() {
  const std::set<std::string> own{
      "/dev", "/proc", "/run", "/sys", "/tmp", kOldRoot, std::string(sim::kDiskPath)};
  for (const fs::directory_entry& entry :
       std::set<fs::directory_entry>(fs::directory_iterator(kOldRoot), fs::directory_iterator())) {
    const std::string path = "/" + entry.path().filename().string();
    std::error_code unreachable;
    if (own.contains(path)) continue;
    if (entry.is_symlink(unreachable)) {
      fs::copy_symlink(entry.path(), path);
      continue;
    }
    entry.is_directory(unreachable) ? void(fs::create_directory(path)) : write_file(path, "");
    bind_read_only(entry.path(), path);
  }
}

void mount_devices() {
  mount_empty("/dev", "size=1g,mode=755");
  for (const char* name : {"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"}) {
    write_file(name, "");
    must(bind_read_only(kOldRoot + name, name, 0) ? 0 : -1, name);
  }
  // A computer may lack these two, and then only programs that need a terminal are refused.
  write_file("/dev/tty", "");
  if (!bind_read_only(kOldRoot + "/dev/tty", "/dev/tty", 0)) fs::remove("/dev/tty");
  fs::create_directory("/dev/pts");
  if (::mount("devpts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC, "ptmxmode=666,mode=620") == 0)
    fs::create_symlink("pts/ptmx", "/dev/ptmx");
  fs::create_symlink("/proc/self/fd", "/dev/fd");
  fs::create_symlink("/proc/self/fd/0", "/dev/stdin");
  fs::create_symlink("/proc/self/fd/1", "/dev/stdout");
  fs::create_symlink("/proc/self/fd/2", "/dev/stderr");
  fs::create_directory("/dev/shm");
  write_file(kPreloadPath, random_device_library());
}

// False: the kernel allows no overlay, as for a folder that has mounts of its own. `changes` is a
// new folder for what programs write. The options could not hold every path, so they name a
// descriptor.
bool mount_copy_on_write(const std::string& source, const std::string& target,
                         const std::string& changes) {
  const Fd lower(::open(source.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  fs::create_directories(changes + "/upper");
  fs::create_directories(changes + "/work");
  const std::string layers = "lowerdir=/proc/self/fd/" + std::to_string(lower.get()) +
                             ",upperdir=" + changes + "/upper,workdir=" + changes +
                             "/work,xino=off,userxattr";
  return ::mount("overlay", target.c_str(), "overlay", MS_NODEV | MS_NOSUID, layers.c_str()) == 0;
}

// Makes a folder copy-on-write, whatever is mounted below it. Linux allows no overlay on a folder
// that has such mounts, so then each of its entries is treated by itself.
class PiecewiseCopy {
 public:
  // `target` exists.
  void mount(const std::string& source, const std::string& target) {
    if (try_overlay(source, target)) return;
    mount_empty(target, "size=1g,mode=755");
    add_entries(source, target);
  }

  // The roots of the overlays.
  std::vector<std::string> overlays;

 private:
  static constexpr std::uintmax_t kMaxCopiedFileBytes = 1 << 20;
  static constexpr std::uintmax_t kMaxCopiedBytes = 64 << 20;

  bool try_overlay(const std::string& source, const std::string& target) {
    if (!mount_copy_on_write(source, target, "/dev/.tmp/" + std::to_string(++attempts_)))
      return false;
    overlays.push_back(target);
    return true;
  }

  // Others may change the real folder meanwhile, so an entry that fails is left out.
  void add_entries(const std::string& source, const std::string& target) {
    std::error_code error;
    std::set<fs::path> entries;
    for (fs::directory_iterator each(source, error), end; !error && each != end;
         each.increment(error)) {
      entries.insert(each->path());
    }
    for (const fs::path& entry : entries) {
      const std::string path = target / entry.filename();
      const fs::file_status status = fs::symlink_status(entry, error);
      if (fs::is_symlink(status)) fs::copy_symlink(entry, path, error);
      if (fs::is_regular_file(status)) add_file(entry, path);
      if (fs::is_directory(status)) add_folder(entry, path);
    }
  }

  // What stays read-only, here and in add_file(), is named when a program tries to change it.
  void add_folder(const std::string& source, const std::string& target) {
    std::error_code unreadable;
    fs::create_directory(target);
    if (fs::is_empty(source, unreadable) || unreadable || try_overlay(source, target)) return;
    has_mounts_below(source) ? add_entries(source, target) : void(bind_read_only(source, target));
  }

  void add_file(const std::string& source, const std::string& target) {
    std::error_code error;
    const std::uintmax_t size = fs::file_size(source, error);
    if (size <= kMaxCopiedFileBytes && copied_bytes_ + size <= kMaxCopiedBytes) {
      copied_bytes_ += size;
      fs::copy_file(source, target, error);
    } else if (!error) {
      write_file(target, "");
      bind_read_only(source, target);
    }
  }

  // The kernel's list has white space and backslashes in octal.
  bool has_mounts_below(const std::string& folder) {
    if (mounts_.empty()) mounts_ = read_file("/proc/self/mountinfo");
    std::string escaped = " ";
    for (const char byte : folder) {
      escaped += std::string_view(" \t\n\\").contains(byte) ? std::format("\\{:03o}", int{byte})
                                                            : std::string(1, byte);
    }
    return mounts_.contains(escaped + "/");
  }

  std::string mounts_;
  unsigned attempts_ = 0;
  std::uintmax_t copied_bytes_ = 0;
};

// Programs under test often lie in /tmp, and many write there or beside themselves. Returns the
// roots of the overlays in /tmp.
std::vector<std::string> mount_writable_folders(const std::string& directory,
                                                const std::map<std::string, Fd>& shared) {
  PiecewiseCopy temporary;
  fs::create_directory("/tmp");
  temporary.mount(kOldRoot + "/tmp", "/tmp");
  attach_mounts(shared);
  const bool read_only = ::access(directory.c_str(), W_OK) < 0 && errno == EROFS;
  if (read_only) mount_copy_on_write(directory, directory, "/dev/.directory");
  return temporary.overlays;
}

void replace_file(const std::string& name, const std::string& contents) {
  write_file("/dev/." + name, contents);
  bind_read_only("/dev/." + name, "/etc/" + name);
}

void write_etc(const SandboxOptions& options) {
  const std::string hostname = "n" + std::to_string(options.number);
  const std::string& nameserver = options.nameserver;
  must(::sethostname(hostname.data(), hostname.size()), "sethostname");
  replace_file("hostname", hostname + "\n");
  replace_file("hosts", options.hosts + "127.0.0.1 localhost\n::1 localhost ip6-localhost\n");
  replace_file("resolv.conf", nameserver.empty() ? "" : "nameserver " + nameserver + "\n");
  replace_file(
      "nsswitch.conf",
      std::string("passwd: files\ngroup: files\nservices: files\nprotocols: files\nhosts: files") +
          (nameserver.empty() ? "\n" : " dns\n"));
  replace_file("passwd",
               "root:x:0:0::/root:/bin/sh\ntester:x:" + (kUser + (":" + std::string(kUser))) +
                   "::" + std::string(sim::kDiskPath) + ":/bin/sh\n");
  // Other machines have no IPv6, and servers listen at the first address that they are given.
  replace_file("gai.conf", "precedence ::ffff:0:0/96 100\n");
  replace_file("group", "root:x:0:\ntester:x:" + std::string(kUser) + ":\nnogroup:x:65534:\n");
}

// Files of an overlay have another device than its folders.
void note_devices(const std::string& folder, std::set<dev_t>& devices) {
  const std::string path = folder + "/.synchrodb-probe";
  const Fd probe(::open(path.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600));
  if (!probe) return;
  devices.insert(probe.status().st_dev);
  ::unlink(path.c_str());
}

}  // namespace

Sandbox enter_sandbox(const SandboxOptions& options) {
  const std::map<std::string, Fd> shared = detach_shared_mounts(options);
  enter_namespaces();
  skip_process_ids(options.life);
  set_up_interfaces(sim::kMachineNetwork + options.number);
  ::umask(022);
  must(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), "mount /");
  mount_empty("/tmp", "size=1m,mode=755");
  fs::create_directory("/tmp" + kOldRoot);
  must(::syscall(SYS_pivot_root, "/tmp", ("/tmp" + kOldRoot).c_str()), "pivot_root");
  must(::chdir("/"), "chdir");

  const std::string disk(sim::kDiskPath);
  mount_installed_files();
  mount_devices();
  mount_empty("/run", "size=256m,mode=755");
  mount_empty(disk, "size=2g,mode=755");
  write_sys_files(options.cores);
  fs::create_directory("/proc");
  must(::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, "subset=pid"),
       "mount /proc");
  const std::vector<std::string> overlays = mount_writable_folders(options.directory, shared);
  if (!options.data_folder.empty()) fs::create_directories(options.data_folder);
  write_etc(options);
  must(::umount2(kOldRoot.c_str(), MNT_DETACH), "umount");
  fs::remove(kOldRoot);
  set_attributes("/", kReadOnly, 0);

  Sandbox sandbox;
  sandbox.disk = Fd(::open(disk.c_str(), O_PATH | O_CLOEXEC)).status().st_dev;
  sandbox.writable.insert(sandbox.disk);
  for (const char* folder : {"/dev", "/run", "/tmp"}) note_devices(folder, sandbox.writable);
  for (const std::string& folder : overlays) note_devices(folder, sandbox.writable);
  for (const std::string& folder : options.shared) note_devices(folder, sandbox.writable);
  if (options.directory != disk) note_devices(options.directory, sandbox.writable);
  return sandbox;
}

void mount_data_folder(const SandboxOptions& options) {
  if (options.data_folder.empty()) return;
  const std::string source(sim::kDataFolder);
  must(::mount(source.c_str(), options.data_folder.c_str(), nullptr, MS_BIND, nullptr),
       "mount " + options.data_folder);
}

}  // namespace synchrodb::supervisor
