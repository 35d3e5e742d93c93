// The commands by which nodes change and read the table of subscribers
// (engine/keyspace/subscriber_table.h). They have no keys, and clients cannot send them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/commands/command_spec.h"
#include "engine/keyspace/subscriber_table.h"

namespace synchrodb {

// Answers with the node's revision afterwards. It has no effect unless the revision before is the
// expected one, so an entry that comes twice or late does no harm.
inline constexpr const char* kSetSubscribers = "synchrodb.setsubscribers";
// Takes a subcommand of PUBSUB in lower case, with its arguments, and answers as PUBSUB does. The
// subcommand "digest" answers with SubscriberTable::digest_of_sums().
inline constexpr const char* kReadSubscribers = "synchrodb.subscribers";

struct SubscriberUpdate {
  // Revisions are integers of replies, and below this.
  static constexpr std::uint64_t kRevisions = std::uint64_t{1} << 62;
  // An update ends with the count that takes it past this size, so that it is no large request.
  static constexpr std::size_t kGoodBytes = std::size_t{64} << 10;

  NodeId node;
  std::uint64_t expected_revision = 0;
  std::uint64_t revision = 0;
  bool clears = false;  // the node's other counts become 0
  std::vector<SubscriberCount> counts = {};
  std::size_t bytes = 0;

  void add(SubscriberCount count);
  bool full() const { return bytes >= kGoodBytes; }
  // A call of kSetSubscribers.
  std::vector<std::string> command() const;
};

// Whether a call of kSetSubscribers changes no count, and only the node's revision.
bool only_renews(Args args);

CommandRows subscriber_rows();

}  // namespace synchrodb
