// Surveys the cluster for `cluster health`, the metrics and the status page, and answers the
// surveys of other members. Nothing is sent unless somebody asks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/health/cluster_health.h"
#include "engine/server/monitor/digest_service.h"
#include "engine/server/monitor/move_progress.h"

namespace synchrodb {

struct Hello;
struct ServerParts;

struct Examination {
  Survey survey;
  HealthReport report;
};

class ClusterMonitor {
 public:
  // `parts` and the folder's disks outlive this.
  ClusterMonitor(const ServerParts& parts, const DataFolder& folder);

  // A process has dialled this node, and was refused for the reason `why`; empty: it was let in.
  void on_greeted(const Hello& hello, const std::string& why);
  // This node has failed to connect to `node`.
  void on_failed_dial(NodeId node, const std::string& why);

  // To be called once a second.
  void tick();
  // For NodeRequest::kCondition and kDigest. Never parks.
  ClientReply answer(const ClientRequest& request);

  // Asks all members, and waits for elections that are under way. An error: the node is recovering.
  Result<Examination> examine();
  // For callers that come often, and that nobody has authenticated: it shares one survey among
  // them, and parks for half a second at most. Null: the node is recovering.
  std::shared_ptr<const Examination> recent(Duration max_age = seconds(1));

 private:
  struct Answer {
    Instant asked;
    Survey::Contact contact = Survey::Contact::kSilent;
    NodeCondition condition = {};
    std::optional<Survey::ClockOffset> clock = {};
  };
  struct Refusal {
    Instant at;
    std::string why;
  };

  Examination examine_once(Duration patience);
  void ask(const std::vector<NodeId>& nodes, Instant deadline);
  const Answer* answer_of(NodeId node) const;
  std::string recent_refusal_of(NodeId node) const;
  std::vector<NodeId> members(Instant since) const;
  Survey::Node describe(NodeId node) const;
  NodeCondition own_condition() const;

  const ServerParts& parts_;
  MoveProgress moves_;
  DigestService digests_;
  std::map<NodeId, Answer> answers_;    // the latest of each
  std::map<NodeId, Refusal> refusals_;  // the latest handshake of each that was refused
  std::shared_ptr<const Examination> recent_;
  Instant recent_at_;
  bool refreshing_ = false;
};

}  // namespace synchrodb
