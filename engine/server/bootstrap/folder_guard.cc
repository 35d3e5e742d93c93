#include "engine/server/bootstrap/folder_guard.h"

#include <algorithm>
#include <utility>

#include "engine/server/peers/cluster_identity.h"

namespace synchrodb {

namespace {

std::string name(NodeId node) {
  return "node " + std::to_string(node.value);
}

std::string way_out(NodeId self) {
  return "If a volume is not mounted, mount it and start " + name(self) +
         " again. Only if its data is lost for good, remove " + name(self) +
         " from the cluster and let an empty folder join under an id that was never used. Where " +
         name(self) + " runs elsewhere, give this node another id";
}

}  // namespace

const NodeAddress* remembered(const std::vector<NodeAddress>& known, NodeId node,
                              std::uint64_t version) {
  const auto found = std::find_if(known.begin(), known.end(), [&](const NodeAddress& one) {
    return one.node == node && one.version != 0 && one.version != version;
  });
  return found != known.end() ? &*found : nullptr;
}

std::string founding_objection(NodeId by, const std::string& address, const NodeAddress& node) {
  return name(by) + " at " + address + " remembers " + name(node.node) + " at " + node.rpc +
         ", and this data folder is new: the cluster exists, and is not founded again. " +
         way_out(node.node);
}

FolderGuard::FolderGuard(Host& host, const Self& self, Objections before, Fence& fence,
                         std::function<void()> changed, std::function<void(NodeId)> ask)
    : host_(host),
      self_(self),
      objections_(std::move(before)),
      fence_(fence),
      changed_(std::move(changed)),
      ask_(std::move(ask)) {
  if (!objections_.empty()) act();
}

void FolderGuard::refused(NodeId node, const std::string& why) {
  if (why.contains(kCopiedFolder)) {
    // A copy of the other node's folder casts no doubt on the word of its original.
    if (says_other_folder(why, self_.address.node)) object(node, name(node) + " says: " + why);
  } else if (says_other_folder(why, node)) {
    strangers_.insert(node);
    if (objections_.withdraw(node)) act();
  } else if (says_other_folder(why, self_.address.node)) {
    object(node,
           name(node) + " remembers " + name(self_.address.node) +
               " with another data folder: what it had acknowledged is not in this one, so it "
               "must not vote. " +
               way_out(self_.address.node));
  } else if (self_.founds && says_other_cluster(why)) {
    ask_(node);
  }
}

void FolderGuard::accepted(NodeId node) {
  if (objections_.withdraw(node)) act();
}

void FolderGuard::greeted(const Hello& hello, const std::string& why) {
  const NodeId node = hello.node;
  if (says_other_folder(why, node)) return refused(node, why);
  if (why.empty()) strangers_.erase(node);
  const bool elsewhere = says_other_cluster(why);
  // Of those who do not know the cluster-secret, say, a word does not count.
  if (!self_.founds || !(why.empty() || elsewhere)) return;
  const std::vector<NodeAddress> known = addresses_of(hello);
  const NodeAddress* earlier = remembered(known, self_.address.node, self_.address.version);
  if (earlier == nullptr) return;
  // Another cluster may only have a wrong address of a node of its own.
  const NodeAddress& own = self_.address;
  if (elsewhere && (earlier->rpc != own.rpc || earlier->resp != own.resp)) return;
  const auto other = std::find_if(known.begin(), known.end(),
                                  [node](const NodeAddress& one) { return one.node == node; });
  object(node, founding_objection(node, other != known.end() ? other->rpc : "?", *earlier));
}

void FolderGuard::object(NodeId by, const std::string& why) {
  if (strangers_.contains(by) || !objections_.raise(by, why)) return;
  act();
}

void FolderGuard::act() {
  const bool was_closed = fence_.closed();
  fence_.close(objections_.why());
  if (fence_.closed() && !was_closed) {
    host_.log(LogLevel::kError, "server", "this node neither votes nor serves clients",
              {{"why", fence_.why()}});
  } else if (was_closed && !fence_.closed()) {
    host_.log(LogLevel::kInfo, "server", "nobody objects to this node any more: it takes part");
  }
  changed_();
}

}  // namespace synchrodb
