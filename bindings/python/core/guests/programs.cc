// Unmodified programs: what a machine runs, and a machine that Python steps by itself.
#include "sim/systems/programs/programs.h"

#include <pybind11/stl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "bindings/python/core/bind.h"
#include "bindings/python/core/convert.h"
#include "bindings/python/core/errors.h"
#include "bindings/python/core/guests/disk_loan.h"
#include "bindings/python/core/guests/python_frames.h"
#include "sim/systems/programs/launch_files.h"
#include "sim/systems/programs/program_rules.h"

namespace synchrodb::python {
namespace {

using sim::Frame;
using sim::Launch;

struct FrameName {
  Frame::Kind kind;
  const char* name;
};
constexpr std::array kFrameNames{FrameName{Frame::Kind::kData, "data"},
                                 FrameName{Frame::Kind::kInput, "input"},
                                 FrameName{Frame::Kind::kOutput, "output"},
                                 FrameName{Frame::Kind::kSignal, "signal"},
                                 FrameName{Frame::Kind::kExited, "exited"},
                                 FrameName{Frame::Kind::kRefusedCall, "refused-call"},
                                 FrameName{Frame::Kind::kGaveUp, "gave-up"},
                                 FrameName{Frame::Kind::kInstalled, "installed"},
                                 FrameName{Frame::Kind::kListen, "listen"},
                                 FrameName{Frame::Kind::kUnlisten, "unlisten"},
                                 FrameName{Frame::Kind::kDial, "dial"},
                                 FrameName{Frame::Kind::kIncoming, "incoming"},
                                 FrameName{Frame::Kind::kConnected, "connected"},
                                 FrameName{Frame::Kind::kRefused, "refused"},
                                 FrameName{Frame::Kind::kEnd, "end"},
                                 FrameName{Frame::Kind::kClose, "close"},
                                 FrameName{Frame::Kind::kReset, "reset"},
                                 FrameName{Frame::Kind::kFull, "full"},
                                 FrameName{Frame::Kind::kDrained, "drained"},
                                 FrameName{Frame::Kind::kFlush, "flush"},
                                 FrameName{Frame::Kind::kAccepted, "accepted"},
                                 FrameName{Frame::Kind::kTimedOut, "timed-out"},
                                 FrameName{Frame::Kind::kLimits, "limits"},
                                 FrameName{Frame::Kind::kUdpPort, "udp-port"},
                                 FrameName{Frame::Kind::kDatagram, "datagram"},
                                 FrameName{Frame::Kind::kUnreachable, "unreachable"},
                                 FrameName{Frame::Kind::kHoldAt, "hold-at"},
                                 FrameName{Frame::Kind::kHoldAtRandom, "hold-at-random"},
                                 FrameName{Frame::Kind::kEndHolds, "end-holds"},
                                 FrameName{Frame::Kind::kHeld, "held"}};

using PythonLog = std::pair<int, std::int64_t>;
using PythonFile =
    std::tuple<std::string, std::optional<std::string>, std::optional<std::uint32_t>>;

py::list from_frames(const sim::Frames& frames) {
  py::list outputs;
  for (const Frame& frame : frames) {
    const auto* known = std::ranges::find(kFrameNames, frame.kind, &FrameName::kind);
    if (known == kFrameNames.end()) continue;
    outputs.append(py::make_tuple(known->name, frame.id, frame.number, py::bytes(frame.data)));
  }
  return outputs;
}

Launch make_launch(std::string supervisor, std::vector<std::vector<std::string>> commands,
                   std::vector<std::string> environment, std::string directory,
                   std::vector<std::string> hosts, std::string nameserver,
                   std::vector<std::string> shared, pid_t shared_by, std::vector<PythonFile> files,
                   const py::object& cpu_limit, PythonLog outline, PythonLog trace,
                   std::int64_t trace_since, std::string data_folder, bool opens_loopback,
                   std::int64_t cores, std::optional<std::pair<int, int>> debugging) {
  if (commands.empty() || std::ranges::any_of(commands, &std::vector<std::string>::empty)) {
    refuse_value("commands", "a machine needs a command, and a command needs a word");
  }
  Launch launch{std::move(supervisor),
                std::move(commands),
                std::move(environment),
                std::move(directory),
                std::move(hosts),
                std::move(nameserver),
                std::move(shared),
                shared_by,
                {},
                to_duration(cpu_limit, "cpu_limit"),
                {outline.first, outline.second},
                {trace.first, trace.second},
                Duration{trace_since},
                std::move(data_folder),
                opens_loopback,
                cores,
                debugging};
  for (auto& [path, contents, mode] : files)
    launch.files.push_back({std::move(path), std::move(contents), mode.value_or(0), !mode});
  return launch;
}

class SteppedMachine {
 public:
  SteppedMachine(const Launch& launch, std::uint64_t seed, std::uint16_t number,
                 const std::optional<DiskLoan>& loan, std::shared_ptr<sim::Boot> boot)
      : boot_(boot != nullptr ? std::move(boot) : std::make_shared<sim::Boot>()),
        disk_(loan.value_or(DiskLoan{}).disk) {
    const auto disk = disk_.lock();
    supervisor_.emplace(launch, seed, number, seed,
                        disk ? disk->boot(launch.files) : sim::frames_of_files(launch.files),
                        *boot_);
  }

