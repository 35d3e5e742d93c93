// The connections, disks and faults of the machines that synchrodb.machines hosts.
#include <pybind11/stl.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "bindings/python/core/bind.h"
#include "bindings/python/core/convert.h"
#include "bindings/python/core/errors.h"
#include "bindings/python/core/guests/disk_loan.h"
#include "bindings/python/core/guests/python_frames.h"
#include "bindings/python/core/recording.h"
#include "sim/run/application_host.h"
#include "sim/run/run.h"
#include "sim/systems/programs/program_disk.h"
#include "sim/systems/programs/program_sockets.h"
#include "sim/systems/programs/program_system.h"

namespace synchrodb::python {
namespace {

using sim::ApplicationHost;

// The host ends with its run; Python may keep the object for longer.
struct HostLoan {
  ApplicationHost* host = nullptr;
  std::optional<sim::Stream> random;
  sim::Programs* programs = nullptr;
  py::object holds_watcher = {};  // the host ends without the GIL, so it cannot own this

  ApplicationHost& get() const {
    if (host == nullptr) refuse_value("host", "it lasts as long as its run");
    return *host;
  }
};

// `step(host, now)` returns when it is to be called again at the latest; None: the run is over.
class PythonApplication final : public sim::Script {
 public:
  PythonApplication(py::function step, sim::Programs& programs) : step_(std::move(step)) {
    loan_->programs = &programs;
  }
  ~PythonApplication() override { *loan_ = {}; }
  PythonApplication(const PythonApplication&) = delete;
  PythonApplication& operator=(const PythonApplication&) = delete;

  bool is_application() const override { return true; }
  void attach(ApplicationHost& host) override { loan_->host = &host; }
  void start(std::uint32_t /*clients*/, sim::Stream random) override {
    loan_->random.emplace(std::move(random));
  }

  sim::ScriptStep next(sim::TrueTime now) override {
    const py::gil_scoped_acquire held;
    const py::object said = step_(loan_, now.ns);
    sim::ScriptStep step;
    if (said.is_none()) return step;
    step.kind = sim::ScriptStep::Kind::kSleep;
    step.until = sim::TrueTime{to_integer(said, "the time to ask again at", 0)};
    return step;
  }

  std::optional<sim::ScriptCall> completed(std::uint32_t /*client*/,
                                           const sim::ScriptOutcome& /*outcome*/,
                                           sim::TrueTime /*now*/) override {
    return std::nullopt;
  }
  void final_phase(sim::TrueTime /*now*/) override {}
  std::vector<sim::Violation> judge() override { return {}; }

