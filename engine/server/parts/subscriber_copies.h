// Gives the groups that this node leads the counts of subscribers, when their entries need them.
//
// A script or transaction with keys runs in the keys' group, and the reply of its PUBLISH must come
// from that group's log. So the leader holds such a write back, reads the meta group's counts, and
// first proposes what its group's copy lacks. A group in which nothing publishes has no copy.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "engine/env/transport.h"
#include "engine/router/client.h"
#include "engine/server/parts/publish_finder.h"

namespace synchrodb {

struct ServerParts;

class SubscriberCopies {
 public:
  // `parts` outlives this.
  explicit SubscriberCopies(const ServerParts& parts) : parts_(parts) {}

  // For a write to another group than the first. True: both arguments were taken, and go to
  // Node::serve_in_group() later. Never parks.
  bool hold(ClientRequest& request, std::unique_ptr<Responder>& responder);

 private:
  struct Held {
    ClientRequest request;
    std::unique_ptr<Responder> responder;
  };
  struct Group {
    std::unique_ptr<Client> client;
    std::vector<Held> held;
    bool served = false;  // by a fiber
  };

  void serve(GroupId id, Group& group);
  bool needs_update(GroupId id, Client& client);
  bool update_copy(GroupId id, Client& client);

  const ServerParts& parts_;
  PublishFinder finder_;
  std::map<GroupId, Group> groups_;
  bool meta_is_silent_ = false;  // the last read of it has failed
};

}  // namespace synchrodb
