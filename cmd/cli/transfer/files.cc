#include "cmd/cli/transfer/files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "cmd/cli/transfer/failure.h"

namespace synchrodb::cli::transfer {
namespace {

void check_errno(int number, const std::string& what) {
  if (number != 0) throw Failure(net::system_error(what, number).message);
}

// /tmp is often in memory.
std::string temporary_folder() {
  const char* chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
}

void check_temporary(int number) {
  if (number == 0) return;
  check_errno(number, "a temporary file in " + temporary_folder() + " (TMPDIR names the folder)");
}

Failure file_exists(const std::string& path) {
  return Failure(path + " exists; --replace overwrites it", kExitUsage);
}

void on_lost_page(int) {
  constexpr std::string_view kMessage =
      "\nsynchrodb-cli: the file shrank, or its disk failed, while it was being read\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kMessage.data(), kMessage.size());
  ::_exit(kExitFailed);
}

}  // namespace

MappedFile::MappedFile(int fd) {
  const std::int64_t size = net::file_size(fd);
  if (size < 0) check_errno(errno, "cannot read the file");
  if (size == 0) return;
  std::signal(SIGBUS, on_lost_page);
  size_ = static_cast<std::size_t>(size);
  data_ = ::mmap(nullptr, size_, PROT_READ, MAP_PRIVATE, fd, 0);
  if (data_ == MAP_FAILED) check_errno(errno, "cannot map the file");
}

MappedFile::~MappedFile() {
  if (size_ > 0) ::munmap(data_, size_);
}

void MappedFile::release() const {
  if (size_ > 0) ::madvise(data_, size_, MADV_DONTNEED);
}

TemporaryFile::TemporaryFile() {
  std::string path = temporary_folder() + "/synchrodb-cli.XXXXXX";
  file_ = net::Descriptor(::mkostemp(path.data(), O_CLOEXEC));
  if (!file_) check_temporary(errno);
  ::unlink(path.c_str());
}

void TemporaryFile::append(std::string_view bytes) {
  check_temporary(net::write_fully(fd(), size_, bytes));
  size_ += bytes.size();
}

std::string TemporaryFile::read(std::uint64_t offset, std::size_t length) const {
  std::string bytes;
  check_temporary(net::read_fully(fd(), offset, length, bytes));
  return bytes;
}

void TemporaryFile::truncate(std::uint64_t size) {
  if (::ftruncate(fd(), static_cast<off_t>(size)) != 0) check_temporary(errno);
  size_ = size;
}

OutputFile::OutputFile(std::string path, bool replace)
    : path_(std::move(path)), partial_(path_ + ".partial.XXXXXX"), replace_(replace) {
  if (struct stat status{}; ::lstat(path_.c_str(), &status) == 0) {
    if (!S_ISREG(status.st_mode)) throw Failure(path_ + " is not a regular file", kExitUsage);
    if (!replace_) throw file_exists(path_);
  }
  file_ = net::Descriptor(::mkostemp(partial_.data(), O_CLOEXEC));
  if (!file_) throw Failure(net::system_error("cannot create " + path_, errno).message, kExitUsage);
}

OutputFile::~OutputFile() {
  ::unlink(partial_.c_str());
}

void OutputFile::append(std::string_view bytes) {
  check_errno(net::write_fully(file_.get(), size_, bytes), "cannot write " + path_);
  size_ += bytes.size();
}

void OutputFile::commit() {
  const std::string what = "cannot write " + path_;
  check_errno(net::synchronise(file_.get()), what);
  // Unlike a rename, a link never replaces a file.
  const bool linked = !replace_ && ::link(partial_.c_str(), path_.c_str()) == 0;
  if (!replace_ && !linked && errno == EEXIST) throw file_exists(path_);
  if (!linked && std::rename(partial_.c_str(), path_.c_str()) != 0) check_errno(errno, what);
  const std::filesystem::path folder = std::filesystem::path(path_).parent_path() / ".";
  const net::Descriptor directory(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  check_errno(directory ? net::synchronise_directory(directory.get()) : errno, what);
}

}  // namespace synchrodb::cli::transfer
