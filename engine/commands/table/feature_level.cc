#include "engine/requests/feature_level.h"

#include <algorithm>

#include "engine/base/ascii.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

std::vector<std::string> features_above(std::uint32_t level) {
  std::vector<std::string> found;
  for (const CommandSpec& command : command_table()) {
    if (command.feature_level <= level) continue;
    std::string& name = found.emplace_back(command.name);
    std::transform(name.begin(), name.end(), name.begin(), to_upper);
  }
  for (const Feature& feature : kFeatures) {
    if (feature.level > level) found.emplace_back(feature.name);
  }
  return found;
}

}  // namespace synchrodb
