// Sets, queues, counters and banks; counters by each reading that fits their operations.
#include <algorithm>
#include <charconv>
#include <utility>

#include "sim/check/judge/kinds.h"
#include "sim/check/objects/read_objects.h"
#include "sim/check/read.h"

namespace synchrodb::check {
namespace {

// The search for an order of a counter's operations only adds to a verdict, and must not be dear.
constexpr std::uint64_t kMostStepsForCounters = 1'000'000;

// Empty, or what is wrong with it.
std::string take_initial(const std::string& word, ObjectModel model, ObjectOptions* options) {
  const std::string object = "a " + std::string(name(model));
  if (model != ObjectModel::kCounter && model != ObjectModel::kBank)
    return object + " starts empty";
  std::int64_t number = 0;
  const char* end = word.data() + word.size();
  const auto parsed = std::from_chars(word.data(), end, number);
  if (parsed.ec != std::errc() || parsed.ptr != end) {
    return object + " starts with an integer, not \"" + word + "\"";
  }
  options->initial = number;
  return "";
}

// What a read saw that was over before anybody added to the counter.
std::optional<std::int64_t> count_before_adds(const ObjectHistory& history) {
  const auto all = history.operations();
  const auto add = std::find_if(all.begin(), all.end(), [](const ObjectOperation& one) {
    return one.function == ObjectFunction::kAdd && one.is_possible();
  });
  const auto read = std::find_if(all.begin(), add, [&](const ObjectOperation& one) {
    return one.is_ok(ObjectFunction::kRead) &&
           (add == all.end() || one.complete_order < add->invoke_order);
  });
  return read == add ? std::nullopt : std::optional(history.results(*read)[0].number());
}

void doubt_object(std::string_view option, std::string why, JudgedObject* found, Judged* judged) {
  judged->option = option;
  found->judgement.verdict = Verdict::kUnknown;
  found->judgement.exhausted = std::move(why);
}

// Of a counter that is invalid if it starts at 0.
void weigh_other_start(JudgedObject* found, Judged* judged) {
  ObjectOptions options;
  options.initial = count_before_adds(found->history);
  if (!options.initial) return;
  ObjectJudgement other = check_objects(found->history, options);
  if (other.verdict != Verdict::kValid) return;
  found->judgement = std::move(other);
  doubt_object("initial",
               "the verdict depends on the initial value: invalid if it is 0, valid if it is " +
                   std::to_string(*options.initial),
               found, judged);
}

// Adds and reads are operations of the model kv too, which asks for more than bounds.
bool is_not_linearizable(std::string_view bytes, const JudgeRequest& request,
                         std::int64_t initial) {
  const ReadResult read = read_history(bytes, request.reading);
  if (!read.error.empty()) return false;
  Options options;
  options.model = Model::kKeyValue;
  options.initial = Value::integer(initial);
  options.limits = {std::min(request.limits.steps, kMostStepsForCounters),
                    request.limits.memory_bytes};
  options.explain = false;
  options.poll = request.poll;
  return check(read.history, options).verdict == Verdict::kInvalid;
}

}  // namespace

void judge_object(std::string bytes, ObjectModel model, const JudgeRequest& request,
                  Judged* judged) {
  ObjectOptions options;
  options.negative_balances = request.negative_balances;
  std::string why = request.initial ? take_initial(*request.initial, model, &options) : "";
  if (!why.empty()) return refuse_option("initial", std::move(why), judged);
  if (request.dialect != "auto") {
    return refuse_option("dialect", "a " + judged->model + " knows no dialects", judged);
  }
  const bool counter = model == ObjectModel::kCounter;
  const bool guessed_counter = counter && request.model == "auto";
  ObjectsResult read = read_objects(bytes, model, request.reading,
                                    guessed_counter ? CountedReads::kFinal : CountedReads::kAll);
  if (!guessed_counter) std::string().swap(bytes);
  if (!take_events(read, judged)) return;
  JudgedObject found{std::move(read.history), {}};
  found.judgement = check_objects(found.history, options);
  const auto all = found.history.operations();
  const auto is_ok = [](const ObjectOperation& one) { return one.outcome == Outcome::kOk; };
  if (found.judgement.verdict == Verdict::kInvalid) {
    if (counter && !request.initial) weigh_other_start(&found, judged);
  } else if (std::none_of(all.begin(), all.end(), is_ok)) {
    doubt_object("", std::string(kNothingSucceeded), &found, judged);
  } else if (guessed_counter && !read.only_final_reads &&
             is_not_linearizable(bytes, request, options.initial.value_or(0))) {
    doubt_object("model",
                 "the verdict depends on the model: each read is within its bounds (counter), but "
                 "no one order explains them all (kv)",
                 &found, judged);
  }
  judged->found = std::move(found);
}

}  // namespace synchrodb::check
