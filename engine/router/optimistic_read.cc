// A read over groups that takes no lock and no log entry; see engine/sharding/README.md.
#include <algorithm>
#include <iterator>
#include <utility>

#include "consensus/defects.h"
#include "engine/requests/errors.h"
#include "engine/requests/reply_limit.h"
#include "engine/router/client.h"
#include "engine/router/split_read.h"

namespace synchrodb {

// One attempt. Its functions return false once it has failed.
class Client::OptimisticRead {
 public:
  OptimisticRead(Client& client, const SplitRead& read, std::uint8_t database,
                 ReadConsistency consistency)
      : client_(client), read_(read), database_(database), consistency_(consistency) {}

  // Nothing: a transaction holds one of the keys, or one has changed meanwhile.
  std::optional<Outcome> run() && {
    if (!read_all(kMaxUnmeasuredMib) || (!complete_ && !read_all(0)) || !validate())
      return std::move(failure_);
    last_.set_reply(read_.join(std::move(replies_)));
    return std::move(last_);
  }

 private:
  // Of replies that are fetched before the size of the whole is known.
  static constexpr std::uint64_t kMaxUnmeasuredMib = 16;

  // Beyond `max_mib` (0: no bound) it only adds up the parts' sizes, and is not `complete_`.
  bool read_all(std::uint64_t max_mib) {
    std::size_t bytes = 0;
    complete_ = true;
    for (const auto& [id, commands] : read_.commands()) {
      if (!ask(id, shard_ops::ReadPart{max_mib}, 2)) return false;
      std::vector<Reply> answer = std::move(last_.reply).elements();
      const bool measured = answer.size() > 2 && answer[2].kind() == Reply::Kind::kInteger;
      bytes += measured ? static_cast<std::size_t>(answer[2].number()) : bytes_of(answer[1]);
      if (bytes > kMaxReplyBytes) return fail(outcomes::failed(InternalError::kReplyOverLimit));
      if (measured || (max_mib > 0 && bytes > max_mib << 20)) complete_ = false;
      if (!complete_) continue;
      fingerprints_[id] = std::move(answer[0]);
      if (!keep(id, commands.size(), std::move(answer[1]))) return false;
    }
    return true;
  }

  bool keep(GroupId id, std::size_t commands, Reply part) {
    const bool too_large = internal_error_in(part) == InternalError::kReplyTooLarge;
    if (commands == 1 && !too_large) {
      replies_[id] = replies_of(std::move(part));
    } else if (part.has_elements() && part.elements().size() == commands) {
      replies_[id] = std::move(part).elements();
    } else {
      return fail(outcomes::failed(InternalError::kReplyOverLimit));  // a batch has no other error
    }
    return true;
  }

  // The keys of the others were what they are when the last group was read.
  bool validate() {
    if (defect(Defect::kReadOverGroupsNotValidated)) return true;
    fingerprints_.erase(std::prev(fingerprints_.end()));
    return std::ranges::all_of(fingerprints_, [this](const auto& seen) {
      return ask(seen.first, shard_ops::Fingerprint{}, 1) &&
             last_.reply.elements()[0] == seen.second;
    });
  }

  // True: `last_` has at least so many elements.
  bool ask(GroupId id, const ShardOperation& operation, std::size_t elements) {
    Request request = one_command(shard_command(operation), database_);
    std::ranges::copy(read_.commands().at(id), std::back_inserter(request.commands));
    last_ = client_.group(id).read_request(encode(request), consistency_);
    if (outcomes::busy(last_)) return false;
    if (!outcomes::answered(last_))
      return fail(outcomes::conclude(std::move(last_), Sent::kNotYet));
    return last_.reply.has_elements() && last_.reply.elements().size() >= elements;
  }

  bool fail(Outcome outcome) {
    failure_ = std::move(outcome);
    return false;
  }

  Client& client_;
  const SplitRead& read_;
  std::uint8_t database_;
  ReadConsistency consistency_;
  SplitRead::Replies replies_;
  std::map<GroupId, Reply> fingerprints_;
  bool complete_ = false;
  Outcome last_;
  std::optional<Outcome> failure_;
};

std::optional<Outcome> Client::read_over_groups(const Request& request,
                                                ReadConsistency consistency) {
  // Where keys change all the time, only locks let a read end.
  constexpr int kAttempts = 2;
  const std::optional<SplitRead> read = SplitRead::of(request, routes());
  if (!read) return std::nullopt;
  // Each replica lags by its own measure: together they could show half of a transaction.
  if (consistency == ReadConsistency::kStale && !defect(Defect::kStaleReadOverGroups))
    consistency = ReadConsistency::kLinearizable;
  for (int i = 0; i < kAttempts; ++i) {
    std::optional<Outcome> outcome =
        OptimisticRead(*this, *read, request.database, consistency).run();
    if (outcome) return outcome;
  }
  return std::nullopt;
}

}  // namespace synchrodb
