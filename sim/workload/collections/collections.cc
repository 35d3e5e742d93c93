#include "sim/workload/collections/collections.h"

#include <algorithm>
#include <utility>

#include "sim/base/marks.h"
#include "sim/clients/command_pattern.h"
#include "sim/plan/options.h"
#include "sim/workload/context.h"

namespace synchrodb::sim {
namespace {

// What a client would have got.
std::string reply_at(const CommandPlaces::Place& place) {
  const Reply kept = place.reply.decode(nullptr);
  return flatten(place.step && kept.has_elements() ? kept.elements().front() : kept);
}

}  // namespace

Collections::Collections(const Repertoire& repertoire, CommandDraw draw, Oracles& oracles)
    : repertoire_(repertoire), draw_(std::move(draw)), oracles_(oracles) {}

Collections::End Collections::perform(Call& call) {
  Client& client = call.client;
  RandomStream& random = call.random;
  const auto kind = kind_named<Kind>(call.kind, {{"command", Kind::kCommand},
                                                 {"transaction", Kind::kTransaction},
                                                 {"blocking-pop", Kind::kBlockingPop},
                                                 {"query", Kind::kRead},
                                                 {"lease-query", Kind::kLeaseRead}});
  if (kind != Kind::kRead && kind != Kind::kLeaseRead) return write(client, random, kind);
  return read(client, draw_.draw(random, repertoire_.reads),
              kind == Kind::kRead ? ReadConsistency::kLinearizable : ReadConsistency::kLease);
}

Collections::End Collections::write(Client& client, RandomStream& random, Kind kind) {
  // Somebody has to add elements, whatever the mix.
  const bool blocks = kind == Kind::kBlockingPop && random.chance(1, 3);
  Write& write = writes_.emplace_back(Write{{}, oracles_.last_position()});
  Request& request = write.request;
  request.transaction = kind == Kind::kTransaction;
  request.commands.push_back(
      draw_.draw(random, blocks ? repertoire_.blocking : repertoire_.writes));
  for (auto more = request.transaction ? 1 + random.below(3) : 0; more > 0; --more) {
    request.commands.push_back(
        draw_.draw(random, random.chance(1, 3) ? repertoire_.reads : repertoire_.writes));
  }
  const Outcome outcome =
      blocks ? client.wait(request, {random.between(milliseconds(10), milliseconds(300))})
             : client.execute(request);
  write.ceiling = oracles_.last_position();
  write.ended = true;
  if (draw_.sharded()) {
    // Each attempt has a name of its own, and only the last can have been executed.
    write.group = outcome.group;
    request.session = outcome.session;
    request.sequence = outcome.sequence;
  }
  // A leader of the first release lets the end of a wait into the log, where nobody can read it
  // yet.
  const bool unreadable = blocks && outcome.error == InternalError::kMalformedEntry;
  if (comes_too_early(outcome.reply) || unreadable) {
    if (request.waiting != Waiting::kOver) write.outcome = Outcome::Kind::kFailed;
    return End::kTooEarly;
  }
  write.outcome = outcome.kind;
  if (outcome.kind == Outcome::Kind::kUnknown) return End::kUnknown;
  if (outcome.kind == Outcome::Kind::kFailed) return End::kFailed;
  write.reply = flatten(outcome.reply);
  SOMETIMES(blocks && outcome.reply.is_nil(), "a blocking pop timed out");
  return End::kOk;
}

Collections::End Collections::read(Client& client, Argv argv, ReadConsistency consistency) {
  const Index floor = oracles_.last_position();
  const Outcome outcome = client.read(argv, consistency);
  if (comes_too_early(outcome.reply)) return End::kTooEarly;
  if (outcome.kind != Outcome::Kind::kOk) return End::kFailed;
  if (draw_.sharded()) {
    reads_.push_back({floor, oracles_.last_position(), std::move(argv), flatten(outcome.reply)});
    return End::kOk;
  }
  oracles_.on_read(floor, outcome.group, outcome.index);
  // Where a plan tolerates an old index, the reply must still be that of a state it may have seen.
  const Index seen = std::max(floor, outcome.index);
  reads_.push_back({seen, seen, std::move(argv), flatten(outcome.reply)});
  return End::kOk;
}

Collections::End Collections::read_all(Client& client, std::int32_t /*process*/) {
  Argv argv;
  for_each_word(repertoire_.reads.front(), [&](std::string_view word) { argv.emplace_back(word); });
  for (std::uint32_t key = 0; key < draw_.keys(); ++key) {
    argv[1] = draw_.key(key);
    const End end = read(client, argv, ReadConsistency::kLinearizable);
    if (end != End::kOk) return end;
  }
  return End::kOk;
}

std::optional<std::string> Collections::place(Write& write, const Oracles& oracles,
                                              std::vector<PlacedWrite>& placed) {
  Request& request = write.request;
  const bool answered = write.outcome == Outcome::Kind::kOk;
  auto at = oracles.places(write.group).find_executed(request.session, request.sequence);
  // A transaction over groups that fails early has the name of another of its steps.
  if (at && at->step && !is_one_of<shard_ops::Decide>(at->step)) at.reset();
  if (!at) {
    if (!answered) return std::nullopt;
    if (request.waiting == Waiting::kNot || write.reply != flatten(Reply::nil())) {
      return spell(request.commands) + " returned [ " + write.reply +
             "], but is not in the committed log";
    }
    // A timeout needs no entry, only a moment at which there was nothing to take.
    reads_.push_back({write.floor, write.ceiling, {"EXISTS", request.commands[0][1]}, "0 "});
    return std::nullopt;
  }
  // The first release has no collections; a wait that was called off takes nothing.
  if (at->feature_level == 0 || at->called_off) return std::nullopt;
  const Index index = oracles.position_of(write.group, at->index);
  SOMETIMES(at->step.has_value(), "a command on collections ran over several groups");
  const auto executed = [&](const char* although) {
    return spell(request.commands) + " was executed at index " + std::to_string(index.value) +
           ", " + although;
  };
  if (write.outcome == Outcome::Kind::kFailed) return executed("but reported as failed");
  if (index <= write.floor) return executed("which was committed before it was sent");
  if (answered && index > write.ceiling) return executed("after it had been acknowledged");
  placed.push_back({index, std::move(request.commands),
                    answered ? std::move(write.reply) : reply_at(*at), write.group});
  return std::nullopt;
}

// Only the end of a call tells its name and group. The end of a wait may give an element back.
Index Collections::horizon_over_groups() const {
  const auto hidden = std::ranges::find_if(writes_, [](const Write& write) {
    return !write.ended || write.request.waiting == Waiting::kOver;
  });
  return hidden == writes_.end() ? kNoHorizon : hidden->floor.next();
}

std::optional<std::string> Collections::judge(const Oracles& oracles) {
  std::vector<PlacedWrite> placed;
  Index horizon = draw_.sharded() ? horizon_over_groups() : kNoHorizon;
  SOMETIMES(draw_.sharded() && horizon == kNoHorizon,
            "all replies over groups were checked by the model");
  for (Write& write : writes_) {
    if (draw_.sharded() && !write.ended) continue;
    const std::size_t before = placed.size();
    if (auto wrong = place(write, oracles, placed)) return wrong;
    // A deposed leader from before an upgrade can refuse a wait that has taken something already.
    // The library then gives it back, at an index that no client learns.
    if (write.request.waiting == Waiting::kOver && placed.size() > before) {
      horizon = std::min(horizon, placed.back().index);
    }
  }
  std::erase_if(placed, [&](const PlacedWrite& write) { return write.index >= horizon; });
  std::erase_if(reads_, [&](const PlacedRead& read) { return read.to >= horizon; });
  std::stable_sort(placed.begin(), placed.end(),
                   [](const PlacedWrite& a, const PlacedWrite& b) { return a.index < b.index; });
  return replay(placed, std::move(reads_));
}

void Collections::check(Findings& findings) {
  if (findings.violated()) return;
  if (std::optional<std::string> wrong = judge(oracles_))
    findings.add({"wrong-answer", std::move(*wrong)});
}

std::unique_ptr<Workload> make_collection_clients(const WorkloadContext& context) {
  const WorkloadPlan& plan = context.plan.workload;
  const Repertoire* repertoire = find_repertoire(plan.name);
  if (repertoire == nullptr || !context.selects(plan.name)) return nullptr;
  const auto value_bytes = static_cast<std::size_t>(option_value(context.plan, "value-bytes"));
  return make_clients(context,
                      std::make_unique<Collections>(
                          *repertoire, CommandDraw(plan.keys, value_bytes, !context.one_group()),
                          context.store.surroundings().oracles));
}

}  // namespace synchrodb::sim
