#include "cmd/cli/transfer/import/import.h"

#include <cstdlib>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "cmd/cli/common/output.h"
#include "cmd/cli/transfer/export/export_file.h"
#include "cmd/cli/transfer/import/clocks.h"
#include "cmd/cli/transfer/import/cut_over_signal.h"
#include "cmd/cli/transfer/import/importer.h"
#include "cmd/cli/transfer/import/later_writes.h"
#include "cmd/cli/transfer/import/live_copy.h"
#include "cmd/cli/transfer/import/user_copier.h"
#include "cmd/cli/transfer/library_copier.h"
#include "cmd/cli/transfer/report.h"
#include "cmd/cli/transfer/sources/append_only_folder.h"

namespace synchrodb::cli::transfer {
namespace {

class Import {
 public:
  Import(const Context& context, const ImportOptions& options)
      : context_(context), options_(options), progress_(context), scans_(options.scan) {}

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
  bool replaces() const { return options_.replace || options_.mirror; }

  void open() {
    if (options_.follow) listen_for_cut_over();
    if (is_url(options_.source)) {
      connect_to_source();
    } else if (options_.follow || options_.mirror || options_.users || options_.scan ||
               options_.one_shard) {
      throw Failure(
          "--follow, --mirror, --users, --scan and --shard need a running server: "
          "redis://HOST:PORT",
          kExitUsage);
    }
    if (!options_.dry_run) importer_.emplace(cluster_.emplace(context_, progress_), progress_);
    // What would fail in the end fails before the long copy.
    if (options_.users) read_users(source_->masters().front()->peer());
    if (options_.users && cluster_) read_users(*cluster_);
    if (source_ && cluster_) require_same_time(*source_, *cluster_, progress_);
    if (source_) {
      read_servers();
    } else {
      read_files();
    }
    if (!source_ && cluster_) require_no_early_expiry(*snapshot_, *cluster_, progress_);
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
    source_.emplace(progress_, *source_dialer_, url.value(), options_.one_shard);
    if (source_->masters().size() > 1) {
      progress_.say("note: this is a Redis Cluster; importing its " +
                    counted(source_->masters().size(), "master"));
    }
  }

  void read_servers() {
    snapshot_.reset();
    try {
      if (!scans_) return take(source_->replicate());
    } catch (const ReplicationRefused& refusal) {
      if (options_.follow) throw Failure(refusal.what() + std::string("; --follow needs that"));
      progress_.say(std::string("note: ") + refusal.what() + "; reading it with SCAN instead");
      scans_ = true;
    }
    try {
      take(source_->scan());
    } catch (const Failure& failure) {
      if (failure.exit_code() != kExitFailed) throw;
      throw Failure(failure.what() +
                    std::string("; if it cannot be scanned, import an RDB file of it"));
    }
  }

  void read_files() {
    if (const auto manifest = find_manifest(options_.source)) {
      progress_.say("note: importing the append-only files of " + manifest->string());
      return take(folder_.emplace(progress_, *manifest).load());
    }
    std::vector<SnapshotFile> files;
    files.push_back({options_.source, open_file(options_.source, progress_)});
    if (leading_property(*files.front().mapped, "aof-base") == "1") {
      throw Failure(options_.source +
                        " is only the base of an append-only folder, without the "
                        "writes that came after it; import the folder with its manifest",
                    kExitUsage);
    }
    const std::string shortfall = leading_property(*files.front().mapped, kPartialProperty);
    if (!shortfall.empty()) {
      progress_.say("warning: this export was made PARTIAL on request: " +
                    net::without_controls(shortfall));
    }
    take(std::make_unique<Snapshot>(progress_, std::move(files)));
  }

  void take(std::unique_ptr<Snapshot> snapshot) {
    snapshot_ = std::move(snapshot);
    keys_ = snapshot_->keys();
    left_out_ = snapshot_->keys_with_obstacles();
    libraries_ = snapshot_->libraries().size();
  }

  void transfer() {
    const bool verified = write_first_snapshot();
    if (options_.follow) {
      follow();
    } else {
      if (!verified) importer_->verify(*snapshot_);
      require_unchanged_source();
    }
    if (source_) require_same_time(*source_, *cluster_, progress_);
    const std::uint64_t different = importer_->tally().different;
    if (different > 0) verification_failure_ = importer_->describe_failure(different);
    if (options_.users) users_ = copy_users(*source_, *cluster_, progress_, options_.mirror);
  }

