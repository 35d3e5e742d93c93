// What is said of a run: by the oracle, by the checkers of histories, and of its faults.
#include <utility>

#include "sim/check/transactions/check_transactions.h"
#include "sim/check/transactions/write_transactions.h"
#include "sim/check/write.h"
#include "sim/world/world.h"

namespace synchrodb::sim {
namespace {

// Configurations that the checker may try on each key.
constexpr std::uint64_t kCheckerSteps = 2'000'000;
constexpr std::uint64_t kExplanationSteps = 800'000;

}  // namespace

void World::judge(RunResult& result) {
  result.seed = plan_.seed;
  result.nodes = plan_.nodes;
  result.virtual_seconds = static_cast<double>(kernel_.now().ns) * 1e-9;
  result.events = kernel_.events();
  result.ok = count().ok;
  result.fail = count().fail;
  result.info = count().info;
  result.begun.assign(nemesis_->struck().begin(), nemesis_->struck().end());
  result.contents = std::move(contents_);
  result.tolerated = tolerated_;
  if (script_ != nullptr) {
    if (!violation_ && options_.check && !options_.stop_at) {
      std::vector<Violation> found = options_.script->judge();
      if (!found.empty()) violation_ = std::move(found.front());
    }
  } else {
    judge_history();
  }
  const bool harmless = !violation_;
  if (harmless) violation_ = broken_rule_;
  if (violation_) {
    result.verdict = Verdict::kViolation;
    result.violated = violation_->property;
    result.detail = violation_->detail;
    result.violated_node = violation_->node;
    result.violated_group = violation_->group;
    result.violated_at = violation_->time;
    result.violated_operations = violation_->operations;
    if (options_.violation) options_.violation(*violation_);
    result.last_events = harmless ? before_broken_rule_ : trace_.recent();
  } else if (unknown_) {
    result.verdict = Verdict::kUnknown;
    result.detail = *unknown_;
  }
  kernel_.feed(DigestKind::kWorld, result.ok, result.fail * 1'000'003 + result.info);
  result.digest = kernel_.digest().value();
  for (const Digest::Checkpoint& point : kernel_.digest().checkpoints()) {
    result.checkpoints.push_back(point.value);
  }
  report_faults(result);
}

// What only the checkers of the plan's own workload can tell.
void World::judge_history() {
  workload_.locate_operations(oracles_);
  if (const auto& wrong = workload_.expiry().contradiction(); wrong && !violation_) {
    violation_ = Violation{"expiry", *wrong};
  }
  if (!violation_) {
    if (auto wrong = workload_.wrong_answer(oracles_)) {
      violation_ = Violation{"wrong-answer", std::move(*wrong)};
    }
  }
  if (!violation_ && options_.check && workload_.transactions() != nullptr) judge_transactions();
  if (!violation_ && options_.check) {
    check::Options how;
    how.model = workload_.model();
    how.explain = false;
    how.limits.steps = kCheckerSteps;
    how.poll = options_.poll;
    const check::Judgement judgement = check::check(workload_.history(), how);
    if (judgement.verdict == check::Verdict::kInvalid) {
      violation_ = explain(judgement);
    } else if (judgement.verdict == check::Verdict::kUnknown) {
      unknown_ = "the linearizability checker gave up: " + judgement.exhausted;
    }
  }
  if (options_.recorded) {
    RecordedHistory recorded{workload_.history(), workload_.model()};
    if (workload_.transactions() != nullptr) recorded.transactions = *workload_.transactions();
    options_.recorded(std::move(recorded));
  }
  if (options_.history == nullptr) return;
  if (workload_.transactions() != nullptr) {
    *options_.history = check::write_transactions(*workload_.transactions());
    return;
  }
  check::Label label;
  label.model = workload_.model();
  *options_.history = check::write_json_lines(workload_.history(), label);
}

void World::judge_transactions() {
  check::TransactionOptions how;
  how.poll = options_.poll;
  how.examples = 1;
  const check::TransactionJudgement judgement =
      check::check_transactions(*workload_.transactions(), how);
  if (judgement.verdict == check::Verdict::kInvalid) {
    const check::AnomalyCase& worst = judgement.cases.front();
    violation_ = Violation{"strict-serializability",
                           std::string(check::name(worst.anomaly)) + "\n" + worst.words};
    violation_->operations.assign(worst.transactions.begin(), worst.transactions.end());
  } else if (judgement.verdict == check::Verdict::kUnknown) {
    unknown_ = "the checker of transactions gave up: " + judgement.exhausted;
  }
}

// The verdict stands; the search for a small contradiction may give up sooner.
Violation World::explain(const check::Judgement& judgement) const {
  check::Options how;
  how.model = workload_.model();
  how.limits.steps = kExplanationSteps;
  how.poll = options_.poll;
  const check::Judgement shown = check::check(workload_.history(), how);
  if (shown.contradiction) {
    return {.property = "linearizability",
            .detail = shown.contradiction->words,
            .operations = shown.contradiction->operations};
  }
  const check::Value key = workload_.history().key_name(*judgement.key);
  return {"linearizability", "the history of key " + std::string(workload_.history().bytes(key)) +
                                 " has no linearization (decided by " +
                                 std::string(check::name(judgement.algorithm)) + ")"};
}

void World::report_faults(RunResult& result) const {
  for (const FaultSpec& spec : fault_table()) {
    const FaultCounter& counter = counters_[spec.kind];
    if (counter.offered == 0 && counter.applied == 0) continue;
    result.faults[std::string(spec.name)] =
        FaultCount{counter.offered, counter.applied, counter.effective};
  }
}

}  // namespace synchrodb::sim
