#include "engine/commands/subscriber_commands.h"

#include <limits>
#include <optional>
#include <utility>

#include "engine/base/numbers.h"
#include "engine/requests/errors.h"

namespace synchrodb {
namespace {

// kSetSubscribers node expected-revision revision clears [topic name subscribers ...]
constexpr std::size_t kFirstCount = 5;
constexpr std::size_t kWordsOfACount = 3;

std::optional<std::uint64_t> number_up_to(std::string_view word, std::uint64_t most) {
  const std::optional<std::int64_t> number = parse_integer(word);
  if (!number || *number < 0 || std::cmp_greater(*number, most)) return std::nullopt;
  return static_cast<std::uint64_t>(*number);
}

std::optional<SubscriberUpdate> parse_subscriber_update(Args args) {
  const auto node = number_up_to(args[1], std::numeric_limits<std::uint64_t>::max());
  const auto expected = number_up_to(args[2], SubscriberUpdate::kRevisions - 1);
  const auto revision = number_up_to(args[3], SubscriberUpdate::kRevisions - 1);
  const auto clears = number_up_to(args[4], 1);
  if (!node || !expected || !revision || !clears) return std::nullopt;
  SubscriberUpdate update{NodeId{*node}, *expected, *revision, *clears == 1};
  for (Args rest = args.subspan(kFirstCount); !rest.empty(); rest = rest.subspan(kWordsOfACount)) {
    if (rest.size() < kWordsOfACount) return std::nullopt;
    const auto topic = number_up_to(rest[0], kTopics - 1);
    const auto count = number_up_to(rest[2], std::numeric_limits<std::uint32_t>::max());
    if (!topic || !count) return std::nullopt;
    update.add(
        {static_cast<Topic>(*topic), std::string(rest[1]), static_cast<std::uint32_t>(*count)});
  }
  return update;
}

Reply set_subscribers(WriteContext& context, Args args) {
  const std::optional<SubscriberUpdate> update = parse_subscriber_update(args);
  if (!update) return errors::syntax();
  SubscriberTable& table = *context.subscribers;
  if (table.record_of(update->node).revision == update->expected_revision) {
    if (update->clears) table.clear(update->node, context.budget);
    for (const SubscriberCount& count : update->counts)
      table.set(update->node, count.topic, count.name, count.subscribers);
    table.set_revision(update->node, update->revision);
    // The leaders of other groups wait for it before a script publishes.
    if (!only_renews(args)) context.announce();
  }
  return Reply::integer(static_cast<std::int64_t>(table.record_of(update->node).revision));
}

Reply read_subscribers(const ReadContext& context, Args args) {
  const SubscriberTable& table = *context.subscribers;
  const std::string_view what = args[1];
  const Topic topic = what.starts_with("shard") ? Topic::kShardChannel : Topic::kChannel;
  if (what == "digest") return Reply::integer(static_cast<std::int64_t>(table.digest_of_sums()));
  if (what == "numpat")
    return Reply::integer(static_cast<std::int64_t>(table.name_count(Topic::kPattern)));
  std::vector<Reply> found;
  if (what == "numsub" || what == "shardnumsub") {
    for (const std::string_view name : args.subspan(2)) {
      context.step();
      found.push_back(Reply::bulk(std::string(name)));
      found.push_back(Reply::integer(static_cast<std::int64_t>(table.subscribers(topic, name))));
    }
  } else if (what == "channels" || what == "shardchannels") {
    for (std::string& name : table.names(topic, args.size() > 2 ? args[2] : "*", context.budget))
      found.push_back(Reply::bulk(std::move(name)));
  } else {
    return errors::syntax();
  }
  return Reply::array(std::move(found));
}

constexpr CommandSpec kSubscriberRows[] = {
    command_row(CommandGroup::kServer, kSetSubscribers, -5, kWrite | kOnSubscribers, {},
                &set_subscribers, kSubscribersLevel,
                "node expected-revision revision clears [topic name subscribers ...]",
                "Sets the counts of a node's subscribers.", "", "O(log(N)) for each name"),
    command_row(CommandGroup::kServer, kReadSubscribers, -2, kRead | kOnSubscribers, {},
                &read_subscribers, kSubscribersLevel, "subcommand [argument ...]",
                "Counts the subscribers of all nodes.", "", "Depends on subcommand."),
};

}  // namespace

void SubscriberUpdate::add(SubscriberCount count) {
  constexpr std::size_t kBesideName = 16;
  bytes += kBesideName + count.name.size();
  counts.push_back(std::move(count));
}

std::vector<std::string> SubscriberUpdate::command() const {
  std::vector<std::string> argv{kSetSubscribers, std::to_string(node.value),
                                std::to_string(expected_revision), std::to_string(revision),
                                clears ? "1" : "0"};
  for (const SubscriberCount& count : counts) {
    argv.push_back(std::to_string(static_cast<int>(count.topic)));
    argv.push_back(count.name);
    argv.push_back(std::to_string(count.subscribers));
  }
  return argv;
}

bool only_renews(Args args) {
  return args.size() == kFirstCount && args.back() == "0";
}

CommandRows subscriber_rows() {
  return kSubscriberRows;
}

}  // namespace synchrodb
