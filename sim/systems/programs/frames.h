// What the simulator and a machine's supervisor (sim/systems/programs/supervisor/) say to each
// other.
//
// They take turns, and each turn is a list of frames. The simulator's first turn describes the
// machine. Each of its turns ends with kRun, kReportFiles or kKill, and each of the supervisor's
// with kIdle. Both come from one build, so numbers travel as they are in memory.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace synchrodb::sim {

struct Frame {
  // The comments say what the fields hold.
  enum class Kind : std::uint8_t {
    // ---- The machine, in the first turn.
    kMachine,       // id: seed; number: its number, which gives its address; token: its life
    kBoot,          // id: the same in each life until the machine loses its power
    kCpuLimit,      // number: nanoseconds that a thread may compute without a system call
    kDisk,          // id: the first unused file id. Without this frame the disk is not simulated.
    kHost,          // data: a line of /etc/hosts
    kNameserver,    // data: the address at which programs ask for other names
    kEnvironment,   // data: NAME=value
    kDirectory,     // data: the working directory
    kShared,        // data: a mount point in the namespaces of the process `number`
    kCommand,       // data: words, each ended by a zero byte
    kDataFolder,    // data: the path at which kDataFolder is mounted too
    kOpenLoopback,  // other machines reach what listens only at 127.0.0.1
    // The log of system calls. id: an inherited descriptor; number: its limit in bytes.
    kOutline,  //
    kTrace,    // token: the run's time at which it begins
    // A port in TIME_WAIT, which is also an answer to kKill.
    kClosedPort,  // id: the port; number: until when; length: the address; token: how it is shared

    // ---- Turns.
    kRun,          // number: the monotonic clock; id: the wall clock; token: the run's time
    kReportFiles,  // asks for the changes of files that are not reported at once
    kKill,         // asks what a kill does to the connections; number: the monotonic clock
    kIdle,         // number: the monotonic clock; id: when to run again; token: the digest so far

    // ---- Processes.
    kInput,        // data: for standard input
    kSignal,       // number: for each command
    kOutput,       // number: 1 or 2; data: of standard output or error
    kExited,       // id: the command's index; number: its exit code, or minus its signal
    kRefusedCall,  // data: a kind, an errno and what was asked for in vain, with spaces between
    kGaveUp,       // data: why the machine cannot go on
    kInstalled,    // data: a path that a program has opened; id: its size; number: its time
    // Answers kReportFiles, for each file of a disk that is not simulated.
    kFile,  // number: the mode; data: the path within the disk, a zero byte, the contents

    // ---- TCP. `id` is the connection: odd if the supervisor made it, even if the simulator did.
    kListen,     // number: the port; id: how many connections may wait for kAccepted
    kUnlisten,   // number: the port
    kDial,       // number: the port; data: the address; length: the own port
    kIncoming,   // number: the port; data: the peer's address; length: its port, or 0
    kAccepted,   // number: the port
    kConnected,  //
    kRefused,    //
    kTimedOut,   //
    kData,       // data: bytes
    kEnd,        // the sender sends nothing more
    kClose,      // and it receives nothing more
    kReset,      //
    kFull,       // the sender wants no more kData ...
    kDrained,    // ... until this
    kFlush,      // asks for kDrained once all has arrived
    // data: numbers with spaces between. They are the idle seconds of keepalive or 0, its interval,
    // its probes, TCP_USER_TIMEOUT, TCP_SYNCNT and the bytes of the send buffer.
    kLimits,

    // ---- UDP. id: the machine's own port; number: the peer's address and port, as pack_peer().
    kUdpPort,      // it is bound
    kDatagram,     // data: bytes
    kUnreachable,  // nothing is bound to a datagram's port; data: its name, if the test lacks it

    // ---- The disk. `id` is the file. An entry is a folder's id, a slash, and a name.
    // These report what has happened, and restore the disk in the first turn.
    kCreate,     // number: the mode; data: the entry, a zero byte, a symbolic link's target
    kRename,     // data: an entry, a zero byte, its new one
    kExchange,   // data: two entries, with a zero byte between
    kRemove,     // data: an entry
    kMode,       // number: the mode
    kAttribute,  // data: the name of an extended one; unless it is removed, a zero byte, its value
    kChangedAt,  // number: the time of day
    kPreloaded,  // data: what a file had synced before it got its first name
    kStored,     // number: the offset; data: bytes
    kTruncated,  // number: the size
    // These wait for kDiskDone with the same token.
    kWrite,            // number: the offset; data: bytes
    kDataSyncedWrite,  // the same with O_DSYNC
    kSyncedWrite,      // the same with O_SYNC
    kResize,           // number: the size
    kZero,             // number: the offset; length: bytes
    kSync,             // id 0: all files
    kDataSync,         // number: the offset; length: bytes, or 0 for all
    kSpace,            //
    kDiskDone,         // number: the bytes written or free, or minus an errno; length: the capacity

    // ---- Threads. A digest covers the numbers of kinds, so new ones come last.
    kDebug,  // in the first turn. id, number: the descriptors of the session and of gdb
    kCores,  // in the first turn. number: how many the programs see
    // `id` is the fault. A site is a file's name or path, "+0x" and an address in it.
    kHoldAt,        // number: for how long; data: the site
    kHoldAtRandom,  // number: for how long; data: about how many a second, as text
    kEndHolds,      //
    kHeld,          // data: the site
  };

  bool is_of_network() const { return kind >= Kind::kListen && kind < Kind::kCreate; }
  bool reports_disk_change() const { return kind >= Kind::kCreate && kind < Kind::kWrite; }
  bool changes_name() const { return kind >= Kind::kCreate && kind <= Kind::kRemove; }
  bool is_of_holds() const { return kind >= Kind::kHoldAt && kind <= Kind::kHeld; }
  bool asks_disk() const { return kind >= Kind::kWrite && kind < Kind::kDiskDone; }

  Kind kind{};
  std::uint64_t id = 0;
  std::int64_t number = 0;
  std::string data = {};
  std::uint64_t token = 0;
  std::int64_t length = 0;
};
using Frames = std::vector<Frame>;

// The deadline of a machine that waits only for input.
inline constexpr std::int64_t kNoDeadline = std::numeric_limits<std::int64_t>::max();
// Where programs find the simulated disk, and the file id of that folder.
inline constexpr std::string_view kDiskPath = "/simulated";
inline constexpr std::uint64_t kRootFolder = 1;
inline constexpr std::string_view kDataFolder = "/simulated/data";
// The supervisor's descriptor for its end of the channel.
inline constexpr int kChannelDescriptor = 3;

// Machine N has the address 127.1.0.0 + N, so that a call that slipped through would reach no
// other computer.
inline constexpr std::uint32_t kMachineNetwork = 0x7f01'0000;
constexpr std::int64_t pack_peer(std::uint32_t address, std::uint16_t port) {
  return std::int64_t{address} << 16 | port;
}
constexpr std::uint32_t address_of_peer(std::int64_t peer) {
  return static_cast<std::uint32_t>(peer >> 16);
}
std::string format_address(std::uint32_t address);
// 0: the text is no IPv4 address.
std::uint32_t parse_address(const std::string& text);

// These block. False or nothing: the other end is gone, or has sent a malformed turn.
bool send_turn(int channel, const Frames& frames);
std::optional<Frames> receive_turn(int channel);

}  // namespace synchrodb::sim
