// PUBLISH SPUBLISH
//
// A message is an entry of the log, like a write: every node hears all messages, in one order, and
// after what was written before them. The reply is the count of receivers in the group's table of
// subscribers. Below kSubscribersLevel nothing can be written to that table, so the reply is 0.
#include <memory>

#include "engine/commands/keys/rows.h"
#include "engine/keyspace/subscriber_table.h"

namespace synchrodb::commands {
namespace {

Reply publish_as(WriteContext& context, Args args, bool sharded) {
  context.published->push_back(std::make_shared<const PublishedMessage>(
      PublishedMessage{std::string(args[1]), std::string(args[2]), sharded}));
  if (KeyEvents* events = context.keys.events()) events->add_message();
  context.announce();
  return Reply::integer(
      static_cast<std::int64_t>(context.subscribers->receivers(args[1], sharded, context.budget)));
}

Reply publish(WriteContext& context, Args args) {
  return publish_as(context, args, false);
}

Reply spublish(WriteContext& context, Args args) {
  return publish_as(context, args, true);
}

constexpr CommandSpec kPublishRows[] = {
    command_row(CommandGroup::kPubSub, "publish", 3,
                kWrite | kFast | kPubSub | kLoading | kStale | kMayReplicate, {}, &publish, 1,
                "channel message", "Posts a message to a channel.", "2.0.0",
                "O(N+M) where N is the number of clients subscribed to the receiving channel and M "
                "is the total number of subscribed patterns (by any client)."),
    command_row(CommandGroup::kPubSub, "spublish", 3,
                kWrite | kFast | kPubSub | kLoading | kStale | kMayReplicate, {key_at(1, kNotKey)},
                &spublish, 1, "shardchannel message", "Post a message to a shard channel", "7.0.0",
                "O(N) where N is the number of clients subscribed to the receiving shard channel."),
};

}  // namespace

CommandRows publish_rows() {
  return kPublishRows;
}

}  // namespace synchrodb::commands
