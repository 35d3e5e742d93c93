// Keeps a node whose data folder was lost from voting, and says so
// (engine/server/bootstrap/objections.h: why).
//
// Who had the folder is known to the others. They say so when they refuse the node, or when they
// say hello: a hello names every node that the other knows of, and when each last announced itself.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "engine/server/bootstrap/fence.h"
#include "engine/server/bootstrap/objections.h"
#include "engine/server/host/host.h"
#include "engine/server/peers/address_book.h"
#include "engine/server/peers/hello.h"

namespace synchrodb {

// How `node` is remembered among `known`, as it announced itself at another time than `version`;
// null: it is not.
const NodeAddress* remembered(const std::vector<NodeAddress>& known, NodeId node,
                              std::uint64_t version);
// The same for people: why a node whose folder is empty must not found a cluster. `by`: who
// remembers it.
std::string founding_objection(NodeId by, const std::string& address, const NodeAddress& node);

class FolderGuard {
 public:
  struct Self {
    NodeAddress address;  // as it has announced it
    bool founds = false;  // it came with an empty folder, to found a cluster
  };
  // `fence` is closed while there are objections. `changed`: they are to be saved. `ask`: a node
  // belongs to another cluster than the one that this node founds: does it remember this one?
  FolderGuard(Host& host, const Self& self, Objections before, Fence& fence,
              std::function<void()> changed, std::function<void(NodeId)> ask);

  // `node` has refused this one's hello, or its own was refused, with these words.
  void refused(NodeId node, const std::string& why);
  // `node` has let this one in.
  void accepted(NodeId node);
  // A node has said hello; `why`: what it was refused with; empty: it was let in.
  void greeted(const Hello& hello, const std::string& why);
  void object(NodeId by, const std::string& why);

  const Objections& objections() const { return objections_; }

 private:
  void act();

  Host& host_;
  Self self_;
  Objections objections_;
  Fence& fence_;
  std::function<void()> changed_;
  std::function<void(NodeId)> ask_;
  // Came with another folder than they had themselves: their word does not count.
  std::set<NodeId> strangers_;
};

}  // namespace synchrodb