 private:
  py::function step_;
  std::shared_ptr<HostLoan> loan_ = std::make_shared<HostLoan>();
};

Recording run_application(const sim::Plan& plan, const py::function& step, const py::object& launch,
                          std::uint32_t spares, const py::object& stop_at, const py::object& trace,
                          const py::object& messages, const py::object& sample_every,
                          const py::object& log) {
  sim::Programs programs([&launch](std::uint32_t machine) {
    const py::gil_scoped_acquire held;
    return launch(machine).cast<sim::Launch>();
  });
  programs.spares = spares;
  PythonApplication application(step, programs);
  sim::RunOptions options;
  if (!launch.is_none()) options.system = sim::program_system(programs);
  Recording recording = record(to_wishes(trace, messages, sample_every, log), options);
  options.script = &application;
  if (!stop_at.is_none()) options.stop_at = sim::TrueTime{to_duration(stop_at, "stop_at").ns};
  recording.result = run_released(plan, options);
  return recording;
}

py::list socket_changes(const HostLoan& loan) {
  constexpr std::array kStates{"connecting", "open", "ended", "reset", "refused", "timed-out"};
  py::list changes;
  for (const ApplicationHost::SocketChange& change : loan.get().take_socket_changes()) {
    changes.append(py::make_tuple(change.connection,
                                  kStates.at(static_cast<std::size_t>(change.state)),
                                  py::bytes(change.bytes)));
  }
  return changes;
}

py::list fault_changes(const HostLoan& loan) {
  py::list changes;
  for (const sim::Nemesis::Change& change : loan.get().take_fault_changes()) {
    changes.append(py::make_tuple(change.serial, change.action, change.begins, change.machines));
  }
  return changes;
}

py::list accepted(const HostLoan& loan) {
  py::list all;
  for (const auto& [connection, client, port] : loan.get().take_accepted()) {
    all.append(py::make_tuple(connection, client, port));
  }
  return all;
}

DiskLoan add_disk(const HostLoan& loan, std::uint32_t client) {
  ApplicationHost& host = loan.get();
  const auto disk = std::make_shared<sim::GuestDisk>(host.context(), host.endpoint_of(client),
                                                     host.plan(), [&host] { host.wake(); });
  host.keep(disk);
  return {disk};
}

void operate(const HostLoan& loan, std::uint32_t node, const std::string& name) {
  constexpr std::array<std::string_view, 5> kNames{"kill-if-stopping", "kill", "terminate", "start",
                                                   "wipe"};
  const auto* const found = std::ranges::find(kNames, name);
  if (found == kNames.end()) refuse_value("operation", name + " is unknown");
  loan.get().operate(node, static_cast<ApplicationHost::Operation>(found - kNames.begin()));
}

void count_hit(const HostLoan& loan, const std::string& fault) {
  const std::optional<sim::FaultKind> kind = sim::find_fault(fault);
  if (!kind) refuse_value("fault", fault + " is unknown");
  loan.get().count_hit(*kind);
}

py::list ready_nodes(const HostLoan& loan) {
  py::list ids;
  for (const NodeId node : loan.get().ready_nodes()) ids.append(node.value);
  return ids;
}

sim::Programs& programs_of(const HostLoan& loan) {
  if (loan.programs == nullptr) refuse_value("host", "it lasts as long as its run");
  return *loan.programs;
}

// Programs print any bytes, and paths may hold any.
py::object lenient_text(const std::string& bytes) {
  return py::bytes(bytes).attr("decode")("utf-8", "backslashreplace");
}

py::list program_events(const HostLoan& loan) {
  py::list events;
  for (const sim::ProgramEvent& event : programs_of(loan).take_events()) {
    events.append(
        py::make_tuple(event.time.ns, event.machine, event.kind, lenient_text(event.text)));
  }
  return events;
}

py::dict installed_files(const HostLoan& loan) {
  py::dict files;
  for (const auto& [path, fingerprint] : programs_of(loan).installed_files) {
    files[lenient_text(path)] = fingerprint;
  }
  return files;
}

py::list disk_files(const HostLoan& loan, std::uint32_t machine) {
  py::list files;
  const auto found = programs_of(loan).disks.find(machine);
  if (found == programs_of(loan).disks.end()) return files;
  for (const auto& [file, size] : found->second->list()) {
    const py::object contents = file.contents ? py::bytes(*file.contents) : py::object(py::none());
    files.append(py::make_tuple(py::bytes(file.path), contents, file.mode, size));
  }
  return files;
}

std::uint64_t draw_from(HostLoan& loan) {
  if (!loan.random) refuse_value("host", "it lasts as long as its run");
  return loan.random->next();
}

using HostClass = py::class_<HostLoan, std::shared_ptr<HostLoan>>;

void bind_connections(HostClass& host) {
  using Loan = const HostLoan&;
  host.def(
          "dial_node",
          [](Loan loan, std::uint32_t client, std::uint64_t node, std::uint16_t port) {
            return loan.get().dial(client, NodeId{node}, port);
          },
          py::arg("client"), py::arg("node"), py::arg("port"),
          "Begins to connect to the node with this id; the connection's number.")
      .def(
          "dial_machine",
          [](Loan loan, std::uint32_t client, std::uint32_t server, std::uint16_t port) {
            return loan.get().dial(client, loan.get().endpoint_of(server), port);
          },
          py::arg("client"), py::arg("server"), py::arg("port"),
          "The same for another of the plan's machines.")
      .def(
          "listen",
          [](Loan loan, std::uint32_t client, std::uint16_t port, std::uint64_t backlog) {
            backlog > 0 ? loan.get().listen(client, port, backlog)
                        : loan.get().unlisten(client, port);
          },
          py::arg("client"), py::arg("port"), py::arg("backlog"),
          "Opens a port at which so many connections may wait; 0 closes it.")
      .def(
          "note_accepted",
          [](Loan loan, std::uint32_t client, std::uint16_t port) {
            loan.get().context().sockets.note_accepted(loan.get().endpoint_of(client), port);
          },
          py::arg("client"), py::arg("port"), "One connection less waits at a port.")
      .def(
          "write",
          [](Loan loan, std::uint64_t connection, const py::bytes& data) {
            loan.get().socket_of(connection).send(std::string_view(data));
          },
          py::arg("connection"), py::arg("data"), "Sends bytes.")
      .def(
          "end",
          [](Loan loan, std::uint64_t connection) { loan.get().socket_of(connection).end(); },
          py::arg("connection"), "Sends no more, and goes on receiving.")
      .def(
          "close",
          [](Loan loan, std::uint64_t connection, bool resets) {
            if (resets) loan.get().socket_of(connection).reset();
            loan.get().close(connection);
          },
          py::arg("connection"), py::arg("resets") = false, "Closes a connection.")
      .def(
          "set_limits",
          [](Loan loan, std::uint64_t connection, const std::string& limits) {
            loan.get().socket_of(connection).set_limits(sim::parse_limits(limits));
          },
          py::arg("connection"), py::arg("limits"),
          "When a connection probes and gives up, as in the frame kLimits.")
      .def(
          "last_retransmission",
          [](Loan loan) { return loan.get().context().sockets.last_retransmission().ns; },
          "When all that connections have backed off from will have been sent again.")
      .def(
          "set_power",
          [](Loan loan, std::uint32_t client, bool is_on) { loan.get().set_power(client, is_on); },
          py::arg("client"), py::arg("is_on"), "Without power, a machine's connections are silent.")
      .def("accepted", &accepted, "Since the last call: (connection, client, port).")
      .def("socket_changes", &socket_changes,
           "Since the last call: (connection, state, bytes that have arrived).");
}

void bind_datagrams(HostClass& host) {
  using Loan = const HostLoan&;
  host.def(
          "endpoint_of",
          [](Loan loan, std::uint32_t client) { return loan.get().endpoint_of(client).value; },
          py::arg("client"), "Its id on the network, where a node has its own id.")
      .def(
          "accept_datagrams",
          [](Loan loan, std::uint32_t client) { loan.get().accept_datagrams(client); },
          py::arg("client"), "Keeps what is sent to a machine, until it loses its power.")
      .def(
          "send_datagram",
          [](Loan loan, std::uint32_t client, std::uint16_t port, std::uint64_t to,
             std::uint16_t to_port, const std::optional<py::bytes>& data) {
            sim::Sockets& sockets = loan.get().context().sockets;
            if (!sockets.has_endpoint(NodeId{to})) refuse_value("to", "there is no such endpoint");
            sockets.send_datagram(NodeId{to}, {loan.get().endpoint_of(client), port, to_port,
                                               data.value_or(py::bytes()), !data});
          },
          py::arg("client"), py::arg("port"), py::arg("to"), py::arg("to_port"), py::arg("data"),
          "Sends it to an endpoint. Without data it says that nothing is bound to `port`.")
      .def(
          "datagrams",
          [](Loan loan) {
            py::list all;
            for (const auto& [client, each] : loan.get().take_datagrams()) {
              all.append(
                  py::make_tuple(client, each.to_port, each.from.value, each.from_port,
                                 each.is_refusal ? py::object(py::none()) : py::bytes(each.bytes)));
            }
            return all;
          },
          "Since the last call: (client, port, the sender's endpoint, its port, data or None).");
}

void bind_nodes(HostClass& host) {
  host.def("ready_nodes", &ready_nodes, "The ids of the nodes that run and know a leader.")
      .def("program_events", &program_events,
           "Since the last call: (nanoseconds, machine's index, kind, text).")
      .def("disk_files", &disk_files, py::arg("index"),
           "What a node's disk holds: (path, contents, mode, size). A folder's contents are None, "
           "and those of a file above 1 MiB are empty.")
      .def("installed_files", &installed_files,
           "The size and time of each installed file that a program has opened, by path.")
      .def(
          "set_leader",
          [](const HostLoan& loan, std::optional<std::uint32_t> index) {
            loan.get().set_leader(index);
          },
          py::arg("index"), "Of programs: the node that faults take for the leader.")
      .def(
          "send_holds",
          [](const HostLoan& loan, std::uint32_t index, const std::vector<PythonFrame>& inputs) {
            programs_of(loan).holds[index].append_range(to_frames(inputs));
          },
          py::arg("index"), py::arg("inputs"),
          "Adds inputs to a node's next turn, as Machine.run takes them.")
      .def("operate", &operate, py::arg("index"), py::arg("operation"),
           "Does to a node what an operator does: kill-if-stopping, kill, terminate, start, wipe.");
}

void bind_faults(HostClass& host) {
  host.def("fault_changes", &fault_changes,
           "Since the last call: (serial, action with its victims among the nodes, whether it "
           "begins, its victims among the plan's machines).")
      .def(
          "watch_holds",
          [](HostLoan& loan, const py::function& watcher) {
            loan.get().on_holds = [&loan](const sim::Nemesis::Change& change) {
              const py::gil_scoped_acquire held;
              loan.holds_watcher(change.serial, change.action, change.begins);
            };
            loan.holds_watcher = watcher;
          },
          py::arg("watcher"),
          "Faults that hold threads cause no step, but call watcher(serial, action, begins).")
      .def("count_hit", &count_hit, py::arg("fault"),
           "A fault that the caller has carried out has hit something.")
      .def(
          "strike",
          [](const HostLoan& loan, const sim::FaultAction& action) { loan.get().strike(action); },
          py::arg("action"), "Begins a fault that would be valid in the plan.")
      .def(
          "is_cut",
          [](const HostLoan& loan, std::uint64_t source, std::uint64_t target) {
            return loan.get().is_cut(NodeId{source}, NodeId{target});
          },
          py::arg("source"), py::arg("target"),
          "Whether a partition cuts the link between two ids.")
      .def(
          "begin_faults", [](const HostLoan& loan) { loan.get().begin_faults(); },
          "Once: syncs the nodes' disks, and the times of the plan's faults count from now.")
      .def(
          "end_faults", [](const HostLoan& loan) { loan.get().end_faults(); },
          "Ends every fault, and starts the nodes that are down.");
}

}  // namespace

void bind_application(py::module_& module) {
  HostClass host(module, "ApplicationHost",
                 "The side of a simulated world that hosts the plan's machines, during its run. A "
                 "`client` is a position among them.");
  bind_connections(host);
  bind_datagrams(host);
  bind_nodes(host);
  bind_faults(host);
  host.def("add_disk", &add_disk, py::arg("client"), "A disk for one of the plan's machines.")
      .def("draw", &draw_from, "64 random bits of the run's noise.");
  module.def("run_application", &run_application, py::arg("plan"), py::arg("step"), py::kw_only(),
             py::arg("programs") = py::none(), py::arg("spares") = 0,
             py::arg("stop_at") = py::none(), py::arg("trace") = false, py::arg("messages") = false,
             py::arg("sample_every") = py::none(), py::arg("log") = false,
             "Runs a plan with an application. step(host, now) is called when a connection or a "
             "fault changes, and at the time that it last returned; None ends the run. "
             "programs(index) gives the Launch of each start of a node, instead of the engine. "
             "Further nodes are `spares`, which only `operate` starts.");
}

}  // namespace synchrodb::python
