#include "cmd/cli/transfer/export/export.h"

#include <optional>
#include <vector>

#include "cmd/cli/cluster/operator.h"
#include "cmd/cli/common/output.h"
#include "cmd/cli/common/slot_lists.h"
#include "cmd/cli/transfer/export/scan_export.h"
#include "cmd/cli/transfer/export/snapshot_export.h"
#include "cmd/cli/transfer/report.h"

namespace synchrodb::cli::transfer {
namespace {

std::vector<SlotRange> ask_for_lost_slots(const Context& context) {
  Operator op(context);
  const Result<Operator::Client*> node = op.node();
  if (!node) throw Failure(node.error().message);
  const auto lost = op.ask(node.value()->lost_slots(), "the lost slots are unknown");
  if (!lost) throw Failure(lost.error().message);
  return slots_to_leave_out(lost.value());
}

class Export {
 public:
  Export(const Context& context, const ExportOptions& options, Progress& progress)
      : context_(context),
        options_(options),
        progress_(progress),
        file_(std::in_place, options, progress),
        cluster_(context, progress) {}

  void run() {
    if (options_.snapshot) {
      export_snapshot(context_, cluster_, progress_, options_.skip_lost, *file_);
    } else if (!scan()) {
      start_over_with_snapshot();
    }
    file_->commit();
    progress_.show("");
    print_summary(*file_);
  }

 private:
  // False: the file is of no use, because the cluster was written to.
  bool scan() {
    const auto skipped =
        options_.skip_lost ? ask_for_lost_slots(context_) : std::vector<SlotRange>();
    file_->write_header(skipped, !options_.allow_writes);
    ScanExport keys(cluster_, progress_, skipped);
    keys.copy_to(*file_);
    return options_.allow_writes || keys.is_of_one_moment();
  }

  void start_over_with_snapshot() {
    progress_.say("note: the cluster was written to during the scan; exporting a snapshot instead");
    file_.emplace(options_, progress_);
    try {
      export_snapshot(context_, cluster_, progress_, options_.skip_lost, *file_);
    } catch (const Failure& failure) {
      if (failure.exit_code() != kExitFailed) throw;
      throw Failure(
          std::string("the cluster is written to, and its snapshot cannot be exported: ") +
          failure.what() +
          ". Without a snapshot, stop the writes, or accept keys of different moments "
          "with --allow-writes");
    }
  }

  void print_summary(const ExportFile& file) const {
    const bool partial = !file.shortfall().empty();
    if (context_.options.format == Format::kJson) {
      Json summary{{"keys", file.keys()},
                   {"libraries", file.libraries()},
                   {"bytes", file.bytes()},
                   {"partial", partial}};
      if (options_.skip_lost) summary["left_out_slots"] = slot_list_json(file.left_out());
      return print_json(summary);
    }
    print("Exported " + counted(file.keys(), "key") + " (function libraries: " +
          std::to_string(file.libraries()) + ", file: " + format_bytes(file.bytes()) + ").\n");
    if (!file.left_out().empty())
      print("LEFT OUT: slots " + slot_list_text(file.left_out()) + "\n");
    if (partial) print("The file is PARTIAL: " + file.shortfall() + ".\n");
  }

  const Context& context_;
  const ExportOptions& options_;
  Progress& progress_;
  std::optional<ExportFile> file_;
  Cluster cluster_;
};

}  // namespace

int run_export(const Context& context, const ExportOptions& options) {
  Progress progress(context);
  try {
    if (options.file == "-") throw Failure("export writes a file, not standard output", kExitUsage);
    Export(context, options, progress).run();
    return kExitOk;
  } catch (const Failure& failure) {
    return report_failure(context, progress, failure, "No file was written.");
  }
}

}  // namespace synchrodb::cli::transfer
