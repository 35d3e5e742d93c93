// Answers the feeds of other nodes, for the groups that this node leads. A request with nothing to
// be told is held until there is something, or for a second.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "engine/node/node.h"
#include "engine/server/feeds/group_listener.h"

namespace synchrodb {

// Destroyed after its fiber has unwound.
class FeedServer {
 public:
  static constexpr Duration kLongestHold = seconds(1);

  using Listeners = std::function<GroupListener&(GroupId)>;

  // References outlive this.
  FeedServer(Env& env, Node& node, Listeners listeners);

  // A fiber's body; ends only by cancellation.
  void run();

  // Neither parks.
  void serve(ClientRequest&& request, std::unique_ptr<Responder> responder);
  void on_logged(GroupId group);

 private:
  struct Poll {
    FeedRequest request;
    std::unique_ptr<Responder> responder;
    Instant deadline;
    Index passed = {};  // up to here its filter has let nothing through
  };

  // True: it is answered. `progress`: also if all new entries have nothing to tell.
  bool try_to_answer(GroupId group, Poll& poll, bool progress);
  void answer_polls(GroupId group, bool progress);

  Env& env_;
  Node& node_;
  Listeners listeners_;
  Event wake_;
  std::map<GroupId, std::vector<Poll>> polls_;
  std::set<GroupId> logged_;  // since their polls were looked at
};

}  // namespace synchrodb
