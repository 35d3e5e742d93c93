#include "net/log/log.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <system_error>

#include "net/log/line_writer.h"

namespace synchrodb::net {
namespace {

// Only open_log() writes `file` and `file_fd`, before other threads log.
struct Log {
  std::atomic<LogFormat> format = LogFormat::kText;
  std::atomic<LogLevel> level = LogLevel::kInfo;
  std::atomic<LineWriter*> to_stderr = nullptr;
  std::atomic<LineWriter*> to_file = nullptr;
  std::string file;
  int file_fd = -1;
};

// It is never destroyed, because threads may log while the process exits.
Log& the_log() {
  static Log& log = *new Log;
  return log;
}

std::string level_name(LogLevel level) {
  switch (level) {
    case LogLevel::kTrace:
      return "trace";
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kInfo:
      return "info";
    case LogLevel::kWarning:
      return "warning";
    case LogLevel::kError:
    case LogLevel::kOff:
      break;
  }
  return "error";
}

std::string timestamp() {
  std::timespec now{};
  std::timespec_get(&now, TIME_UTC);
  std::tm parts{};
  ::gmtime_r(&now.tv_sec, &parts);
  char seconds_text[32];
  std::strftime(seconds_text, sizeof seconds_text, "%Y-%m-%dT%H:%M:%S", &parts);
  char text[64];
  std::snprintf(text, sizeof text, "%s.%06ldZ", seconds_text, now.tv_nsec / 1000);
  return text;
}

std::string json_string(std::string_view text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

bool needs_quotes(std::string_view value) {
  return value.empty() || value.find_first_of(" =\"\n\t\\") != std::string_view::npos;
}

std::string text_line(std::string_view topic, std::string_view event,
                      std::initializer_list<LogField> fields) {
  std::string line(topic);
  line += ": ";
  line += event;
  for (const LogField& field : fields) {
    line += ' ';
    line += field.name;
    line += '=';
    line += needs_quotes(field.value) ? json_string(field.value) : field.value;
  }
  return line;
}

std::string json_line(std::string_view topic, std::string_view event,
                      std::initializer_list<LogField> fields) {
  std::string line = "\"topic\":" + json_string(topic) + ",\"event\":" + json_string(event);
  for (const LogField& field : fields)
    line += "," + json_string(field.name) + ":" + json_string(field.value);
  return line;
}

std::string format_line(LogLevel level, std::string_view topic, std::string_view event,
                        std::initializer_list<LogField> fields) {
  constexpr std::size_t kLevelWidth = 7;
  std::string name = level_name(level);
  if (the_log().format != LogFormat::kText) {
    return R"({"time":")" + timestamp() + R"(","level":")" + name + "\"," +
           json_line(topic, event, fields) + "}\n";
  }
  name.resize(kLevelWidth, ' ');
  return timestamp() + " " + name + " " + text_line(topic, event, fields) + "\n";
}

std::string notice_of_dropped(std::uint64_t lines) {
  return format_line(LogLevel::kWarning, "log", "lines were dropped: the output did not take them",
                     {{"lines", lines}});
}

void drain_log() {
  for (const LineWriter* writer : {the_log().to_file.load(), the_log().to_stderr.load()}) {
    if (writer != nullptr) writer->drain();
  }
}

LineWriter& stderr_writer() {
  static LineWriter& writer = []() -> LineWriter& {
    LineWriter& started = LineWriter::start(STDERR_FILENO, notice_of_dropped);
    the_log().to_stderr = &started;
    std::atexit(drain_log);
    return started;
  }();
  return writer;
}

// Failed assertions, the C++ runtime and libraries print to `stderr`. If that blocked, a process
// that is about to end would hang instead, and nothing would restart it.
void queue_stderr_stream() {
  cookie_io_functions_t functions{};
  functions.write = [](void*, const char* bytes, std::size_t size) {
    stderr_writer().add(std::string(bytes, size));
    return static_cast<ssize_t>(size);
  };
  std::FILE* stream = ::fopencookie(nullptr, "w", functions);
  if (stream == nullptr) return;
  std::setvbuf(stream, nullptr, _IOLBF, BUFSIZ);
  stderr = stream;
}

// A handler that is there already, such as a sanitizer's, stays.
void drain_before_fatal_signals() {
  struct sigaction action {};
  action.sa_handler = [](int number) {
    drain_log();
    std::raise(number);
  };
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGILL, SIGFPE}) {
    struct sigaction before {};
    if (::sigaction(number, nullptr, &before) == 0 && before.sa_handler == SIG_DFL) {
      ::sigaction(number, &action, nullptr);
    }
  }
}

Result<int> open_log_file(const std::filesystem::path& path) {
  std::error_code ignored;
  std::filesystem::create_directories(path.parent_path(), ignored);
  // To open a named pipe only for writing would wait for a reader.
  const int access = std::filesystem::is_fifo(path, ignored) ? O_RDWR : O_WRONLY;
  const int fd = ::open(path.c_str(), access | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (fd >= 0) return fd;
  const std::string why = std::strerror(errno);
  return Error{ErrorCode::kInvalid, "logfile: cannot open " + path.string() + ": " + why};
}

void replace_log_file() {
  const Result<int> fd = open_log_file(the_log().file);
  if (!fd) {
    return log_event(LogLevel::kError, "server", "the log goes on in its old file",
                     {{"why", fd.error().message}});
  }
  ::dup3(fd.value(), the_log().file_fd, O_CLOEXEC);
  ::close(fd.value());
}

}  // namespace

Result<> open_log(const std::string& file, LogFormat format, LogLevel level) {
  Log& log = the_log();
  log.format = format;
  log.level = level;
  stderr_writer();
  queue_stderr_stream();
  drain_before_fatal_signals();
  if (file.empty()) return {};
  const Result<int> fd = open_log_file(file);
  if (!fd) return fd.error();
  log.file = file;
  log.file_fd = fd.value();
  log.to_file = &LineWriter::start(fd.value(), notice_of_dropped);
  return {};
}

void reopen_log() {
  if (LineWriter* writer = the_log().to_file) writer->run_in_thread(replace_log_file);
}

void set_log_level(LogLevel level) {
  the_log().level = level;
}

LogLevel log_level() {
  return the_log().level;
}

std::uint64_t dropped_log_lines() {
  std::uint64_t lines = 0;
  for (const LineWriter* writer : {the_log().to_file.load(), the_log().to_stderr.load()}) {
    if (writer != nullptr) lines += writer->dropped();
  }
  return lines;
}

void log_event(LogLevel level, std::string_view topic, std::string_view event,
               std::initializer_list<LogField> fields) {
  if (level < log_level() || level == LogLevel::kOff) return;
  LineWriter* to_file = the_log().to_file;
  LineWriter& writer = to_file != nullptr ? *to_file : stderr_writer();
  writer.add(format_line(level, topic, event, fields));
  if (level >= LogLevel::kInfo) writer.await_briefly();
}

void KjLog::logMessage(kj::LogSeverity severity, const char* file, int line, int,
                       kj::String&& text) {
  log_event(
      severity >= kj::LogSeverity::ERROR ? LogLevel::kError : LogLevel::kWarning, "kj",
      "a library reports",
      {{"at", std::string(file) + ":" + std::to_string(line)}, {"text", std::string(text.cStr())}});
}

}  // namespace synchrodb::net
