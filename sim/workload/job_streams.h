// Workers of a consumer group: some add jobs to streams, others read new ones (XREADGROUP), do them
// and say so (XACK), or die before they have; then others claim what was theirs (XAUTOCLAIM).
//
// No two jobs are alike. Each is given out as new once, and stays the group's business until it is
// done; ids grow.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "engine/types/stream_id.h"
#include "sim/workload/workers.h"

namespace synchrodb::sim {

class JobStreams final : public Workers {
 public:
  // `now`: true time in nanoseconds.
  JobStreams(std::uint32_t streams, std::function<std::int64_t()> now);

  End work(RedisClient& connection, RandomStream& random, std::int32_t process,
           Kind& kind) override;
  End work(Client& client, RandomStream& random, std::int32_t process, Kind kind) override;
  End read_all(Client& client, std::int32_t process) override;

 private:
  using Argv = std::vector<std::string>;
  // Sends one command; false: nobody knows what became of it.
  using Ask = std::function<bool(const Argv& argv, Reply& reply)>;
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  struct Job {
    std::size_t stream;
    StreamId id = {};              // zero: not known
    std::int64_t added = kNever;   // it was there from then on
    std::int64_t given = kNever;   // as new; nobody had it before then
    std::int64_t done = kNever;    // by an answer; the group is through with it from then on
    std::uint32_t tries_done = 0;  // XACKs that were sent
  };
  struct Stream {
    bool has_group = false;  // for sure
    StreamId last_added;     // of those that were answered
    StreamId last_given;
  };
  // Somebody who asked for new jobs and was told that there are none.
  struct Nothing {
    std::size_t stream;
    std::int64_t begin;
    std::int64_t end;
  };

  End add(const Ask& ask, RandomStream& random, std::size_t stream);
  End work(const Ask& ask, RandomStream& random, std::int32_t process, std::size_t stream);
  End look(const Ask& ask, std::size_t stream);
  // New ones, or what others have left behind. The jobs' numbers go to `jobs`.
  End take(const Ask& ask, RandomStream& random, const std::string& name, std::size_t stream,
           std::vector<std::size_t>& jobs);
  End finish(const Ask& ask, std::size_t job);

  void judge_new(std::size_t stream, const Reply& entries, StreamId floor, std::int64_t begin,
                 std::vector<std::size_t>& jobs);
  void judge_claimed(std::size_t stream, const Reply& entries, std::int64_t begin,
                     std::vector<std::size_t>& jobs);
  void judge_entries(std::size_t stream, const Reply& entries, StreamId first, std::int64_t begin);
  void judge_group(std::size_t stream, const Reply& pending, StreamId last_given);
  void judge_nothing(std::size_t stream, StreamId last_given);
  // The job of an entry [id, [field, value]]; the number of jobs, if there is none.
  std::size_t job_of(std::size_t stream, const Reply& entry);

  std::vector<Stream> streams_;
  std::function<std::int64_t()> now_;
  std::vector<Job> jobs_;
  std::vector<Nothing> nothing_;
};

std::unique_ptr<Workload> make_stream_clients(const WorkloadContext& context);

}  // namespace synchrodb::sim
