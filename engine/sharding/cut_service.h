// The parts of a cut whose groups the backup's node lacks: it runs a LocalCutPart at their leaders,
// step by step, and reads their snapshots piece by piece.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "engine/sharding/cut_part.h"

namespace synchrodb {

// The leader's side. Destroyed after its fibers have unwound.
class CutService {
 public:
  // References outlive this.
  CutService(Env& env, ShardHost& host);
  ~CutService();

  // A request for NodeRequest::kCut. Never parks.
  void serve(ClientRequest&& request, std::unique_ptr<Responder> responder);

 private:
  struct Session;

  std::shared_ptr<Session> open_session(std::uint64_t id, GroupId group);

  Env& env_;
  ShardHost& host_;
  std::map<std::uint64_t, std::shared_ptr<Session>> sessions_;
};

struct RemoteCutPart {
  std::unique_ptr<CutPart> part;
  // To be called every few seconds until its snapshot is read, or `holder` forgets it. Never parks.
  std::function<void()> keep_alive;
};

// `env` outlives the result, and the reader that it opens.
RemoteCutPart make_remote_cut_part(Env& env, GroupId group, NodeId holder);

}  // namespace synchrodb
