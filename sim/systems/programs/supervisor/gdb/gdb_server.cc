#include "sim/systems/programs/supervisor/gdb/gdb_server.h"

#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <format>
#include <ranges>

#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/threads/code_memory.h"
#include "sim/systems/programs/supervisor/threads/ptrace.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxPacketBytes = 0x4000;
constexpr const char* kRefusal = "E01";
constexpr char kInterrupt = '\x03';

std::string to_hex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) text += std::format("{:02x}", static_cast<std::uint8_t>(byte));
  return text;
}

// The hexadecimal number that follows the first `mark`; 0: there is none.
std::uint64_t number_after(std::string_view packet, std::string_view mark) {
  std::uint64_t number = 0;
  if (const std::size_t at = packet.find(mark); at != std::string_view::npos)
    std::from_chars(packet.begin() + at + mark.size(), packet.end(), number, 16);
  return number;
}

const Thread* thread_after(std::string_view packet, std::string_view mark,
                           const GdbServer::View& view) {
  const auto id = static_cast<pid_t>(number_after(packet, mark));
  const auto found = std::ranges::find(view.threads, id, &Thread::id);
  return found == view.threads.end() ? nullptr : *found;
}

// In the order of gdb's default description for x86-64 on Linux.
std::string registers_for_gdb(pid_t thread) {
  const auto r = ptrace_get<user_regs_struct>(PTRACE_GETREGS, thread);
  const auto f = ptrace_get<user_fpregs_struct>(PTRACE_GETFPREGS, thread);
  std::string bytes;
  const auto add = [&](std::size_t size, std::initializer_list<std::uint64_t> values) {
    for (const std::uint64_t value : values) bytes += bytes_of(value).substr(0, size);
  };
  add(8, {r.rax, r.rbx, r.rcx, r.rdx, r.rsi, r.rdi, r.rbp, r.rsp, r.r8, r.r9, r.r10, r.r11, r.r12,
          r.r13, r.r14, r.r15, r.rip});
  add(4, {r.eflags, r.cs, r.ss, r.ds, r.es, r.fs, r.gs});
  for (std::size_t i = 0; i < 8; ++i) bytes += bytes_of(f.st_space).substr(16 * i, 10);
  add(4, {f.cwd, f.swd, f.ftw, 0, f.rip, 0, f.rdp, f.fop});
  bytes += bytes_of(f.xmm_space);
  add(4, {f.mxcsr});
  add(8, {r.orig_rax, r.fs_base, r.gs_base});
  return to_hex(bytes);
}

std::string describe_thread(const Thread& thread) {
  std::string words = read_file(std::format("/proc/{}/comm", thread.id()));
  std::erase(words, '\n');
  words += std::format(", process {}", thread.process().id);
  if (!thread.wait.active) return words;
  return words + (thread.call ? ", waits in " + name_of_call(thread.number()) : ", is held");
}

// Answers qXfer:OBJECT:read::OFFSET,LENGTH.
std::string part_of_object(std::string_view object, std::string_view packet) {
  const std::string_view rest = object.substr(std::min(number_after(packet, "::"), object.size()));
  const std::size_t size = std::min(number_after(packet, ","), kMaxPacketBytes) / 2;
  std::string text = rest.size() > size ? "m" : "l";
  for (const char byte : rest.substr(0, size)) {
    const bool is_special = std::string_view("#$}*").contains(byte);
    text += is_special ? std::string{'}', static_cast<char>(byte ^ 0x20)} : std::string{byte};
  }
  return text;
}

std::string stop_reply(const GdbServer::View& view) {
  constexpr int kBusErrorInGdb = 10;
  return std::format("T{:02x}thread:{:x};{}", view.signal == SIGBUS ? kBusErrorInGdb : view.signal,
                     view.halted, view.reason);
}

// A signal in an order is left out: the program gets those of the run, and no others.
std::optional<GdbServer::Order> order_in(std::string_view packet, const GdbServer::View& view) {
  using Kind = GdbServer::Order::Kind;
  if (packet == "bc") return {{Kind::kRunBack}};
  if (packet == "bs") return {{Kind::kStepBack}};
  if (!packet.starts_with("vCont;")) return std::nullopt;
  GdbServer::Order order{.others_halt = false};
  for (const auto part : packet | std::views::split(';')) {
    const std::string_view action(part);
    order.others_halt |= action.starts_with('c') || action.starts_with('C');
    if (!action.starts_with('s') && !action.starts_with('S')) continue;
    const Thread* named = thread_after(action, ":", view);
    order.stepping = named != nullptr ? named->id() : view.halted;
  }
  return order;
}

}  // namespace

