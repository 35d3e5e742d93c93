#include "sim/systems/programs/frames.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace synchrodb::sim {
namespace {

// A turn is its size, then a header and the data of each frame.
struct FrameHeader {
  std::uint64_t kind;
  std::uint64_t id;
  std::int64_t number;
  std::uint64_t token;
  std::int64_t length;
  std::uint64_t size;
};

constexpr std::uint64_t kMaxTurnBytes = std::uint64_t{4} << 30;

// Appends to `bytes` until it has `size` of them, and takes what else has arrived.
bool receive_until(int channel, std::string& bytes, std::size_t size) {
  static thread_local std::array<char, 65'536> chunk;
  while (bytes.size() < size) {
    const ssize_t got = ::recv(channel, chunk.data(), chunk.size(), 0);
    if (got == 0 || (got < 0 && errno != EINTR)) return false;
    if (got > 0) bytes.append(chunk.data(), static_cast<std::size_t>(got));
  }
  return true;
}

std::optional<Frames> parse_frames(std::string_view rest) {
  Frames frames;
  while (!rest.empty()) {
    FrameHeader header{};
    if (rest.size() < sizeof header) return std::nullopt;
    std::memcpy(&header, rest.data(), sizeof header);
    rest.remove_prefix(sizeof header);
    if (header.size > rest.size()) return std::nullopt;
    frames.push_back({static_cast<Frame::Kind>(header.kind), header.id, header.number,
                      std::string(rest.substr(0, header.size)), header.token, header.length});
    rest.remove_prefix(header.size);
  }
  return frames;
}

}  // namespace

std::string format_address(std::uint32_t address) {
  std::array<char, INET_ADDRSTRLEN> text{};
  const in_addr raw{htonl(address)};
  return ::inet_ntop(AF_INET, &raw, text.data(), text.size());
}

std::uint32_t parse_address(const std::string& text) {
  in_addr raw{};
  return ::inet_pton(AF_INET, text.c_str(), &raw) == 1 ? ntohl(raw.s_addr) : 0;
}

bool send_turn(int channel, const Frames& frames) {
  std::string bytes(sizeof(std::uint64_t), '\0');
  for (const Frame& frame : frames) {
    const FrameHeader header{static_cast<std::uint64_t>(frame.kind),
                             frame.id,
                             frame.number,
                             frame.token,
                             frame.length,
                             frame.data.size()};
    bytes.append(reinterpret_cast<const char*>(&header), sizeof header);
    bytes += frame.data;
  }
  const std::uint64_t size = bytes.size();
  std::memcpy(bytes.data(), &size, sizeof size);
  for (std::string_view rest = bytes; !rest.empty();) {
    const ssize_t sent = ::send(channel, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return false;
    if (sent > 0) rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

std::optional<Frames> receive_turn(int channel) {
  std::string bytes;
  std::uint64_t size = 0;
  if (!receive_until(channel, bytes, sizeof size)) return std::nullopt;
  std::memcpy(&size, bytes.data(), sizeof size);
  if (size > kMaxTurnBytes || !receive_until(channel, bytes, size) || bytes.size() != size) {
    return std::nullopt;
  }
  return parse_frames(std::string_view(bytes).substr(sizeof size));
}

}  // namespace synchrodb::sim
