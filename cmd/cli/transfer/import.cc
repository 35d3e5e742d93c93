#include "cmd/cli/transfer/import.h"

#include <cstdlib>
#include <memory>
#include <optional>
#include <utility>

#include "cmd/cli/common/output.h"
#include "cmd/cli/transfer/cut_over_signal.h"
#include "cmd/cli/transfer/follower.h"
#include "cmd/cli/transfer/importer.h"
#include "cmd/cli/transfer/library_copier.h"
#include "cmd/cli/transfer/report.h"
#include "engine/keyspace/databases.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr kj::Duration kIdlePause = 5 * kj::MILLISECONDS;

class Import {
 public:
  Import(const Context& context, const ImportOptions& options)
      : context_(context), options_(options), progress_(context) {}

  int run() {
    try {
      open();
      if (!options_.dry_run) transfer();
      return summarize();
    } catch (const Failure& failure) {
      return report_failure(context_, progress_, failure, aftermath());
    }
  }

 private:
  Snapshot& snapshot() const { return *replication_.snapshot; }
  bool replaces() const { return options_.replace || options_.mirror; }

  void open() {
    if (options_.follow) listen_for_cut_over();
    if (is_url(options_.source)) {
      connect_to_source();
    } else if (options_.follow || options_.mirror) {
      throw Failure("--follow and --mirror need a running server: redis://HOST:PORT", kExitUsage);
    }
    if (!options_.dry_run) importer_.emplace(cluster_.emplace(context_, progress_), progress_);
    if (source_) {
      replication_ = source_->replicate();
    } else {
      replication_.snapshot = std::make_unique<Snapshot>(progress_, options_.source,
                                                         open_rdb_file(options_.source, progress_));
    }
  }

  void connect_to_source() {
    Result<SourceUrl> url = parse_source_url(options_.source);
    if (!url) throw Failure(url.error().message, kExitUsage);
    Endpoint& endpoint = url.value().endpoint;
    const char* password = std::getenv("SYNCHRODB_SOURCE_PASSWORD");
    if (endpoint.password.empty() && password != nullptr) endpoint.password = password;
    net::DialOptions dial = options_.source_dial;
    dial.tls = url.value().tls;
    dial.timeout = context_.options.dial.timeout;
    const std::string tls_words =
        dial.ca_file + dial.certificate_file + dial.key_file + dial.server_name;
    if (!dial.tls && !tls_words.empty()) {
      throw Failure("the --source options are for TLS, which needs rediss://", kExitUsage);
    }
    Result<std::unique_ptr<net::Dialer>> dialer = net::Dialer::make(context_.io, std::move(dial));
    if (!dialer) throw Failure(dialer.error().message, kExitUsage);
    source_dialer_ = std::move(dialer).value();
    if (!source_.emplace(progress_, *source_dialer_, endpoint).is_shard()) return;
    if (options_.follow || options_.mirror) {
      throw Failure("--follow and --mirror do not work with a Redis Cluster", kExitUsage);
    }
    progress_.say("note: this is one shard of a Redis Cluster; import each of its masters");
  }

  void transfer() {
    const bool empty = cluster_->count_keys() == 0;
    LibraryCopier libraries(*cluster_, progress_, snapshot().libraries());
    if (!replaces()) require_no_conflicts(libraries, empty);
    // The source's FLUSHALL or SWAPDB would hit them.
    if (options_.follow && !options_.mirror && !empty) require_no_extra_keys();
    has_written_ = true;
    owns_cluster_ = empty || options_.follow || options_.mirror;
    if (options_.mirror) libraries.remove_others();
    refused_libraries_ = libraries.load();
    if (empty) {
      importer_->load(snapshot());
      if (!options_.follow) importer_->verify(snapshot());
    } else {
      if (options_.mirror) {
        importer_->remove_extra_keys(*source_);
        importer_->remove_outdated(snapshot());
      }
      importer_->complete(snapshot(), replaces());
    }
    if (options_.follow) {
      follow();
      cut_over();
    }
    if (source_) require_no_later_writes();
  }

  void require_no_conflicts(const LibraryCopier& libraries, bool empty) {
    const std::vector<std::string> names = libraries.conflicts();
    for (const std::string& name : names) {
      progress_.say("the function library " + name + " has other code in the cluster");
    }
    const std::uint64_t keys = empty ? 0 : importer_->count_conflicts(snapshot());
    if (keys == 0 && names.empty()) return;
    throw Failure("the import would overwrite " +
                  (keys > 0 ? counted(keys, "key") : "function libraries") +
                  "; --replace allows that" +
                  (source_ ? ", and --mirror also deletes the keys that the source lacks" : ""));
  }

  void require_no_extra_keys() {
    const std::uint64_t keys = importer_->count_extra_keys(*source_);
    if (keys == 0) return;
    throw Failure("the cluster has " + counted(keys, "key") +
                  " that the source lacks; --mirror deletes such keys");
  }