void GdbServer::send(std::string_view bytes) const {
  while (!bytes.empty()) {
    const long sent = ::send(connection_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return;
    bytes.remove_prefix(static_cast<std::size_t>(std::max(sent, 0L)));
  }
}

void GdbServer::reply(std::string_view packet) const {
  unsigned sum = 0;
  for (const char byte : packet) sum += static_cast<std::uint8_t>(byte);
  send(std::format("${}#{:02x}", packet, sum % 256));
}

// Nothing is read ahead, since the next replay's supervisor takes the connection over.
std::optional<std::string> GdbServer::receive() const {
  std::optional<std::string> packet;
  for (char byte = 0;;) {
    const long got = ::recv(connection_, &byte, 1, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0 || (packet && packet->size() > kMaxPacketBytes)) return std::nullopt;
    if (byte == '#' && packet) break;
    if (byte == '$') {
      packet.emplace();
    } else if (packet) {
      *packet += byte;
    }
  }
  send("+");
  return packet;
}

bool GdbServer::is_interrupted() const {
  for (char byte = 0; byte != kInterrupt;) {
    const long got = ::recv(connection_, &byte, 1, MSG_DONTWAIT);
    if (got <= 0) return got == 0 || (errno != EAGAIN && errno != EINTR);
  }
  return true;
}

void GdbServer::tell(std::string_view line) const {
  reply("O" + to_hex(line) + to_hex("\n"));
}

void GdbServer::report_halt(const View& view) const {
  reply(stop_reply(view));
}

void GdbServer::report_end() const {
  reply(std::format("X{:02x}", SIGKILL));
}

GdbServer::Order GdbServer::serve(const View& view) {
  selected_ = view.halted;
  while (const std::optional<std::string> packet = receive()) {
    if (const std::optional<Order> order = order_in(*packet, view)) return *order;
    if (*packet == "k") break;
    const bool leaves = packet->starts_with('D') || packet->starts_with("vKill");
    reply(leaves ? "OK" : answer(*packet, view));
    if (leaves) break;
  }
  return {Order::Kind::kLeave};
}

// An empty answer means that the packet is not supported.
std::string GdbServer::answer(std::string_view packet, const View& view) {
  if (packet == "?") return stop_reply(view);
  if (packet == "g") return registers_for_gdb(selected_);
  if (packet == "vCont?") return "vCont;c;C;s;S";
  if (packet.starts_with('q')) return answer_query(packet, view);
  if (packet.starts_with('T')) return thread_after(packet, "T", view) != nullptr ? "OK" : kRefusal;
  if (packet.starts_with('H')) {
    if (const Thread* thread = thread_after(packet, "Hg", view)) selected_ = thread->id();
    return "OK";
  }
  if (packet.starts_with('m')) {
    const std::string bytes = CodeMemory(selected_).read(
        number_after(packet, "m"), std::min(number_after(packet, ","), kMaxPacketBytes / 2));
    return bytes.empty() ? kRefusal : to_hex(bytes);
  }
  if (packet.starts_with("Z0,") || packet.starts_with("z0,")) {
    const Address address = number_after(packet, ",");
    view.breakpoints.erase(address);
    if (packet.starts_with('z')) return "OK";
    if (CodeMemory(selected_).read(address, 1).empty()) return kRefusal;
    view.breakpoints[address] = code_at(selected_, address);
    return "OK";
  }
  return packet.find_first_of("GMPX") == 0 ? kRefusal : "";
}

std::string GdbServer::answer_query(std::string_view packet, const View& view) const {
  if (packet.starts_with("qSupported")) {
    return std::format("PacketSize={:x};qXfer:auxv:read+;swbreak+;ReverseContinue+;ReverseStep+",
                       kMaxPacketBytes);
  }
  if (packet == "qAttached") return "1";
  if (packet == "qsThreadInfo") return "l";
  if (packet == "qfThreadInfo") {
    std::string ids;
    for (const Thread* thread : view.threads)
      ids += std::format("{}{:x}", ids.empty() ? 'm' : ',', thread->id());
    return ids;
  }
  if (const Thread* thread = thread_after(packet, "qThreadExtraInfo,", view))
    return to_hex(describe_thread(*thread));
  if (packet.starts_with("qXfer:auxv:read::"))
    return part_of_object(read_file(std::format("/proc/{}/auxv", selected_)), packet);
  if (!packet.starts_with("qRcmd,")) return "";
  if (packet != "qRcmd," + to_hex("time")) return to_hex("The only command is: monitor time\n");
  return to_hex(std::format("{}.{:09} s\n", view.time / kSecond, view.time % kSecond));
}

}  // namespace synchrodb::supervisor