  // True if that has also verified all keys.
  bool write_first_snapshot() {
    const bool empty = cluster_->count_keys() == 0;
    const LibraryCopier libraries(*cluster_, progress_, snapshot_->libraries());
    if (!replaces()) require_no_conflicts(libraries, empty);
    // The source's FLUSHALL or SWAPDB would hit them.
    if (options_.follow && !options_.mirror && !empty) {
      require_no_extra_keys(importer_->count_extra_keys(*source_));
    }
    has_written_ = true;
    owns_cluster_ = empty || options_.follow || options_.mirror;
    if (!options_.mirror) own_libraries_ = libraries.others();
    if (options_.mirror && !empty) return mirror_snapshot();
    copy_libraries(snapshot_->libraries(), options_.mirror);
    if (!empty) return importer_->complete(*snapshot_, replaces());
    importer_->load(*snapshot_);
    return false;
  }

  // The same for a cluster that is to hold nothing else.
  bool mirror_snapshot() {
    copy_libraries(snapshot_->libraries(), true);
    importer_->remove_extra_keys(*source_);
    importer_->remove_outdated(*snapshot_);
    return importer_->complete(*snapshot_, true);
  }

  void copy_libraries(const std::vector<std::string>& codes, bool removes_others) {
    LibraryCopier copier(*cluster_, progress_, codes);
    if (removes_others) copier.remove_others(own_libraries_);
    refused_libraries_ = copier.load();
    libraries_ = copier.size() - refused_libraries_;
  }

  void require_no_conflicts(const LibraryCopier& libraries, bool empty) {
    const std::vector<std::string> names = libraries.conflicts();
    for (const std::string& name : names) {
      progress_.say("the function library " + name + " has other code in the cluster");
    }
    const std::uint64_t keys = empty ? 0 : importer_->count_conflicts(*snapshot_);
    if (keys == 0 && names.empty()) return;
    throw Failure("the import would overwrite " +
                  (keys > 0 ? counted(keys, "key") : "function libraries") +
                  "; --replace allows that" +
                  (source_ ? ", and --mirror also deletes the keys that the source lacks" : ""));
  }

  void require_unchanged_source() {
    if (folder_) folder_->require_unchanged();
    if (!source_) return;
    for (const std::unique_ptr<Source>& master : source_->masters()) master->require_current();
    if (!scans_) {
      require_no_later_writes(*source_, *cluster_, progress_,
                              options_.follow ? "stop its writes before the cut-over"
                                              : "stop its writes, or use --follow");
    } else if (importer_->tally().different == 0) {
      require_same_scan(*source_, *snapshot_, *cluster_, progress_);
    }
  }

  void follow() {
    for (bool again = false;; again = true) {
      try {
        if (again) start_over();
        live_.emplace(*source_, *snapshot_, *cluster_, *importer_, progress_);
        snapshot_.reset();
        live_->catch_up();
        progress_.say("Following the source. To cut over, stop its writes, then " +
                      cut_over_instructions() +
                      "\nClients must not write to the cluster until this command has ended.");
        while (!cut_over_requested()) live_->advance("following");
        return cut_over();
      } catch (const Discontinuity& discontinuity) {
        progress_.say(std::string(discontinuity.what()) + "; taking a new snapshot");
      }
    }
  }

  // The source has deleted keys that the import has not heard of, so the new snapshot is mirrored.
  void start_over() {
    snapshot_.reset();
    std::vector<KeyName> foreign;
    if (live_ && !options_.mirror) foreign = live_->changed_only_in_cluster();
    unchecked_keys_.insert(unchecked_keys_.end(), foreign.begin(), foreign.end());
    live_.reset();
    source_->rediscover();
    require_no_extra_keys(importer_->count_extra_keys(*source_, unchecked_keys_));
    unchecked_keys_.clear();
    read_servers();
    mirror_snapshot();
  }

  void cut_over() {
    const Progress::Clock::time_point begin = Progress::Clock::now();
    live_->catch_up();
    if (live_->finish(options_.mirror)) {
      copy_libraries(live_->libraries(), options_.mirror);
      left_out_ = live_->keys_with_obstacles();
      keys_ = importer_->tally().verified + importer_->tally().different + left_out_;
    } else {
      live_.reset();
      compare_new_snapshot();
    }
    require_unchanged_source();
    cut_over_seconds_ = std::chrono::duration<double>(Progress::Clock::now() - begin).count();
  }

