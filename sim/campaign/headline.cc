#include "sim/campaign/headline.h"

#include <vector>

#include "sim/campaign/summary.h"
#include "sim/plan/fault_table.h"

namespace synchrodb::sim {
namespace {

constexpr std::size_t kHeadlineColumns = 100;

// The items are separated by commas, and continue on further lines.
std::string labelled_list(std::string_view label, const std::vector<std::string>& items,
                          std::size_t indent) {
  std::string out;
  std::string line(label);
  line.resize(indent, ' ');
  for (const std::string& item : items) {
    if (line.size() > indent && line.size() + item.size() + 3 > kHeadlineColumns) {
      out += line + ",\n";
      line.assign(indent, ' ');
    }
    line += (line.size() > indent ? ", " : "") + item;
  }
  return out + line + (items.empty() ? "none\n" : "\n");
}

}  // namespace

std::string headline(std::string_view verdict, std::uint64_t operations,
                     const std::map<std::string, FaultCount>& faults, std::size_t indent) {
  std::vector<std::string> struck;
  std::vector<std::string> not_tried;
  for (const FaultSpec& spec : fault_table()) {
    const auto count = faults.find(std::string(spec.name));
    const bool has_struck = count != faults.end() && count->second.effective > 0;
    (has_struck ? struck : not_tried).emplace_back(spec.name);
  }
  return labelled_list("verdict", {std::string(verdict)}, indent) +
         labelled_list("answered", {with_commas(operations) + " operations"}, indent) +
         labelled_list("struck by", struck, indent) + labelled_list("not tried", not_tried, indent);
}

}  // namespace synchrodb::sim