  py::tuple run(std::int64_t now, std::int64_t wall, const std::vector<PythonFrame>& inputs) {
    if (!supervisor_) refuse_value("machine", "it is closed");
    sim::Frames frames = to_frames(inputs);
    sim::SupervisorProcess::Turn turn;
    {
      const py::gil_scoped_release released;
      const auto disk = disk_.lock();
      turn = disk
                 ? disk->run(*supervisor_, Instant{now}, WallTime{wall}, std::move(frames))
                 : supervisor_->run(Instant{now}, WallTime{wall}, Duration{now}, std::move(frames));
    }
    digest_ = turn.digest;
    return py::make_tuple(from_frames(turn.frames), turn.now.ns,
                          turn.deadline == kNever ? std::nullopt : std::optional(turn.deadline.ns));
  }
  py::dict files() {
    if (!supervisor_) refuse_value("machine", "it is closed");
    py::dict files;
    const py::object decode = py::module_::import("os").attr("fsdecode");
    for (const Frame& frame : supervisor_->report_files()) {
      if (frame.kind == Frame::Kind::kGaveUp)
        throw Failure(Error{ErrorCode::kUnsupported, frame.data});
      const std::size_t end = frame.data.find('\0');
      const py::object contents =
          S_ISDIR(frame.number) ? py::object(py::none()) : py::bytes(frame.data.substr(end + 1));
      files[decode(py::bytes(frame.data.substr(0, end)))] =
          py::make_tuple(contents, S_ISLNK(frame.number) ? frame.number : frame.number & ALLPERMS);
    }
    return files;
  }
  bool has_input() const {
    const auto disk = disk_.lock();
    return disk && disk->has_answers();
  }
  void write_back() {
    if (const auto disk = disk_.lock(); disk && supervisor_) disk->write_back(*supervisor_);
  }
  py::list close_sockets(std::int64_t now) {
    return from_frames(supervisor_ ? supervisor_->close_sockets(Instant{now}) : sim::Frames{});
  }
  py::bytes close(bool loses_power) {
    const auto disk = disk_.lock();
    const std::string losses = disk && supervisor_ ? disk->stop(*supervisor_, loses_power) : "";
    supervisor_.reset();
    if (loses_power) boot_->lose_power();
    return losses;
  }
  std::uint64_t digest() const { return digest_; }

 private:
  std::shared_ptr<sim::Boot> boot_;
  std::optional<sim::SupervisorProcess> supervisor_;
  std::weak_ptr<sim::GuestDisk> disk_;
  std::uint64_t digest_ = 0;
};

}  // namespace

sim::Frames to_frames(const std::vector<PythonFrame>& given) {
  sim::Frames frames;
  for (const auto& [name, id, number, data] : given) {
    const auto* known = std::ranges::find(kFrameNames, name, &FrameName::name);
    if (known == kFrameNames.end()) refuse_value("inputs", name + " is no kind of input");
    frames.push_back({known->kind, id, number, data});
  }
  return frames;
}

void bind_programs(py::module_& module) {
  py::class_<Launch>(module, "Launch", "What a machine runs; see synchrodb.guests.traced.launch.")
      .def(py::init(&make_launch), py::arg("supervisor"), py::arg("commands"),
           py::arg("environment"), py::arg("directory"), py::arg("hosts"), py::arg("nameserver"),
           py::arg("shared"), py::arg("shared_by"), py::arg("files"), py::arg("cpu_limit"),
           py::arg("outline") = PythonLog(), py::arg("trace") = PythonLog(),
           py::arg("trace_since") = 0, py::arg("data_folder") = "",
           py::arg("opens_loopback") = false, py::arg("cores") = 1,
           py::arg("debugging") = py::none());
  const py::class_<DiskLoan> disk(module, "Disk", "A simulated disk, for the lives of a Machine.");
  py::class_<sim::Boot, std::shared_ptr<sim::Boot>>(
      module, "Boot", "What a kernel keeps between the lives of a Machine, until it loses power.")
      .def(py::init());
  module.attr("BEYOND_EXT4") = sim::kBeyondExt4;
  py::class_<SteppedMachine>(module, "Machine",
                             "Programs in virtual time, which the caller steps. Without a `disk` "
                             "of a run, its files end with it.")
      .def(py::init<const Launch&, std::uint64_t, std::uint16_t, const std::optional<DiskLoan>&,
                    std::shared_ptr<sim::Boot>>(),
           py::arg("launch"), py::arg("seed"), py::arg("number"), py::arg("disk") = py::none(),
           py::arg("boot") = py::none())
      .def("run", &SteppedMachine::run, py::arg("now"), py::arg("wall"), py::arg("inputs"),
           "Runs until all threads wait, or for a short slice. Gives (outputs, now, deadline). "
           "Inputs and outputs are (kind, id, number, data), as in sim/systems/programs/frames.h.")
      .def_property_readonly("digest", &SteppedMachine::digest,
                             "Covers which thread has made which system call, and when.")
      .def("files", &SteppedMachine::files, "What is on its disk, as a Launch takes it.")
      .def("has_input", &SteppedMachine::has_input, "Whether its disk has answered a request.")
      .def("write_back", &SteppedMachine::write_back, "Makes all that is on its disk durable.")
      .def("close_sockets", &SteppedMachine::close_sockets, py::arg("now"),
           "Before a kill without a loss of power. Gives the resets that this sends, as outputs.")
      .def("close", &SteppedMachine::close, py::arg("loses_power") = false,
           "Kills the programs. Returns what a loss of power has taken from its disk, in words.");
  module.def("suits_programs", &sim::suits_programs, py::arg("action"),
             "Whether a fault can strike unmodified programs.");
}

}  // namespace synchrodb::python
