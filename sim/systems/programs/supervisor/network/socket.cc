#include "sim/systems/programs/supervisor/network/socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

namespace synchrodb::supervisor {
namespace {

// Linux sizes the buffers by the traffic, unless a program sets them.
constexpr int kDefaultBufferBytes = 256 << 10;
constexpr short kInput = POLLIN | POLLRDNORM;
constexpr short kOutput = POLLOUT | POLLWRNORM;

}  // namespace

void ByteQueue::take(std::size_t count) {
  taken_ += count;
  if (taken_ >= size()) bytes_.erase(0, std::exchange(taken_, 0));
}

Socket::Socket(int its_family, int type)
    : family(its_family),
      is_udp(type == SOCK_DGRAM),
      options(its_family, type),
      local{.is_v6 = its_family == AF_INET6} {}

short Socket::events() const {
  int ready = error != 0 ? POLLERR : 0;
  if (input_has_ended) ready |= kInput | POLLRDHUP;
  if (input_has_ended && output_has_ended) ready |= POLLHUP;
  if (is_udp) return static_cast<short>(ready | kOutput | (datagrams.empty() ? 0 : kInput));
  if (state == State::kNew) return static_cast<short>(ready | kOutput | POLLHUP);
  if (state == State::kListening) return backlog.empty() ? 0 : kInput;
  if (state == State::kConnecting) return 0;
  const auto wanted = static_cast<std::size_t>(options.value(SOL_SOCKET, SO_RCVLOWAT, 1));
  if (inbox.size() >= std::min(wanted, receive_buffer())) ready |= kInput;
  if (is_writable || output_has_ended) ready |= kOutput;
  if (urgent_byte) ready |= POLLPRI;
  return static_cast<short>(ready);
}

std::uint8_t Socket::kernel_state() const {
  if (state == State::kListening) return TCP_LISTEN;
  if (state == State::kConnecting) return TCP_SYN_SENT;
  if (state != State::kOpen) return TCP_CLOSE;
  if (is_udp) return TCP_ESTABLISHED;
  return received_fin ? TCP_CLOSE_WAIT : output_has_ended ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
}

void Socket::show(bool has_news) {
  if (state == State::kClosed) return stand_in.hang_up(error != 0);
  const short ready = events();
  if ((ready & POLLOUT) != 0) stand_in.make_writable();
  if (input_has_ended) return stand_in.end_input();
  if ((ready & (POLLIN | POLLERR)) != 0 && (has_news || !stand_in.is_readable()))
    stand_in.announce();
}

void Socket::settle(const Fd& near) {
  const short ready = events();
  stand_in.take_tokens(near, (ready & (POLLIN | POLLERR)) != 0);
  if ((ready & POLLOUT) == 0) stand_in.make_unwritable(near);
  show();
  if (error == 0) stand_in.clear_error(near);
}

bool Socket::takes(Endpoint target) const {
  if (local.port != target.port) return false;
  if (local.is_v6 == target.is_v6) return local.address == 0 || local.address == target.address;
  return local.is_v6 && local.address == 0 && !options.is_on(IPPROTO_IPV6, IPV6_V6ONLY);
}

std::size_t Socket::send_buffer() const {
  return static_cast<std::size_t>(options.value(SOL_SOCKET, SO_SNDBUF, kDefaultBufferBytes));
}

std::size_t Socket::receive_buffer() const {
  return static_cast<std::size_t>(options.value(SOL_SOCKET, SO_RCVBUF, kDefaultBufferBytes));
}

std::optional<Nanoseconds> Socket::linger_time() const {
  const auto setting = options.value<linger>(SOL_SOCKET, SO_LINGER);
  return setting.l_onoff != 0 ? std::optional(setting.l_linger * kSecond) : std::nullopt;
}

}  // namespace synchrodb::supervisor
