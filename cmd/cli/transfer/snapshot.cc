#include "cmd/cli/transfer/snapshot.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>
#include <variant>

#include "cmd/cli/common/output.h"
#include "cmd/cli/transfer/failure.h"
#include "cmd/cli/transfer/large_key.h"
#include "engine/base/numbers.h"
#include "engine/rdb_file/file_writer.h"
#include "engine/rdb_file/restore.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr std::size_t kBatchKeys = 8192;
constexpr std::uint64_t kBatchBytes = std::uint64_t{4} << 20;

Failure unreadable(const std::string& path) {
  const int number = errno;
  const bool like_address = number == ENOENT && path.find(':') != std::string::npos;
  return Failure(net::system_error("cannot read " + path, number).message +
                     (like_address ? "; a server is written as redis://HOST:PORT" : ""),
                 kExitUsage);
}

}  // namespace

Snapshot::Snapshot(Progress& progress, std::string name, std::unique_ptr<MappedFile> file)
    : progress_(progress),
      name_(std::move(name)),
      file_(std::move(file)),
      pace_(progress.pace(file_.get())) {
  check_structure();
  for_batches("checking the values", [this](const Batch& batch) {
    for (const rdb_file::Key& key : batch) {
      if (key.value.obstacle.empty()) {
        check_value(key);
        continue;
      }
      ++keys_with_obstacles_;
      progress_.say("cannot import " + rdb_file::describe_key(key.database, key.name) + ": " +
                    key.value.obstacle);
    }
  });
  for (const std::string& module : modules_) {
    progress_.say("note: what the module " + module + " keeps outside keys is not imported");
  }
}

void Snapshot::check_structure() {
  rdb_file::FileReader reader(file_->bytes(), pace_);
  while (true) {
    rdb_file::Record record = next_record(reader);
    if (std::holds_alternative<rdb_file::End>(record)) break;
    if (std::holds_alternative<rdb_file::Key>(record)) {
      if (keys_++ % kBatchKeys == 0) show("reading the snapshot", keys_, reader.position());
    } else if (auto* library = std::get_if<rdb_file::Library>(&record)) {
      libraries_.push_back(std::move(library->code));
    } else if (auto* data = std::get_if<rdb_file::ModuleData>(&record)) {
      modules_.push_back(std::move(data->module));
    } else if (const auto& [name, value] = std::get<rdb_file::Property>(record);
               name == "repl-stream-db") {
      stream_database_ = static_cast<std::uint64_t>(parse_integer(value).value_or(0));
    }
  }
  progress_.show("checking the checksum");
  if (const Result<> sound = reader.check_checksum(); !sound) refuse(sound.error().message);
}

// A collection that goes in one RESTORE is checked by the code that the server will run.
void Snapshot::check_value(const rdb_file::Key& key) const {
  bool sound = false;
  if (key.value.type == Type::kString || is_large(key)) {
    rdb_file::ValueVisitor ignored;
    sound = rdb_file::decode(key.value, ignored, pace_);
  } else {
    sound = rdb_file::restore(rdb_file::restorable_dump(key.value, pace_)).value.has_value();
  }
  if (!sound) refuse(rdb_file::describe_key(key.database, key.name) + " is damaged");
}

void Snapshot::for_batches(const std::string& activity, const std::function<void(Batch&)>& visit) {
  rdb_file::FileReader reader(file_->bytes(), pace_);
  std::uint64_t done = 0;
  for (bool more = true; more;) {
    show(activity, done, reader.position());
    Batch batch;
    for (std::uint64_t bytes = 0; more && batch.size() < kBatchKeys && bytes < kBatchBytes;) {
      rdb_file::Record record = next_record(reader);
      more = !std::holds_alternative<rdb_file::End>(record);
      if (auto* key = std::get_if<rdb_file::Key>(&record)) {
        bytes += key->name.size() + key->value.size;
        batch.push_back(std::move(*key));
      }
    }
    done += batch.size();
    visit(batch);
  }
  progress_.show("");
}

rdb_file::Record Snapshot::next_record(rdb_file::FileReader& reader) const {
  Result<rdb_file::Record> record = reader.next();
  if (!record) refuse(record.error().message);
  return std::move(record).value();
}

void Snapshot::show(const std::string& activity, std::uint64_t keys, std::size_t position) {
  const std::size_t size = file_->bytes().size();
  progress_.show(activity + ": " + counted(keys, "key") + ", " +
                 std::to_string(100 * position / size) + "% of " + format_bytes(size));
}

void Snapshot::refuse(const std::string& why) const {
  throw Failure(name_ + ": " + why, kExitUsage);
}

std::unique_ptr<MappedFile> open_rdb_file(const std::string& path, Progress& progress) {
  const net::Descriptor file(path == "-" ? ::dup(STDIN_FILENO)
                                         : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file || ::fstat(file.get(), &status) != 0) throw unreadable(path);
  if (S_ISREG(status.st_mode)) return std::make_unique<MappedFile>(file.get());
  TemporaryFile copy;
  std::string buffer(std::size_t{1} << 20, '\0');
  while (const ssize_t got = ::read(file.get(), buffer.data(), buffer.size())) {
    if (got < 0 && errno != EINTR) throw unreadable(path);
    if (got > 0) copy.append({buffer.data(), static_cast<std::size_t>(got)});
    progress.show("receiving the file: " + format_bytes(copy.size()));
    progress.tick();
  }
  return std::make_unique<MappedFile>(copy.fd());
}

}  // namespace synchrodb::cli::transfer
