// Workers that share queues: some push elements, others wait for them (BLPOP and its relatives), at
// whatever node they are connected to, and leave when they have waited for long enough.
//
// No two elements are alike. Each is taken once, or is where it was put; and nobody is told that
// there is nothing while there is something.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "sim/workload/workers.h"

namespace synchrodb::sim {

class Queues final : public Workers {
 public:
  // `now`: true time in nanoseconds.
  // `tag`: in front of every queue, so that all are in one slot.
  // `receipt_percent`: so many pushes are transactions that also set a key without the tag.
  Queues(std::uint32_t queues, std::string tag, std::uint64_t receipt_percent,
         std::function<std::int64_t()> now);

  // To take is BLPOP, BRPOP or BLMPOP; or BLMOVE, to where elements stay.
  End work(RedisClient& connection, RandomStream& random, std::int32_t process,
           Kind& kind) override;
  End work(Client& client, RandomStream& random, std::int32_t process, Kind kind) override;
  End read_all(Client& client, std::int32_t process) override;

 private:
  using Argv = std::vector<std::string>;
  static constexpr std::int64_t kNoTime = std::numeric_limits<std::int64_t>::max();

  struct Element {
    std::size_t queue;
    std::int64_t pushed = kNoTime;  // it was there from then on; kNoTime: it may never have been
    std::int64_t left = kNoTime;    // it was there at least until then; kNoTime: it still is
    std::string taker = {};         // the command that was answered with it,
    std::int64_t taken = kNoTime;   // and when
  };
  // A command that waited, and was not answered with an element.
  struct Try {
    std::vector<std::size_t> queues;
    std::int64_t begin;
    std::int64_t end;  // kNoTime: it may still be executed
  };

  Argv draw_push(RandomStream& random, std::size_t queue);
  std::string queue_name(std::size_t queue) const;
  Argv draw_take(RandomStream& random, const std::vector<std::size_t>& queues,
                 const std::string& timeout);
  End push_with_receipt(RedisClient& connection, const Argv& argv);
  End judge_push(const Argv& argv, const Reply* reply);
  End judge_look(const Reply* reply, std::int64_t begin);
  End judge_take(const Argv& argv, const Reply* reply, Try tried, bool left);
  void take(const std::string& element, const std::string& command, std::int64_t begin);
  void judge_places(const std::vector<Reply>& lists);
  void judge_lost(const std::vector<bool>& found);
  void judge_nothing();

  std::size_t queues_;
  std::string tag_;
  std::uint64_t receipt_percent_;
  std::function<std::int64_t()> now_;
  std::vector<Element> elements_;
  std::vector<Try> nothing_;  // was told that there is nothing
  std::vector<Try> gone_;     // left, and may have had an element for a moment
  std::vector<Try> unknown_;  // was told nothing
  // Until then a leader may still serve one of those, whose node it takes for alive.
  std::int64_t rivals_until_ = 0;
};

std::unique_ptr<Workload> make_queue_clients(const WorkloadContext& context);

}  // namespace synchrodb::sim
