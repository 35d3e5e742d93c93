#include "sim/workload/job_streams.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "sim/base/marks.h"
#include "sim/workload/context.h"

namespace synchrodb::sim {
namespace {

constexpr const char* kConsumerGroup = "workers";
// So few that workers meet.
constexpr std::uint32_t kMaxStreams = 2;
constexpr std::size_t kPage = 100;
constexpr std::size_t kAllPending = 1'000'000;

std::string stream_name(std::size_t stream) {
  return "stream" + std::to_string(stream);
}

std::string job_name(std::size_t job) {
  return "j" + std::to_string(job);
}

const Reply* find_field(const Reply& map, std::string_view name) {
  const std::vector<Reply>& elements = map.elements();
  for (std::size_t i = 0; i + 1 < elements.size(); i += 2) {
    if (elements[i].text() == name) return &elements[i + 1];
  }
  return nullptr;
}

}  // namespace

JobStreams::JobStreams(std::uint32_t streams, std::function<std::int64_t()> now)
    : Workers("add-job", "do-job", "look-at-stream"),
      streams_(std::min(streams, kMaxStreams)),
      now_(std::move(now)) {}

JobStreams::End JobStreams::work(RedisClient& connection, RandomStream& random,
                                 std::int32_t process, Kind& kind) {
  const std::size_t stream = random.below(streams_.size());
  const Ask ask = [&](const Argv& argv, Reply& reply) {
    std::vector<Reply> replies = connection.send({argv});
    if (replies.empty()) return false;
    reply = std::move(replies.front());
    return true;
  };
  if (kind == Kind::kLook) return look(ask, stream);
  if (kind == Kind::kTake && random.chance(1, 4)) kind = Kind::kPush;
  return kind == Kind::kPush ? add(ask, random, stream) : work(ask, random, process, stream);
}

JobStreams::End JobStreams::work(Client& client, RandomStream& random, std::int32_t process,
                                 Kind kind) {
  const std::size_t stream = random.below(streams_.size());
  const Ask ask = [&](const Argv& argv, Reply& reply) {
    const Outcome outcome = argv.front() == "XRANGE"
                                ? client.read(argv, ReadConsistency::kLinearizable)
                                : client.write(argv);
    if (outcome.kind == Outcome::Kind::kUnknown) return false;
    const bool answered = outcome.kind == Outcome::Kind::kOk || comes_too_early(outcome.reply);
    reply = answered ? outcome.reply : Reply::error("ERR not executed");
    return true;
  };
  if (kind == Kind::kLook) return look(ask, stream);
  const End added = add(ask, random, stream);
  return kind == Kind::kPush || added != End::kOk ? added : work(ask, random, process, stream);
}

// ---- jobs --------------------------------------------------------------------------------------

JobStreams::End JobStreams::add(const Ask& ask, RandomStream& random, std::size_t stream) {
  const std::size_t job = jobs_.size();
  jobs_.push_back({stream});
  const StreamId floor = streams_[stream].last_added;
  Argv argv{"XADD", stream_name(stream), "*", "job", job_name(job)};
  // A limit that is never reached.
  if (random.chance(1, 4)) argv.insert(argv.begin() + 2, {"MAXLEN", "~", "1000000"});
  Reply reply;
  if (!ask(argv, reply)) return End::kUnknown;
  if (reply.is_error()) return refused(reply);
  const std::optional<StreamId> id = parse_stream_id(reply.text());
  if (!id || *id <= floor) {
    contradict(job_name(job) + " was added as " + reply.text() + ", after " + to_string(floor));
    return End::kOk;
  }
  Job& added = jobs_[job];
  if (added.id != StreamId{} && added.id != *id) {
    contradict(job_name(job) + " was added twice, as " + to_string(added.id) + " and as " +
               reply.text());
  }
  added.id = *id;
  added.added = now_();
  streams_[stream].last_added = std::max(streams_[stream].last_added, *id);
  return End::kOk;
}

JobStreams::End JobStreams::work(const Ask& ask, RandomStream& random, std::int32_t process,
                                 std::size_t stream) {
  std::vector<std::size_t> jobs;
  const End end = take(ask, random, "w" + std::to_string(process), stream, jobs);
  for (const std::size_t job : jobs) {
    // He dies, or forgets it.
    if (random.chance(1, 8)) break;
    if (const End finished = finish(ask, job); finished != End::kOk) return finished;
  }
  return end;
}

JobStreams::End JobStreams::take(const Ask& ask, RandomStream& random, const std::string& name,
                                 std::size_t stream, std::vector<std::size_t>& jobs) {
  const std::string key = stream_name(stream);
  Reply reply;
  if (!streams_[stream].has_group) {
    if (!ask({"XGROUP", "CREATE", key, kConsumerGroup, "0", "MKSTREAM"}, reply))
      return End::kUnknown;
    if (reply.is_error() && !reply.has_error_code("BUSYGROUP")) return refused(reply);
    streams_[stream].has_group = true;
  }
  const std::int64_t begin = now_();
  const StreamId floor = streams_[stream].last_given;
  const bool claims = random.chance(1, 5);
  static constexpr const char* kIdle[] = {"0", "100", "1000"};
  static constexpr const char* kPatience[] = {"50", "300", "1000"};
  const std::string count = std::to_string(1 + random.below(3));
  const std::size_t length = random.below(3);
  const Argv argv =
      claims ? Argv{"XAUTOCLAIM", key, kConsumerGroup, name, kIdle[length], "0-0", "COUNT", count}
             : Argv{"XREADGROUP", "GROUP",           kConsumerGroup, name, "COUNT", count,
                    "BLOCK",      kPatience[length], "STREAMS",      key,  ">"};
  if (!ask(argv, reply)) return End::kUnknown;
  if (reply.has_error_code("NOGROUP")) contradict("the consumer group of " + key + " is gone");
  if (reply.is_error()) return refused(reply);
  if (reply.is_nil()) {
    nothing_.push_back({stream, begin, now_()});
  } else if (claims) {
    judge_claimed(stream, reply.elements()[1], begin, jobs);
  } else {
    judge_new(stream, reply.elements()[1], floor, begin, jobs);
  }
  return End::kOk;
}

JobStreams::End JobStreams::finish(const Ask& ask, std::size_t job) {
  ++jobs_[job].tries_done;
  const std::string id = to_string(jobs_[job].id);
  Reply reply;
  if (!ask({"XACK", stream_name(jobs_[job].stream), kConsumerGroup, id}, reply))
    return End::kUnknown;
  if (reply.is_error()) return refused(reply);
  Job& done = jobs_[job];
  if (reply.number() == 0 && done.tries_done == 1) {
    contradict("the group does not know " + job_name(job) + " (" + id + "), which it gave out");
  }
  if (reply.number() == 1) {
    if (done.done != kNever) contradict(job_name(job) + " was acknowledged twice");
    done.done = now_();
  }
  return End::kOk;
}

JobStreams::End JobStreams::look(const Ask& ask, std::size_t stream) {
  // From one that is known, so that a long stream costs no more.
  const std::int64_t begin = now_();
  const StreamId last = streams_[stream].last_added;
  const StreamId first{last.ms - std::min<std::uint64_t>(last.ms, 500), 0};
  Reply reply;
  const Argv argv{"XRANGE", stream_name(stream),  to_string(first), "+",
                  "COUNT",  std::to_string(kPage)};
  if (!ask(argv, reply)) return End::kFailed;
  if (reply.is_error()) return refused(reply);
  judge_entries(stream, reply, first, begin);
  return End::kOk;
}

// ---- answers -----------------------------------------------------------------------------------

std::size_t JobStreams::job_of(std::size_t stream, const Reply& entry) {
  const std::string& id = entry.elements()[0].text();
  const Reply& fields = entry.elements()[1];
  const std::string name = fields.elements().size() == 2 ? fields.elements()[1].text() : "";
  std::size_t job = jobs_.size();
  if (name.size() > 1) std::from_chars(name.data() + 1, name.data() + name.size(), job);
  if (job >= jobs_.size() || jobs_[job].stream != stream) {
    contradict("nobody has added the entry " + id + " to " + stream_name(stream));
    return jobs_.size();
  }
  const StreamId found = parse_stream_id(id).value_or(StreamId{});
  if (jobs_[job].id == StreamId{}) jobs_[job].id = found;
  if (jobs_[job].id == found) return job;
  contradict(name + " is there twice, as " + to_string(jobs_[job].id) + " and as " + id);
  return jobs_.size();
}

void JobStreams::judge_new(std::size_t stream, const Reply& entries, StreamId floor,
                           std::int64_t begin, std::vector<std::size_t>& jobs) {
  for (const Reply& entry : entries.elements()) {
    const std::size_t job = job_of(stream, entry);
    if (job == jobs_.size()) return;
    Job& given = jobs_[job];
    if (given.given != kNever) contradict(job_name(job) + " was given out as new twice");
    if (given.id <= floor) {
      contradict(job_name(job) + " (" + to_string(given.id) + ") was given out as new after " +
                 to_string(floor));
    }
    given.given = begin;
    streams_[stream].last_given = std::max(streams_[stream].last_given, given.id);
    jobs.push_back(job);
  }
}

void JobStreams::judge_claimed(std::size_t stream, const Reply& entries, std::int64_t begin,
                               std::vector<std::size_t>& jobs) {
  for (const Reply& entry : entries.elements()) {
    const std::size_t job = job_of(stream, entry);
    if (job == jobs_.size()) return;
    if (jobs_[job].done < begin) {
      contradict(job_name(job) + " was done, and was given out again");
    }
    SOMETIMES(jobs_[job].tries_done == 0, "a worker took over what another one had left");
    jobs.push_back(job);
  }
}

// A page of the stream, from `first` on, that was asked for at `begin`.
void JobStreams::judge_entries(std::size_t stream, const Reply& entries, StreamId first,
                               std::int64_t begin) {
  std::set<std::size_t> found;
  StreamId last;
  for (const Reply& entry : entries.elements()) {
    const std::size_t job = job_of(stream, entry);
    if (job == jobs_.size()) return;
    if (jobs_[job].id <= last || jobs_[job].id < first) {
      return contradict(stream_name(stream) + " has " + to_string(jobs_[job].id) + " behind " +
                        to_string(std::max(last, first)));
    }
    last = jobs_[job].id;
    found.insert(job);
  }
  if (entries.elements().size() < kPage) last = StreamId::most();
  for (std::size_t job = 0; job < jobs_.size(); ++job) {
    const Job& added = jobs_[job];
    const bool within = added.stream == stream && first <= added.id && added.id <= last;
    if (within && added.added < begin && !found.contains(job)) {
      return contradict(job_name(job) + " was added to " + stream_name(stream) + " as " +
                        to_string(added.id) + ", and is gone");
    }
  }
}

// ---- the end -----------------------------------------------------------------------------------

JobStreams::End JobStreams::read_all(Client& client, std::int32_t /*process*/) {
  const auto read = [&client](const Argv& argv, Reply& reply) {
    const Outcome outcome = client.read(argv, ReadConsistency::kLinearizable);
    reply = outcome.reply;
    return outcome.kind == Outcome::Kind::kOk && !reply.is_error();
  };
  for (std::size_t stream = 0; stream < streams_.size(); ++stream) {
    const std::string key = stream_name(stream);
    Reply page;
    StreamId first;
    do {
      const std::int64_t begin = now_();
      const bool ok =
          read({"XRANGE", key, to_string(first), "+", "COUNT", std::to_string(kPage)}, page);
      if (!ok && !comes_too_early(page)) return End::kFailed;
      if (!ok) page = Reply::array({});
      judge_entries(stream, page, first, begin);
      if (contradicted()) return End::kOk;
      if (page.elements().empty()) break;
      first = parse_stream_id(page.elements().back().elements()[0].text())->next().value();
    } while (page.elements().size() == kPage);
    if (!streams_[stream].has_group) continue;
    Reply groups, pending;
    if (!read({"XINFO", "GROUPS", key}, groups) ||
        !read({"XPENDING", key, kConsumerGroup, "-", "+", std::to_string(kAllPending)}, pending)) {
      return End::kFailed;
    }
    const Reply* given = groups.elements().empty()
                             ? nullptr
                             : find_field(groups.elements().front(), "last-delivered-id");
    if (given == nullptr) {
      contradict("the consumer group of " + key + " is gone");
      return End::kOk;
    }
    judge_group(stream, pending, parse_stream_id(given->text()).value_or(StreamId{}));
  }
  return End::kOk;
}

// What was given out is the group's business until it is done.
void JobStreams::judge_group(std::size_t stream, const Reply& pending, StreamId last_given) {
  std::set<StreamId> open;
  for (const Reply& entry : pending.elements()) {
    open.insert(parse_stream_id(entry.elements()[0].text()).value_or(StreamId{}));
  }
  for (std::size_t number = 0; number < jobs_.size(); ++number) {
    const Job& job = jobs_[number];
    if (job.stream != stream || job.id == StreamId{}) continue;
    const bool given = job.id <= last_given;
    if (!given && job.given != kNever) {
      return contradict(job_name(number) + " was given out, and the group has forgotten it");
    }
    if (given && job.tries_done == 0 && !open.contains(job.id)) {
      return contradict(job_name(number) + " was never done, and nobody will be given it");
    }
    if (job.done != kNever && open.contains(job.id)) {
      return contradict(job_name(number) + " was done, and is still pending");
    }
  }
  judge_nothing(stream, last_given);
}

void JobStreams::judge_nothing(std::size_t stream, StreamId last_given) {
  for (const Nothing& told : nothing_) {
    if (told.stream != stream) continue;
    for (std::size_t number = 0; number < jobs_.size(); ++number) {
      const Job& job = jobs_[number];
      // One that was given to nobody knows whom may have been given at any time.
      const bool known = job.given != kNever || job.id > last_given;
      if (job.stream != stream || !known || job.added >= told.begin || job.given <= told.end) {
        continue;
      }
      return contradict("a worker was told that " + stream_name(stream) + " has no new job, but " +
                        job_name(number) + " was there all the time");
    }
  }
}

std::unique_ptr<Workload> make_stream_clients(const WorkloadContext& context) {
  if (!context.selects("streams")) return nullptr;
  return make_clients(context,
                      std::make_unique<JobStreams>(context.plan.workload.keys, context.clock()));
}

}  // namespace synchrodb::sim
