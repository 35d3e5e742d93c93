// Descriptors, errors and times, as the whole supervisor uses them.
#pragma once

#include <sys/stat.h>
#include <sys/time.h>

#include <cerrno>
#include <cstdint>
#include <ctime>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "sim/systems/programs/frames.h"

namespace synchrodb::supervisor {

using sim::Frame;
using sim::Frames;

using Nanoseconds = std::int64_t;
inline constexpr Nanoseconds kMicrosecond = 1'000;
inline constexpr Nanoseconds kMillisecond = 1'000 * kMicrosecond;
inline constexpr Nanoseconds kSecond = 1'000 * kMillisecond;
inline constexpr Nanoseconds kNever = sim::kNoDeadline;

inline constexpr off_t kPageBytes = 4'096;

inline timespec to_timespec(Nanoseconds time) {
  const Nanoseconds fraction = (time % kSecond + kSecond) % kSecond;
  return {(time - fraction) / kSecond, fraction};
}

inline timeval to_timeval(Nanoseconds time) {
  return {time / kSecond, time % kSecond / kMicrosecond};
}

// The machine cannot go on. The text continues "a program …", and is never a verdict.
struct GaveUp : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Thrown while a system call is handled, it becomes the call's result.
struct CallError {
  int error;
};

// Throws std::system_error for a negative result.
template <class Result>
Result must(Result result, std::string_view what) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), std::string(what));
  return result;
}

// The same for the result of a program's call, with CallError.
inline long or_throw(long result) {
  if (result < 0) throw CallError{static_cast<int>(-result)};
  return result;
}

// A result of the C library as that of a system call.
inline long result_or_errno(long result) {
  return result < 0 ? -errno : result;
}

template <class Value>
std::string bytes_of(const Value& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// Owns a descriptor.
class Fd {
 public:
  Fd() = default;
  explicit Fd(long descriptor) : descriptor_(static_cast<int>(descriptor)) {}
  Fd(Fd&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  Fd& operator=(Fd other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~Fd();

  explicit operator bool() const { return descriptor_ >= 0; }
  int get() const { return descriptor_; }
  struct stat status() const;
  // The same file, with a position, flags and locks of its own. It may be empty.
  Fd reopen(int flags) const;
  // Those of F_GETFL.
  int flags() const;
  bool blocking() const;
  // What poll() reports at once.
  short ready(short events) const;
  // Writes what fits, even if the file is a blocking one. Returns the count, or minus an errno.
  long write_without_waiting(std::string_view bytes) const;
  long read_without_waiting(std::span<char> buffer) const;

 private:
  int descriptor_ = -1;
};

// Empty if the file cannot be read.
std::string read_file(const std::string& path);
void write_file(const std::string& path, std::string_view contents);

}  // namespace synchrodb::supervisor
