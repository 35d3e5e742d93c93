#include "engine/server/commands/acl/rule_names.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/server/commands/introspection/command_description.h"

namespace synchrodb {
namespace {

// Redis 6.2 or 8.8, its modules or Valkey 9.1 have these commands and categories.
constexpr std::string_view kOnlyInOtherServers =
    "@array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk arcount ardel ardelrange "
    "arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring "
    "arscan arseek arset client|capa client|import-source clusterscan cluster|addslots "
    "cluster|addslotsrange cluster|bumpepoch cluster|cancelslotmigrations cluster|delslots "
    "cluster|delslotsrange cluster|flushslot cluster|flushslots cluster|getslotmigrations "
    "cluster|migrateslots cluster|migration cluster|saveconfig cluster|set-config-epoch "
    "cluster|syncslots commandlog commandlog|get commandlog|help commandlog|len commandlog|reset "
    "host: hotkeys hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop increx "
    "migrate module|load module|loadex module|unload pfdebug pfselftest post psync replconf "
    "restore-asking script|debug script|show stralgo sync trimslots vadd vcard vdim vemb vgetattr "
    "vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim xackdel xcfgset xdelex "
    "xidmprecord xnack";

bool is_of_other_server(std::string_view name) {
  // The commands of modules have a prefix, as in "json.get".
  if (name.find('.') != name.npos) return !name.starts_with("synchrodb.");
  return std::ranges::count(split(kOnlyInOtherServers, " "), name) > 0;
}

// "select|0" names a first argument of a command without subcommands.
bool names_own_command(ServerCommandTable table, std::string_view name) {
  if (find_description(table, name)) return true;
  const auto command = find_description(table, name.substr(0, name.find('|')));
  return command && command->subcommands.empty() && !name.ends_with('|');
}

// Whether a letter is missing, added or replaced, or two neighbours are swapped. The first letter
// does not count: it is what tells the families apart, as in GETDEL and HGETDEL.
bool differs_by_one_typo(std::string_view a, std::string_view b) {
  if (a.front() != b.front()) return false;
  const auto [in_a, in_b] = std::ranges::mismatch(a, b);
  a = {in_a, a.end()};
  b = {in_b, b.end()};
  if (a.size() < b.size()) std::swap(a, b);
  if (a.size() != b.size()) return a.substr(1) == b;
  if (a.size() < 2 || a.substr(1) == b.substr(1)) return true;
  return a[0] == b[1] && a[1] == b[0] && a.substr(2) == b.substr(2);
}

bool is_misspelled(ServerCommandTable table, std::string_view name) {
  const auto resembles = [name](const CommandDescription& command) {
    return differs_by_one_typo(name, command.spec->name);
  };
  const auto resembles_category = [name](std::string_view category) {
    return differs_by_one_typo(name, "@" + std::string(category));
  };
  const auto resembles_any = [&](const CommandDescription& command) {
    return resembles(command) || std::ranges::any_of(command.subcommands, resembles);
  };
  return resembles_category("all") || std::ranges::any_of(all_categories(), resembles_category) ||
         std::ranges::any_of(all_descriptions(table), resembles_any);
}

bool is_well_formed(std::string_view name) {
  return !name.empty() && name != "@" && !name.starts_with('|') && !name.ends_with('|') &&
         std::ranges::count(name, '|') <= 1;
}

}  // namespace

// To deny what does not exist takes nothing away and gives nothing, so any later server's names are
// accepted there. A typo is not: its author would believe that the real command is denied.
bool may_be_in_rule(ServerCommandTable table, std::string_view name, bool allows) {
  if (names_own_command(table, name)) return true;
  if (!is_well_formed(name)) return false;
  return is_of_other_server(name) || (!allows && !is_misspelled(table, name));
}

}  // namespace synchrodb
