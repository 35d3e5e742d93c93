#include "engine/commands/categories.h"

#include <array>
#include <optional>

namespace synchrodb {
namespace {

// A command is in a category by one of these flags or by its group. "slow" is what is not fast.
struct CategoryWord {
  std::string_view word;
  CommandFlags flags;
  std::optional<CommandGroup> group = {};
};

constexpr CategoryWord kCategoryWords[] = {
    {"keyspace", kKeyspaceCategory},
    {"read", kRead},
    {"write", kWrite},
    {"set", kSortableCategories, CommandGroup::kSet},
    {"sortedset", kSortableCategories, CommandGroup::kSortedSet},
    {"list", kSortableCategories, CommandGroup::kList},
    {"hash", 0, CommandGroup::kHash},
    {"string", 0, CommandGroup::kString},
    {"bitmap", 0, CommandGroup::kBitmap},
    {"hyperloglog", 0, CommandGroup::kHyperLogLog},
    {"geo", 0, CommandGroup::kGeo},
    {"stream", 0, CommandGroup::kStream},
    {"pubsub", kPubSub},
    {"admin", kAdmin | kAdminCategory},
    {"fast", kFast},
    {"slow", 0},
    {"blocking", kBlocking | kBlockOption},
    {"dangerous", kDangerousCategory | kAdmin},
    {"connection", kConnectionCategory},
    {"transaction", 0, CommandGroup::kTransactions},
    {"scripting", 0, CommandGroup::kScripting},
};

constexpr auto kCategories = [] {
  std::array<std::string_view, std::size(kCategoryWords)> names;
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = kCategoryWords[i].word;
  return names;
}();

}  // namespace

CommandFlags reported_flags(const CommandSpec& spec) {
  if (!spec.subcommands.empty()) return 0;
  return spec.has(kMayReplicate) ? spec.flags & ~CommandFlags{kWrite} : spec.flags;
}

std::span<const std::string_view> all_categories() {
  return kCategories;
}

bool is_in_category(const CommandSpec& spec, std::size_t category) {
  const CategoryWord& wanted = kCategoryWords[category];
  if (wanted.word == "slow") return !spec.has(kFast);
  CommandFlags flags = reported_flags(spec);
  if (spec.group == CommandGroup::kScripting) flags &= ~CommandFlags{kRead};  // as in Redis
  return (flags & wanted.flags) != 0 || (wanted.group == spec.group && spec.subcommands.empty());
}

}  // namespace synchrodb