  void follow() {
    ChangeFeed& feed = *replication_.feed;
    replication_.snapshot.reset();
    Follower follower(*source_, feed, *cluster_, progress_);
    const auto advance = [&](const std::string& activity) {
      const bool busy = follower.step();
      progress_.show(activity + ": " + counted(follower.applied(), "write") + " applied, " +
                     format_bytes(feed.waiting_bytes()) + " waiting");
      progress_.sleep(busy ? 0 * kIdlePause : kIdlePause);
    };
    const auto catch_up = [&] {
      for (const std::int64_t end = source_->offset(); feed.offset() < end;) advance("catching up");
    };
    catch_up();
    progress_.say("Following the source. To cut over, stop its writes, then " +
                  cut_over_instructions() +
                  "\nClients must not write to the cluster until this command has ended.");
    while (!cut_over_requested()) advance("following");
    catch_up();
  }

  // Replayed commands do not always give the source's exact state: a new snapshot settles it.
  void cut_over() {
    replication_ = {};
    // Such keys suggest that clients write to the cluster already. Their data must stay.
    if (!options_.mirror) require_no_extra_keys();
    replication_ = source_->replicate();
    LibraryCopier libraries(*cluster_, progress_, snapshot().libraries());
    if (options_.mirror) {
      libraries.remove_others();
      importer_->remove_extra_keys(*source_);
    }
    refused_libraries_ = libraries.load();
    importer_->remove_outdated(snapshot());
    importer_->complete(snapshot(), true);
  }

  // A source that gets no writes still replicates the expiry of keys and of hash fields.
  bool is_expiry(const Change& change) {
    const std::string& name = change.words[0];
    const bool deletes = ((name == "del" || name == "unlink") && change.words.size() == 2) ||
                         (name == "hdel" && change.words.size() > 2);
    return deletes &&
           (change.database >= kDatabases ||
            !cluster_->outlive(change.database, {change.words[1]}, kExpiryToleranceMs)[0]);
  }

  void require_no_later_writes() {
    ChangeFeed& feed = *replication_.feed;
    progress_.show("looking for later writes to the source");
    for (const std::int64_t end = source_->offset(); feed.offset() < end;) {
      const std::optional<Change> change = feed.next();
      if (!change) progress_.sleep(kIdlePause);
      // PFCOUNT is replicated when it caches its result.
      if (!change || change->words[0] == "pfcount" || is_expiry(*change)) continue;
      throw Failure("the source has executed writes since its snapshot, such as " +
                    change->words[0] + ", and they are not copied; stop its writes" +
                    (options_.follow ? " before the cut-over" : ", or use --follow"));
    }
  }

  std::string aftermath() const {
    if (!has_written_) return "Nothing was written.";
    std::string flag;
    if (source_ && owns_cluster_ && !options_.mirror && !source_->is_shard()) {
      flag = " with --mirror, unless clients have written to the cluster";
    } else if (source_ && !replaces()) {
      flag = ", with --replace if the source has changed";
    }
    return "The import is incomplete. To resume, repeat the command" + flag + ".";
  }

  int summarize() {
    progress_.show("");
    const Tally tally = importer_ ? importer_->tally() : Tally{};
    const std::uint64_t left_out = snapshot().keys_with_obstacles();
    const std::uint64_t libraries = snapshot().libraries().size() - refused_libraries_;
    const double seconds = std::chrono::duration<double>(Progress::Clock::now() - begin_).count();
    if (context_.options.format == Format::kJson) {
      print_json({{"keys", snapshot().keys()},
                  {"verified", tally.verified},
                  {"expired", tally.expired},
                  {"unsupported", left_out},
                  {"different", tally.different},
                  {"written", tally.written},
                  {"deleted", tally.deleted},
                  {"libraries", libraries},
                  {"refused_libraries", refused_libraries_},
                  {"seconds", seconds}});
    } else if (options_.dry_run) {
      print("Checked " + counted(snapshot().keys(), "key") + ". Nothing was written.\n");
    } else {
      print("Verified " + counted(tally.verified, "key") + " in " + format_span(seconds) +
            " (written: " + std::to_string(tally.written) + ", deleted: " +
            std::to_string(tally.deleted) + ", expired: " + std::to_string(tally.expired) +
            ", function libraries: " + std::to_string(libraries) + ").\n");
    }
    if (left_out > 0) complain(counted(left_out, "key") + " cannot be imported; see above");
    if (refused_libraries_ > 0) complain("not all function libraries were imported; see above");
    if (tally.different > 0) complain(counted(tally.different, "key") + " failed the verification");
    return left_out + refused_libraries_ + tally.different == 0 ? kExitOk : kExitFailed;
  }

  const Context& context_;
  const ImportOptions& options_;
  const Progress::Clock::time_point begin_ = Progress::Clock::now();
  Progress progress_;
  std::unique_ptr<net::Dialer> source_dialer_;
  std::optional<Source> source_;
  std::optional<Cluster> cluster_;
  std::optional<Importer> importer_;
  Replication replication_;  // without a feed if the source is a file
  bool has_written_ = false;
  bool owns_cluster_ = false;  // all its keys came from the source
  std::uint64_t refused_libraries_ = 0;
};

}  // namespace

int run_import(const Context& context, const ImportOptions& options) {
  return Import(context, options).run();
}

}  // namespace synchrodb::cli::transfer
