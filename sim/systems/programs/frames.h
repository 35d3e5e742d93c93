// What the simulator and a machine's supervisor (sim/systems/programs/supervisor/) say to each
// other.
//
// They take turns, and each turn is a list of frames. The simulator's first turn describes the
// machine. Each of its turns ends with kRun or kReportFiles, and each of the supervisor's with
// kIdle. Both come from one build, so numbers travel as they are in memory.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace synchrodb::sim {

struct Frame {
  // The comments say what `id`, `number` and `data` hold.
  enum class Kind : std::uint8_t {
    // ---- The machine, in the first turn.
    kMachine,      // id: seed; number: its number, which gives its address; token: its life
    kCpuLimit,     // number: nanoseconds that a thread may compute without a system call
    kDisk,         // id: the first unused file id. Without this frame the disk is not simulated.
    kHost,         // data: a line of /etc/hosts
    kNameserver,   // data: the address at which programs ask for other names, by TCP
    kEnvironment,  // data: NAME=value
    kDirectory,    // data: the working directory
    kShared,       // data: a mount point in the namespaces of the process `number`
    kCommand,      // data: words, each ended by a zero byte

    // ---- Turns.
    kRun,          // number: the monotonic clock; id: the wall clock; token: the run's time
    kReportFiles,  // asks for the changes of files that are not reported at once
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
    kListen,     // number: the port
    kUnlisten,   // number: the port
    kDial,       // number: the port; data: the address
    kIncoming,   // number: the port; data: the peer's address
    kConnected,  //
    kRefused,    //
    kData,       // data: bytes
    kEnd,        // the sender sends nothing more
    kClose,      // and it receives nothing more
    kReset,      //
    kFull,       // the sender wants no more kData ...
    kDrained,    // ... until this
    kKeepalive,  // number: the idle time in seconds before a probe; 0: no probes

    // ---- The disk. `id` is the file. An entry is a folder's id, a slash, and a name.
    // These report what has happened, and restore the disk in the first turn.
    kCreate,     // number: the mode; data: the entry, a zero byte, a symbolic link's target
    kRename,     // data: an entry, a zero byte, its new one
    kRemove,     // data: an entry
    kMode,       // number: the mode
    kChangedAt,  // number: the time of day
    kStored,     // number: the offset; data: bytes
    kTruncated,  // number: the size
    // These wait for kDiskDone with the same token.
    kWrite,        // number: the offset; data: bytes
    kSyncedWrite,  // the same, followed by a sync
    kResize,       // number: the size
    kSync,         // id 0: all files
    kDiskDone,     // number: 0 or an errno

    // ---- The log of system calls, in the first turn. id: an inherited descriptor; number: its
    // limit in bytes.
    kOutline,  //
    kTrace,    // token: the run's time at which it begins

    // ---- More of the machine, in the first turn.
    kDataFolder,    // data: the path at which kDataFolder is mounted too
    kOpenLoopback,  // other machines reach what listens only at 127.0.0.1
  };

  Kind kind{};
  std::uint64_t id = 0;
  std::int64_t number = 0;
  std::string data = {};
  std::uint64_t token = 0;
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
std::string format_address(std::uint32_t address);
// 0: the text is no IPv4 address.
std::uint32_t parse_address(const std::string& text);

// These block. False or nothing: the other end is gone, or has sent a malformed turn.
bool send_turn(int channel, const Frames& frames);
std::optional<Frames> receive_turn(int channel);

}  // namespace synchrodb::sim
