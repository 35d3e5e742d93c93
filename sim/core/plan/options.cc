#include "sim/core/plan/options.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "base/format.h"
#include "sim/core/plan/system_rules.h"
#include "sim/core/support/nearest_word.h"

namespace synchrodb::sim {
namespace {

constexpr std::int64_t kKiB = 1024;
constexpr std::int64_t kMiB = 1024 * kKiB;

constexpr std::array kOptions{
    OptionSpec{"clock-drift-bound-ppm", "ppm", 500, 0, 400'000,
               "rate error of a monotonic clock that a lease allows for"},
    OptionSpec{"synchronised-clocks", "", 1, 0, 1,
               "wall clocks know their error, as under chrony; without that the log is no lease"},
    OptionSpec{
        "crash-resets-connections", "", 0, 0, 1,
        "peers learn of a crash at once, as of a kill -9, although unsynced writes are lost"},
    OptionSpec{"strike-first-boot", "", 0, 0, 1,
               "what unmodified programs have written before the faults begin is not synced for "
               "them, so a loss of power may take it"},
    OptionSpec{"ext4-defaults", "", 0, 0, 1,
               "a loss of power spares what ext4 with its default options keeps of the files of "
               "unmodified programs, although it does not promise that"},
    OptionSpec{"cores", "", 1, 1, 8,
               "unmodified programs see so many, and start threads for them; with more than one, a "
               "hold can split an instruction that reads and writes memory"},
    OptionSpec{"burst", "operations", 3, 1, 1'000,
               "clients of unmodified programs begin so many at once on average, so that they "
               "overlap at a low rate too"},
    OptionSpec{"rate-after-faults-percent", "percent", 100, 1, 100,
               "from two seconds after the last fault on, clients ask at this share of their rate"},
    OptionSpec{"end-after-ms", "ms", 0, 0, 600'000'000,
               "the first fault after this time that waited for a moment of the protocol is the "
               "last: once it is over, clients fall silent and every key is read; a "
               "minority-outage then always strikes, and in half of the runs restarts the majority "
               "from its disks; 0: faults end at their time"},
    OptionSpec{"final-phase-ms", "ms", 0, 0, 3'600'000,
               "the time for the final operations of a Python workload or a plug-in; 0: 16 s, or "
               "for the store twenty election timeouts and at least 10 s"},
    OptionSpec{"ordered-links", "", 0, 0, 2,
               "messages between nodes travel on connections, which a loss breaks: 0 no, 1 yes, 2 "
               "and what a broken one still holds may arrive after messages of the next"},
    OptionSpec{"split-percent", "%", 0, 0, 100, "so many writes to a socket arrive in pieces"},
    OptionSpec{"socket-buffer-bytes", "bytes", 256 * kKiB, 1, 64 * kMiB,
               "a server waits once so many bytes are on their way to a client, or unread"},
};

}  // namespace

std::span<const OptionSpec> option_table() {
  static const auto table = with_rows_of_systems<OptionSpec>(kOptions, &SystemTables::options);
  return table;
}

const OptionSpec* find_option(std::string_view name) {
  const std::span<const OptionSpec> table = option_table();
  const auto position = std::ranges::find(table, name, &OptionSpec::name);
  return position == table.end() ? nullptr : &*position;
}

std::int64_t option_value(const OptionMap& options, std::string_view name) {
  const auto position = options.find(std::string(name));
  if (position != options.end()) return position->second;
  const OptionSpec* spec = find_option(name);
  SYNCHRODB_ASSERT(spec != nullptr, "asked for an option that is not in the table");
  return spec->derive != nullptr ? spec->derive(options) : spec->standard;
}

std::int64_t groups_in(const Plan& plan) {
  const auto groups = plan.options.find("groups");
  return groups == plan.options.end() ? 1 : groups->second;
}

Error invalid_option(std::string_view name, const std::string& why) {
  return {ErrorCode::kInvalid, formatted("options.{}: {}", name, why)};
}

Result<> validate_options(const OptionMap& options) {
  for (const auto& [name, value] : options) {
    const OptionSpec* spec = find_option(name);
    if (spec == nullptr) {
      return invalid_option(name, "unknown option" + did_you_mean(name, names_in(option_table())) +
                                      note_on_missing_systems());
    }
    if (value < spec->low || value > spec->high)
      return invalid_option(name,
                            formatted("{} is outside {} to {}", value, spec->low, spec->high));
  }
  return {};
}

}  // namespace synchrodb::sim
