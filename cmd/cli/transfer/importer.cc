#include "cmd/cli/transfer/importer.h"

#include <utility>

#include "cmd/cli/transfer/large_key.h"
#include "engine/keyspace/databases.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr std::uint64_t kMaxNamed = 20;

std::string problem_of(Match match) {
  if (match == Match::kMissing) return "is missing in the cluster";
  return match == Match::kOtherValue ? "has another value in the cluster"
                                     : "has another expiry in the cluster";
}

}  // namespace

void Importer::for_live_keys(Snapshot& snapshot, const std::string& activity, const Visit& visit) {
  KeyCopier copier(cluster_, progress_, snapshot.pace());
  tally_.verified = tally_.expired = tally_.different = 0;
  snapshot.for_batches(activity, [&](Batch& batch) {
    std::erase_if(batch, [](const rdb_file::Key& key) { return !key.value.obstacle.empty(); });
    const std::int64_t now_ms = cluster_.now_ms();
    tally_.expired += std::erase_if(batch, [now_ms](const rdb_file::Key& key) {
      return key.expiry_ms && *key.expiry_ms <= now_ms;
    });
    sort_by_slot(batch);
    visit(copier, batch);
  });
}

void Importer::for_extra_keys(Source& source, const Cluster::Page& visit) {
  std::uint64_t seen = 0;
  cluster_.scan([&](std::uint64_t database, const std::vector<std::string>& names) {
    progress_.show("looking for keys that the source lacks: " +
                   counted(seen += names.size(), "key"));
    const std::vector<std::string> extra = source.lacking(database, names);
    if (!extra.empty()) visit(database, extra);
  });
  progress_.show("");
}

void Importer::name(std::uint64_t& count, const rdb_file::Key& key, const std::string& problem) {
  if (++count > kMaxNamed) return;
  progress_.say(rdb_file::describe_key(key.database, key.name) + " " + problem);
}

std::uint64_t Importer::count_conflicts(Snapshot& snapshot) {
  std::uint64_t count = 0;
  for_live_keys(snapshot, "looking for existing keys", [&](KeyCopier& copier, const Batch& batch) {
    const std::vector<Match> matches = copier.compare(batch);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (matches[i] != Match::kOtherValue && matches[i] != Match::kOtherExpiry) continue;
      name(count, batch[i], problem_of(matches[i]));
    }
  });
  return count;
}

std::uint64_t Importer::count_extra_keys(Source& source) {
  std::uint64_t count = 0;
  for_extra_keys(source, [&](std::uint64_t database, const std::vector<std::string>& names) {
    const std::vector<bool> lasting = cluster_.outlive(database, names, kExpiryToleranceMs);
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (!lasting[i] || is_temporary_name(names[i])) continue;
      name(count, {database, names[i], {}, {}}, "is in the cluster, but not in the source");
    }
  });
  return count;
}

void Importer::remove_extra_keys(Source& source) {
  for_extra_keys(source, [this](std::uint64_t database, const std::vector<std::string>& names) {
    cluster_.remove(database, names);
    tally_.deleted += names.size();
  });
}

void Importer::load(Snapshot& snapshot) {
  for_live_keys(snapshot, "writing", [this](KeyCopier& copier, const Batch& batch) {
    copier.write(batch, false);
    tally_.written += batch.size();
  });
}

void Importer::verify(KeyCopier& copier, const Batch& batch) {
  const std::vector<Match> matches = copier.compare(batch);
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (matches[i] == Match::kEqual || matches[i] == Match::kExpiring) {
      ++tally_.verified;
    } else {
      name(tally_.different, batch[i], problem_of(matches[i]));
    }
  }
}

void Importer::verify(Snapshot& snapshot) {
  for_live_keys(snapshot, "verifying",
                [this](KeyCopier& copier, const Batch& batch) { verify(copier, batch); });
}

void Importer::complete(Snapshot& snapshot, bool replace) {
  for_live_keys(snapshot, "verifying and completing", [&](KeyCopier& copier, Batch& batch) {
    const std::vector<Match> matches = copier.compare(batch);
    Batch wrong;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (matches[i] != Match::kEqual) wrong.push_back(std::move(batch[i]));
    }
    copier.write(wrong, replace);
    tally_.written += wrong.size();
    tally_.verified += batch.size() - wrong.size();
    verify(copier, wrong);
  });
}

void Importer::remove_outdated(Snapshot& snapshot) {
  if (snapshot.keys_with_obstacles() == 0) return;
  snapshot.for_batches("removing outdated keys", [this](const Batch& batch) {
    std::vector<std::vector<std::string>> names(kDatabases);
    for (const rdb_file::Key& key : batch) {
      const bool nameable =
          key.database < kDatabases && key.name.size() <= rdb_file::kMaxElementBytes;
      if (nameable && !key.value.obstacle.empty()) names[key.database].push_back(key.name);
    }
    for (std::uint64_t database = 0; database < kDatabases; ++database) {
      if (!names[database].empty()) cluster_.remove(database, names[database]);
    }
  });
}

}  // namespace synchrodb::cli::transfer
