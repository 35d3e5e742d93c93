// Replies that may repeat values, and so may be far larger than the data (reply_limit.h). They are
// measured before they take much memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "engine/commands/context.h"
#include "engine/requests/errors.h"
#include "engine/requests/large_replies.h"
#include "engine/requests/reply_limit.h"

namespace synchrodb {

// Of memory that a reply may take before its size is known.
inline constexpr std::size_t kMaxUnmeasuredBytes = std::size_t{16} << 20;

// One pass over the elements of a reply. It keeps the first ones, and only counts the rest.
class ReplyTrial {
 public:
  explicit ReplyTrial(ReplyLimit limit) : limit_(limit) {}
  // For a reply that is known to fit.
  static ReplyTrial keeping_all() { return ReplyTrial(ReplyLimit(0), SIZE_MAX); }

  // Counts an element with so many bytes of text. True: the caller adds it to the reply.
  bool keeps(std::size_t bytes) {
    limit_.add(bytes);
    memory_ += bytes + kWeightOfReplyElement;
    return kept_all();
  }
  bool kept_all() const { return memory_ <= most_memory_; }
  bool exceeded() const { return limit_.exceeded(); }
  std::size_t weight() const { return memory_; }

 private:
  ReplyTrial(ReplyLimit limit, std::size_t most_memory)
      : limit_(limit), most_memory_(most_memory) {}

  ReplyLimit limit_;
  std::size_t most_memory_ = kMaxUnmeasuredBytes;
  std::size_t memory_ = 0;
};

// For a second pass, which pauses like the first, but is neither a hit nor a script's step: where
// a script ends is part of what the log means.
class UncountedPass final : private WorkBudget {
 public:
  explicit UncountedPass(const ReadContext& counted) : others_(counted.budget), context_(counted) {
    context_.statistics = nullptr;
    if (others_ != nullptr) context_.budget = this;
  }
  UncountedPass(const UncountedPass&) = delete;
  UncountedPass& operator=(const UncountedPass&) = delete;

  const ReadContext& context() const { return context_; }

 private:
  bool time_slice_is_over() override { return true; }  // whether to pause is up to the others
  void yield() override { others_->worked_here(take_work()); }

  WorkBudget* others_;
  ReadContext context_;
};

// What `make(context, trial)` gives, or kReplyOverLimit, or kReplyTooHeavy. `make` changes nothing,
// and is called twice for a large reply. `limit` may have counted something already.
template <class Make>
Reply reply_within(ReplyLimit limit, const ReadContext& context, Make make) {
  ReplyTrial trial(limit);
  Reply reply = make(context, trial);
  const bool too_heavy = trial.weight() > context.most_reply_weight;
  if (trial.kept_all() && !trial.exceeded() && !too_heavy) return reply;
  discard(reply, context.budget);
  if (trial.exceeded()) return error_reply(InternalError::kReplyOverLimit);
  if (too_heavy) return error_reply(InternalError::kReplyTooHeavy);
  const UncountedPass again(context);
  trial = ReplyTrial::keeping_all();
  return make(again.context(), trial);
}

template <class Make>
Reply reply_within_limit(const ReadContext& context, Make make) {
  return reply_within(ReplyLimit(context.feature_level), context, make);
}

// Of a command that was asked for one element without a count; an error stays what it is.
inline Reply only_element(Reply reply) {
  if (reply.is_error()) return reply;
  return std::move(std::move(reply).elements().front());
}

}  // namespace synchrodb
