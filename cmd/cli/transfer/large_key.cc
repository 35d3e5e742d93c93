#include "cmd/cli/transfer/large_key.h"

#include <string>
#include <utility>
#include <vector>

#include "cmd/cli/common/output.h"
#include "cmd/cli/transfer/failure.h"
#include "engine/base/hash_slot.h"
#include "engine/base/numbers.h"
#include "engine/rdb_file/file_writer.h"

namespace synchrodb::cli::transfer {
namespace {

using rdb_file::StreamState;

constexpr std::uint64_t kLargeBytes = std::uint64_t{4} << 20;
constexpr std::size_t kCommandBytes = std::size_t{1} << 20;
constexpr std::size_t kWordOverhead = 16;
// So many fit one RESTORE with ample room for the groups and consumers.
constexpr std::size_t kMaxRestoredPending = 400'000;
constexpr std::string_view kTemporaryPrefix = "synchrodb-import:{";
constexpr std::string_view kTemporaryLifeMs = "86400000";

// Always the same for a slot, so a repeated import replaces what a killed one has left.
std::string temporary_name(std::string_view name) {
  const std::uint16_t slot = hash_slot(name);
  std::uint32_t tag = 0;
  while (hash_slot(std::to_string(tag)) != slot) ++tag;
  return std::string(kTemporaryPrefix) + std::to_string(tag) + "}";
}

class Builder : public rdb_file::ValueVisitor {
 public:
  Builder(Link& link, Progress& progress, const rdb_file::Key& key, const std::string& name)
      : link_(link), progress_(progress), key_(key), name_(name) {}

  // The groups come first: no other command makes an entry pending that was deleted or trimmed.
  // Pending entries that do not fit are the newest, and are claimed after the entries.
  void begin_stream(StreamState state) {
    std::size_t room = kMaxRestoredPending;
    for (StreamState::Group& group : state.groups) {
      if (group.pending.size() > room) group.pending.resize(room);
      room -= group.pending.size();
      restored_.push_back(group.pending.size());
    }
    send({"RESTORE", name_, "0", rdb_file::dump_of_groups(std::move(state.groups))});
  }

  void slice(std::string_view text) override { send({"APPEND", name_, text}); }
  void element(std::string_view text) override {
    gather(key_.value.type == Type::kList ? "RPUSH" : "SADD", {text});
  }
  void field(std::string_view name, std::string_view value) override {
    gather("HSET", {name, value});
  }
  void expiring_field(std::string_view name, std::string_view value,
                      std::int64_t expiry_ms) override {
    send({"HSETEX", name_, "PXAT", std::to_string(expiry_ms), "FIELDS", "1", name, value});
  }
  void scored(std::string_view member, double score) override {
    gather("ZADD", {format_double(score), member});
  }
  void entry(const StreamId& id, Words fields) override {
    const std::string text = to_string(id);
    std::vector<std::string_view> words{"XADD", name_, text};
    words.insert(words.end(), fields.begin(), fields.end());
    send(words);
  }
  void stream_state(const StreamState& state) override {
    send({"XSETID", name_, to_string(state.last_id), "ENTRIESADDED",
          std::to_string(state.entries_added), "MAXDELETEDID", to_string(state.greatest_deleted)});
    for (std::size_t i = 0; i < state.groups.size(); ++i) {
      const StreamState::Group& group = state.groups[i];
      for (const StreamState::Pending& entry : std::span(group.pending).subspan(restored_.at(i))) {
        send({"XCLAIM", name_, group.name, group.consumers[entry.consumer].name, "0",
              to_string(entry.id), "TIME", std::to_string(entry.delivered_ms), "RETRYCOUNT",
              std::to_string(entry.deliveries), "FORCE", "JUSTID"});
      }
    }
  }

  void finish() {
    send_gathered();
    await_replies();
  }

 private:
  void gather(std::string_view command, std::initializer_list<std::string_view> words) {
    std::size_t bytes = 0;
    for (const std::string_view word : words) bytes += word.size() + kWordOverhead;
    if (gathered_bytes_ + bytes > kCommandBytes) send_gathered();
    if (gathered_.empty()) gathered_ = {std::string(command), name_};
    gathered_.insert(gathered_.end(), words.begin(), words.end());
    gathered_bytes_ += bytes;
  }

