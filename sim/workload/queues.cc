#include "sim/workload/queues.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sim/base/marks.h"
#include "sim/plan/options.h"
#include "sim/workload/context.h"

namespace synchrodb::sim {
namespace {

// Where BLMOVE moves elements to.
constexpr const char* kDone = "done";
// So few that workers meet.
constexpr std::uint32_t kMaxQueues = 3;
// Enough for most runs to have some in a higher group than the queues, which then takes a lock.
constexpr std::size_t kReceipts = 8;
// What one command may take.
constexpr std::size_t kMaxTaken = 2;
constexpr std::int64_t kSoon = 10'000'000'000;
// A leader keeps a wait that is not renewed for less than this.
constexpr Duration kLongestOrphan = seconds(3);

std::string element_name(std::size_t element) {
  return "e" + std::to_string(element);
}

bool overlap(const std::vector<std::size_t>& some, const std::vector<std::size_t>& others) {
  return std::find_first_of(some.begin(), some.end(), others.begin(), others.end()) != some.end();
}

std::vector<std::size_t> draw_queues(RandomStream& random, std::size_t all) {
  const std::size_t first = random.below(all);
  if (all == 1 || random.chance(2, 3)) return {first};
  return {first, (first + 1) % all};
}

// Of an element; `none` if it is no name of one.
std::size_t number_of(const std::string& name, std::size_t none) {
  std::size_t number = none;
  std::from_chars(name.data() + 1, name.data() + name.size(), number);
  return std::min(number, none);
}

}  // namespace

Queues::Queues(std::uint32_t queues, std::string tag, std::uint64_t receipt_percent,
               std::function<std::int64_t()> now)
    : Workers("push", "take", "look-at-queue"),
      queues_(std::min(queues, kMaxQueues)),
      tag_(std::move(tag)),
      receipt_percent_(receipt_percent),
      now_(std::move(now)) {}

std::string Queues::queue_name(std::size_t queue) const {
  return tag_ + "queue" + std::to_string(queue);
}

// ---- commands ----------------------------------------------------------------------------------

Queues::Argv Queues::draw_push(RandomStream& random, std::size_t queue) {
  Argv argv{random.chance(1, 2) ? "RPUSH" : "LPUSH", queue_name(queue)};
  const std::uint64_t count = 1 + random.below(3) / 2;
  for (std::uint64_t i = 0; i < count; ++i) {
    argv.push_back(element_name(elements_.size()));
    elements_.push_back({queue});
  }
  return argv;
}

Queues::Argv Queues::draw_take(RandomStream& random, const std::vector<std::size_t>& queues,
                               const std::string& timeout) {
  if (queues.size() == 1 && random.chance(1, 3)) {
    return {"BLMOVE", queue_name(queues.front()), tag_ + kDone, "LEFT", "RIGHT", timeout};
  }
  const std::uint64_t how = random.below(3);
  Argv argv = how == 0 ? Argv{"BLMPOP", timeout, std::to_string(queues.size())}
                       : Argv{how == 1 ? "BLPOP" : "BRPOP"};
  for (const std::size_t queue : queues) argv.push_back(queue_name(queue));
  if (how == 0) {
    argv.insert(argv.end(), {"LEFT", "COUNT", std::to_string(kMaxTaken)});
  } else {
    argv.push_back(timeout);
  }
  return argv;
}

Queues::End Queues::work(RedisClient& connection, RandomStream& random, std::int32_t, Kind& kind) {
  if (kind == Kind::kLook) {
    const std::int64_t begin = now_();
    const std::vector<Reply> replies =
        connection.send({{"LRANGE", queue_name(random.below(queues_)), "0", "-1"}});
    return judge_look(replies.empty() ? nullptr : &replies.front(), begin);
  }
  if (kind == Kind::kPush || random.chance(1, 4)) {
    kind = Kind::kPush;
    const Argv argv = draw_push(random, random.below(queues_));
    if (receipt_percent_ > 0 && random.chance(receipt_percent_, 100)) {
      return push_with_receipt(connection, argv);
    }
    const std::vector<Reply> replies = connection.send({argv});
    return judge_push(argv, replies.empty() ? nullptr : &replies.front());
  }
  static constexpr const char* kTimeouts[] = {"0.05", "0.3", "1", "3"};
  const std::vector<std::size_t> queues = draw_queues(random, queues_);
  const bool leaves = random.chance(1, 4);
  const Argv argv = draw_take(random, queues, leaves ? "0" : kTimeouts[random.below(4)]);
  Try tried{queues, now_(), kNoTime};
  const std::vector<Reply> replies =
      leaves ? connection.send_and_leave(argv, random.between(milliseconds(1), seconds(2)))
             : connection.send({argv});
  return judge_take(argv, replies.empty() ? nullptr : &replies.front(), std::move(tried), leaves);
}

Queues::End Queues::work(Client& client, RandomStream& random, std::int32_t, Kind kind) {
  const std::vector<std::size_t> queues = draw_queues(random, queues_);
  if (kind == Kind::kLook) {
    const std::int64_t begin = now_();
    const Outcome seen = client.read({"LRANGE", queue_name(queues.front()), "0", "-1"},
                                     ReadConsistency::kLinearizable);
    const bool answered = seen.kind == Outcome::Kind::kOk || comes_too_early(seen.reply);
    return judge_look(answered ? &seen.reply : nullptr, begin);
  }
  const Argv push = draw_push(random, queues.back());
  const Outcome outcome = client.write(push);
  if (comes_too_early(outcome.reply)) return End::kTooEarly;
  const bool ok = outcome.kind == Outcome::Kind::kOk;
  const bool unknown = outcome.kind == Outcome::Kind::kUnknown;
  const Reply failed = Reply::error("ERR not executed");
  const End end = judge_push(push, ok ? &outcome.reply : unknown ? nullptr : &failed);
  if (kind == Kind::kPush || end != End::kOk) return end;
  Request request;
  request.commands.push_back(draw_take(random, queues, "60"));
  const Argv argv = request.commands.front();
  Try tried{queues, now_(), kNoTime};
  const std::int64_t begin = tried.begin;
  const bool has_rival = begin < rivals_until_;
  const Outcome taken = client.wait(request, {has_rival ? kLongestOrphan : seconds(60)});
  const Reply* reply = taken.kind == Outcome::Kind::kUnknown  ? nullptr
                       : taken.kind == Outcome::Kind::kFailed ? &failed
                                                              : &taken.reply;
  const End took = judge_take(argv, reply, std::move(tried), false);
  if (took != End::kOk) return took;
  // A client that has waited in vain is not served, even if a rival has taken its element.
  return now_() - begin >= (has_rival ? kLongestOrphan.ns / 2 : kSoon) ? End::kFailed : End::kOk;
}

Queues::End Queues::push_with_receipt(RedisClient& connection, const Argv& argv) {
  const Argv receipt{"SET", "receipt" + std::to_string(elements_.size() % kReceipts), argv.back()};
  const std::vector<Argv> transaction{{"MULTI"}, argv, receipt, {"EXEC"}};
  const std::vector<Reply> replies = connection.send(transaction);
  if (replies.size() < transaction.size()) return judge_push(argv, nullptr);
  const auto error = std::ranges::find_if(replies, &Reply::is_error);
  return judge_push(argv, error != replies.end() ? &*error : &replies.back().elements().at(0));
}

// ---- answers -----------------------------------------------------------------------------------

// `reply`: null if there was none.
Queues::End Queues::judge_push(const Argv& argv, const Reply* reply) {
  if (reply == nullptr) return End::kUnknown;
  if (reply->is_error()) return refused(*reply);
  for (std::size_t i = 2; i < argv.size(); ++i) {
    elements_[number_of(argv[i], elements_.size())].pushed = now_();
  }
  return End::kOk;
}

Queues::End Queues::judge_look(const Reply* reply, std::int64_t begin) {
  if (reply == nullptr) return End::kFailed;
  if (reply->is_error()) return refused(*reply);
  for (const Reply& each : reply->elements()) {
    const std::size_t number = number_of(each.text(), elements_.size());
    if (number == elements_.size()) {
      contradict("nobody has pushed " + each.text());
    } else if (elements_[number].taken < begin) {
      contradict(each.text() + " was taken by " + elements_[number].taker + ", and is still there");
    }
  }
  return End::kOk;
}

Queues::End Queues::judge_take(const Argv& argv, const Reply* reply, Try tried, bool left) {
  if (reply == nullptr) {
    unknown_.push_back(std::move(tried));
    rivals_until_ = now_() + kLongestOrphan.ns;
    return End::kUnknown;
  }
  if (reply->is_error()) {
    // A shutdown ends a wait as its client's departure does.
    tried.end = now_();
    if (reply->has_error_code("UNBLOCKED")) gone_.push_back(std::move(tried));
    return refused(*reply);
  }
  const std::int64_t begin = tried.begin;
  if (reply->is_nil()) {
    tried.end = now_();
    (left ? gone_ : nothing_).push_back(std::move(tried));
    return End::kOk;
  }
  SOMETIMES(now_() - begin > 100'000'000, "a client had to wait for the element that it took");
  if (reply->kind() == Reply::Kind::kBulk) {
    take(reply->text(), argv.front(), begin);
    return End::kOk;
  }
  const Reply& what = reply->elements()[1];
  if (what.kind() == Reply::Kind::kBulk) {
    take(what.text(), argv.front(), begin);
  } else {
    for (const Reply& each : what.elements()) take(each.text(), argv.front(), begin);
  }
  return End::kOk;
}

void Queues::take(const std::string& element, const std::string& command, std::int64_t begin) {
  const std::size_t number = number_of(element, elements_.size());
  if (number == elements_.size()) {
    return contradict(command + " took " + element + ", which nobody has pushed");
  }
  Element& taken = elements_[number];
  if (!taken.taker.empty()) {
    contradict(element + " was taken twice, by " + taken.taker + " and by " + command);
  }
  taken.taker = command;
  taken.left = begin;
  taken.taken = now_();
}

// ---- the end -----------------------------------------------------------------------------------

Queues::End Queues::read_all(Client& client, std::int32_t /*process*/) {
  std::vector<Reply> lists;
  for (std::size_t queue = 0; queue <= queues_; ++queue) {
    const Outcome outcome =
        client.read({"LRANGE", queue == queues_ ? tag_ + kDone : queue_name(queue), "0", "-1"},
                    ReadConsistency::kLinearizable);
    if (comes_too_early(outcome.reply)) break;
    if (outcome.kind != Outcome::Kind::kOk || outcome.reply.is_error()) return End::kFailed;
    lists.push_back(outcome.reply);
  }
  judge_places(lists);
  judge_nothing();
  return End::kOk;
}

void Queues::judge_places(const std::vector<Reply>& lists) {
  std::vector<bool> found(elements_.size());
  for (std::size_t list = 0; list < lists.size(); ++list) {
    for (const Reply& reply : lists[list].elements()) {
      const std::string& name = reply.text();
      const std::size_t number = number_of(name, found.size());
      if (number == found.size()) return contradict("nobody has pushed " + name);
      if (found[number]) return contradict(name + " is there twice");
      found[number] = true;
      Element& element = elements_[number];
      const bool done = list == queues_;
      if (!element.taker.empty() && !(done && element.taker == "BLMOVE")) {
        return contradict(name + " was taken by " + element.taker + ", and is still there");
      }
      if (done && element.taker.empty()) element.left = 0;  // nobody knows since when
    }
  }
  judge_lost(found);
}

// Only who was told nothing may have taken what is nowhere.
void Queues::judge_lost(const std::vector<bool>& found) {
  std::vector<std::size_t> room(queues_);
  for (const Try& tried : unknown_) {
    for (const std::size_t queue : tried.queues) room[queue] += kMaxTaken;
  }
  for (std::size_t i = 0; i < elements_.size(); ++i) {
    Element& element = elements_[i];
    const bool taken = !element.taker.empty() && element.taker != "BLMOVE";
    if (found[i] || taken || element.pushed == kNoTime) continue;
    element.left = 0;
    if (element.taker == "BLMOVE" || room[element.queue]-- == 0) {
      return contradict(element_name(i) + " was pushed to " + queue_name(element.queue) +
                        ", and is gone, but nobody has it");
    }
  }
}

void Queues::judge_nothing() {
  for (const Try& tried : nothing_) {
    // For a moment somebody may have had an element who has given it back.
    const auto disturbs = [&](const Try& other) {
      return other.begin < tried.end && tried.begin < other.end &&
             overlap(other.queues, tried.queues);
    };
    if (std::any_of(gone_.begin(), gone_.end(), disturbs) ||
        std::any_of(unknown_.begin(), unknown_.end(), disturbs)) {
      continue;
    }
    for (std::size_t i = 0; i < elements_.size(); ++i) {
      const Element& element = elements_[i];
      const bool there = element.pushed < tried.begin && element.left > tried.end;
      if (!there || !overlap({element.queue}, tried.queues)) continue;
      return contradict("somebody was told that " + queue_name(element.queue) + " is empty, but " +
                        element_name(i) + " was there all the time");
    }
  }
}

std::unique_ptr<Workload> make_queue_clients(const WorkloadContext& context) {
  if (!context.selects("queues")) return nullptr;
  const auto receipts = static_cast<std::uint64_t>(option_value(context.plan, "receipt-percent"));
  return make_clients(context, std::make_unique<Queues>(context.plan.workload.keys,
                                                        context.one_group() ? "" : "{q}", receipts,
                                                        context.clock()));
}

}  // namespace synchrodb::sim
