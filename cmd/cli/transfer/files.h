// The files of an import or export. All errors are thrown as Failure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "net/disk/posix_file.h"

namespace synchrodb::cli::transfer {

// A file to read in place. Pages that were read count as the process' memory until release().
class MappedFile {
 public:
  explicit MappedFile(int fd);
  ~MappedFile();
  MappedFile(const MappedFile&) = delete;
  MappedFile& operator=(const MappedFile&) = delete;

  std::string_view bytes() const { return {static_cast<const char*>(data_), size_}; }
  // Views stay valid.
  void release() const;

 private:
  void* data_ = nullptr;
  std::size_t size_ = 0;
};

// A file without a name in $TMPDIR or /var/tmp: it disappears with the process.
class TemporaryFile {
 public:
  TemporaryFile();

  int fd() const { return file_.get(); }
  std::uint64_t size() const { return size_; }
  void append(std::string_view bytes);
  std::string read(std::uint64_t offset, std::size_t length) const;
  void truncate(std::uint64_t size);

 private:
  net::Descriptor file_;
  std::uint64_t size_ = 0;
};

// A file that gets its name only when it is complete and durable.
class OutputFile {
 public:
  // Without `replace` it is an error if the name exists, now or at commit().
  OutputFile(std::string path, bool replace);
  ~OutputFile();
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  std::uint64_t size() const { return size_; }
  void append(std::string_view bytes);
  void commit();

 private:
  std::string path_;
  std::string partial_;
  bool replace_;
  net::Descriptor file_;
  std::uint64_t size_ = 0;
};

}  // namespace synchrodb::cli::transfer
