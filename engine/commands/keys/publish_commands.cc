// PUBLISH SPUBLISH
//
// A message is an entry of the log, like a write: every node hears all messages, in one order, and
// after what was written before them. Who listens is each node's own business, and no part of the
// state: the count of receivers that clients are answered is put in by their node.
#include <memory>

#include "engine/commands/handlers.h"

namespace synchrodb::commands {
namespace {

Reply publish_as(WriteContext& context, Args args, bool sharded) {
  context.published->push_back(std::make_shared<const PublishedMessage>(
      PublishedMessage{std::string(args[1]), std::string(args[2]), sharded}));
  if (KeyEvents* events = context.keys.events()) events->add_message();
  context.announce();
  return Reply::integer(0);
}

}  // namespace

Reply publish(WriteContext& context, Args args) {
  return publish_as(context, args, false);
}

Reply spublish(WriteContext& context, Args args) {
  return publish_as(context, args, true);
}

}  // namespace synchrodb::commands