  void send_gathered() {
    if (gathered_.empty()) return;
    send(std::vector<std::string_view>(gathered_.begin(), gathered_.end()));
    gathered_.clear();
    gathered_bytes_ = 0;
  }

  void send(std::initializer_list<std::string_view> words) { send({words.begin(), words.size()}); }
  void send(Words words) {
    link_.send(words);
    ++unanswered_;
    if (!std::exchange(exists_, true)) send({"PEXPIRE", name_, kTemporaryLifeMs});
    for (const std::string_view word : words) unanswered_bytes_ += word.size() + kWordOverhead;
    if (unanswered_bytes_ >= kLargeBytes) await_replies();
  }

  void await_replies() {
    for (; unanswered_ > 0; --unanswered_) require_accepted(link_.receive(), key_);
    sent_bytes_ += std::exchange(unanswered_bytes_, 0);
    progress_.show_detail(format_bytes(sent_bytes_) + " sent for a large key");
  }

  Link& link_;
  Progress& progress_;
  const rdb_file::Key& key_;
  const std::string& name_;
  bool exists_ = false;
  std::vector<std::string> gathered_;
  std::size_t gathered_bytes_ = 0;
  std::size_t unanswered_ = 0;
  std::size_t unanswered_bytes_ = 0;
  std::uint64_t sent_bytes_ = 0;
  std::vector<std::size_t> restored_;  // how many pending entries of each group
};

void build_temporary(Link& link, Progress& progress, const rdb_file::Key& key,
                     const std::string& temporary, const rdb_file::Pace& pace) {
  link.send({"UNLINK", temporary});
  link.receive_integer();
  Builder builder(link, progress, key, temporary);
  if (key.value.type == Type::kStream) {
    StreamState state;
    rdb_file::split_stream(key.value, state, pace);
    builder.begin_stream(std::move(state));
  }
  if (!rdb_file::decode(key.value, builder, pace)) {
    throw Failure(rdb_file::describe_key(key.database, key.name) + " is damaged");
  }
  builder.finish();
}

// The expiry comes with the name, in one transaction: no failure leaves the one without the other.
void rename_temporary(Link& link, const rdb_file::Key& key, const std::string& temporary,
                      bool replace) {
  link.send({"MULTI"});
  if (key.expiry_ms) {
    link.send({"PEXPIREAT", temporary, std::to_string(*key.expiry_ms)});
  } else {
    link.send({"PERSIST", temporary});
  }
  link.send({replace ? "RENAME" : "RENAMENX", temporary, key.name});
  link.send({"UNLINK", temporary});
  link.send({"EXEC"});
  // The rename fails if the key has expired meanwhile. The verification finds any other loss.
  for (int left = 5; left > 0; --left) require_accepted(link.receive(), key);
}

}  // namespace

bool is_large(const rdb_file::Key& key) {
  return key.name.size() + key.value.size > kLargeBytes;
}

void write_large_key(Cluster& cluster, Progress& progress, const rdb_file::Key& key, bool replace,
                     const rdb_file::Pace& pace) {
  const std::string temporary = temporary_name(key.name);
  try {
    cluster.retrying([&](Link& link) {
      link.select(key.database);
      build_temporary(link, progress, key, temporary, pace);
      rename_temporary(link, key, temporary, replace);
    });
  } catch (const Outage&) {
    throw;
  } catch (const Failure&) {
    cluster.remove(key.database, {temporary});
    throw;
  }
}

bool is_temporary_name(std::string_view name) {
  return name.starts_with(kTemporaryPrefix) && name.ends_with('}');
}

void require_accepted(const Reply& reply, const rdb_file::Key& key) {
  if (!reply.is_error()) return;
  throw Failure("the cluster refuses " + rdb_file::describe_key(key.database, key.name) + ": " +
                reply.text());
}

}  // namespace synchrodb::cli::transfer