  void compare_new_snapshot() {
    read_servers();
    // Keys that only the cluster has suggest that clients write to it already. Their data must
    // stay. They are looked for after the snapshot, from when on a deletion shows in the feed.
    if (options_.mirror) {
      importer_->remove_extra_keys(*source_);
    } else {
      require_no_extra_keys(importer_->count_extra_keys(*source_));
    }
    copy_libraries(snapshot_->libraries(), options_.mirror);
    importer_->remove_outdated(*snapshot_);
    if (!importer_->complete(*snapshot_, true)) importer_->verify(*snapshot_);
  }

  std::string aftermath() const {
    if (!has_written_) return "Nothing was written.";
    std::string flag;
    if (source_ && owns_cluster_ && !options_.mirror && !options_.one_shard) {
      flag = " with --mirror, unless clients have written to the cluster";
    } else if ((source_ || folder_) && !replaces()) {
      flag = ", with --replace if the source has changed";
    }
    return std::string("The import is incomplete") +
           (options_.users ? ", and the users do not protect the data yet" : "") +
           ". To resume, repeat the command" + flag + ".";
  }

  void print_summary(const Tally& tally) const {
    const double seconds = std::chrono::duration<double>(Progress::Clock::now() - begin_).count();
    const bool is_part = options_.one_shard && source_->is_sharded();
    const std::string scope = is_part ? " of one shard" : "";
    if (context_.options.format == Format::kJson) {
      Json summary{{"keys", keys_},
                   {"verified", tally.verified},
                   {"expired", tally.expired},
                   {"unsupported", left_out_},
                   {"different", tally.different},
                   {"written", tally.written},
                   {"deleted", tally.deleted},
                   {"libraries", libraries_},
                   {"refused_libraries", refused_libraries_},
                   {"users", users_.verified},
                   {"refused_users", users_.refused},
                   {"seconds", seconds}};
      if (is_part) summary["one_shard"] = true;
      if (options_.follow) summary["cut_over_seconds"] = cut_over_seconds_;
      print_json(summary);
    } else if (options_.dry_run) {
      print("Checked " + counted(keys_, "key") + scope + ". Nothing was written.\n");
    } else {
      print("Verified " + counted(tally.verified, "key") + scope +
            (options_.users ? " and " + counted(users_.verified, "user") : "") + " in " +
            format_span(seconds) + " (written: " + std::to_string(tally.written) + ", deleted: " +
            std::to_string(tally.deleted) + ", expired: " + std::to_string(tally.expired) +
            ", function libraries: " + std::to_string(libraries_) + ").\n");
    }
  }

  int summarize() {
    progress_.show("");
    print_summary(importer_ ? importer_->tally() : Tally{});
    std::vector<std::string> problems;
    const auto add_if = [&problems](bool applies, const std::string& problem) {
      if (applies) problems.push_back(problem);
    };
    add_if(left_out_ > 0, counted(left_out_, "key") + " cannot be imported; see above");
    add_if(refused_libraries_ > 0, "not all function libraries were imported; see above");
    add_if(folder_ && folder_->refused_commands() > 0, "not all commands were replayed; see above");
    add_if(users_.refused > 0, counted(users_.refused, "user") + " cannot be imported; see above");
    add_if(!verification_failure_.empty(), verification_failure_);
    for (const std::string& problem : problems) complain(problem);
    return problems.empty() ? kExitOk : kExitFailed;
  }

  const Context& context_;
  const ImportOptions& options_;
  const Progress::Clock::time_point begin_ = Progress::Clock::now();
  Progress progress_;
  std::unique_ptr<net::Dialer> source_dialer_;
  std::optional<Deployment> source_;
  std::optional<AppendOnlyFolder> folder_;
  std::optional<Cluster> cluster_;
  std::optional<Importer> importer_;
  std::unique_ptr<Snapshot> snapshot_;  // null while the source is followed
  std::optional<LiveCopy> live_;
  bool scans_;
  bool has_written_ = false;
  bool owns_cluster_ = false;            // all its keys came from the source
  std::set<std::string> own_libraries_;  // the cluster had them before, and keeps them
  std::vector<KeyName> unchecked_keys_;  // other clients may have added them to the cluster

  std::uint64_t keys_ = 0;
  std::uint64_t left_out_ = 0;
  std::uint64_t libraries_ = 0;
  std::uint64_t refused_libraries_ = 0;
  UserTally users_;
  std::string verification_failure_;
  double cut_over_seconds_ = 0;
};

}  // namespace

int run_import(const Context& context, const ImportOptions& options) {
  return Import(context, options).run();
}

}  // namespace synchrodb::cli::transfer
