#include "cmd/cli/transfer/key_copier.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "cmd/cli/transfer/failure.h"
#include "cmd/cli/transfer/large_key.h"
#include "engine/base/hash_slot.h"
#include "engine/rdb_file/file_writer.h"
#include "engine/rdb_file/stored_string.h"
#include "engine/rdb_file/value_digest.h"

namespace synchrodb::cli::transfer {
namespace {

// `held_ms`: as PEXPIRETIME answers.
bool same_expiry(std::optional<std::int64_t> wanted_ms, std::int64_t held_ms) {
  if (!wanted_ms || held_ms < 0) return !wanted_ms && held_ms < 0;
  return std::abs(*wanted_ms - held_ms) <= kExpiryToleranceMs;
}

bool has_expiring_fields(const rdb_file::Key& key) {
  return key.value.first_expiry_ms != kNoExpiry;
}

}  // namespace

void KeyCopier::send_write(Link& link, const rdb_file::Key& key, bool replace) {
  link.select(key.database);
  const std::string expiry = std::to_string(key.expiry_ms.value_or(0));
  if (key.value.type == Type::kString) {
    rdb::Input in(key.value.bytes);
    rdb_file::StoredString stored(in);
    const std::optional<std::string_view> text = stored.open();
    if (!text) throw Failure(rdb_file::describe_key(key.database, key.name) + " is damaged");
    std::vector<std::string_view> words{"SET", key.name, *text};
    if (key.expiry_ms) words.insert(words.end(), {"PXAT", expiry});
    if (!replace) words.emplace_back("NX");
    return link.send(words);
  }
  const std::string dump = rdb_file::restorable_dump(key.value, pace_);
  std::vector<std::string_view> words{"RESTORE", key.name, expiry, dump, "ABSTTL"};
  if (replace) words.emplace_back("REPLACE");
  link.send(words);
}

void KeyCopier::write(const Batch& batch, bool replace) {
  cluster_.retrying([&](Link& link) {
    for (const rdb_file::Key& key : batch) {
      if (!is_large(key)) send_write(link, key, replace);
    }
    for (const rdb_file::Key& key : batch) {
      if (is_large(key)) continue;
      // An earlier try may have written the key. If another client has, the verification says so.
      const Reply reply = link.receive();
      if (!reply.has_error_code("BUSYKEY")) require_accepted(reply, key);
    }
  });
  for (const rdb_file::Key& key : batch) {
    if (is_large(key)) write_large_key(cluster_, progress_, key, replace, pace_);
  }
}

Match KeyCopier::receive_match(Link& link, const rdb_file::Key& key) {
  // The fields that expire until then may be gone on either side.
  const std::int64_t until_ms =
      has_expiring_fields(key) ? link.receive_time() + kExpiryToleranceMs : 0;
  const std::int64_t expiry_ms = link.receive_integer();
  const std::optional<Dump> dump = link.receive_dump();
  if (!dump)
    return is_past(key.value.last_expiry_ms, until_ms) ? Match::kExpiring : Match::kMissing;
  const rdb_file::Pace pace = progress_.pace(dump->large.get());
  const rdb_file::EncodedValue held = key_of_dump(key.database, key.name, *dump, pace).value;
  const rdb_file::EncodedValue& wanted = key.value;
  if (is_large(key) || held.form != wanted.form || held.bytes != wanted.bytes) {
    const std::optional<std::uint64_t> digest = rdb_file::digest_of(wanted, pace_, until_ms);
    if (!digest || digest != rdb_file::digest_of(held, pace, until_ms)) return Match::kOtherValue;
  }
  return same_expiry(key.expiry_ms, expiry_ms) ? Match::kEqual : Match::kOtherExpiry;
}

std::vector<Match> KeyCopier::compare(const Batch& batch) {
  std::vector<Match> matches;
  if (batch.empty()) return matches;
  std::int64_t now_ms = 0;
  cluster_.retrying([&](Link& link) {
    for (const rdb_file::Key& key : batch) {
      link.select(key.database);
      if (has_expiring_fields(key)) link.send({"TIME"});
      link.send({"PEXPIRETIME", key.name});
      link.send({"DUMP", key.name});
    }
    link.send({"TIME"});
    matches.clear();
    for (const rdb_file::Key& key : batch) matches.push_back(receive_match(link, key));
    now_ms = link.receive_time();
  });
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const bool expired = batch[i].expiry_ms && *batch[i].expiry_ms <= now_ms + kExpiryToleranceMs;
    if (matches[i] == Match::kMissing && expired) matches[i] = Match::kExpiring;
  }
  return matches;
}

void sort_by_slot(Batch& batch) {
  std::vector<std::tuple<std::uint64_t, std::uint16_t, std::size_t>> order;
  order.reserve(batch.size());
  for (const rdb_file::Key& key : batch) {
    order.emplace_back(key.database, hash_slot(key.name), order.size());
  }
  std::sort(order.begin(), order.end());
  Batch sorted;
  sorted.reserve(batch.size());
  for (const auto& place : order) sorted.push_back(std::move(batch[std::get<2>(place)]));
  batch = std::move(sorted);
}

}  // namespace synchrodb::cli::transfer
