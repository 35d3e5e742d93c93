// The client's part of two-phase commit; the protocol is in engine/sharding/README.md.
//
// The client holds nothing that must survive it: a participant that hears no more asks the
// coordinator (engine/sharding/resolver.h).
#include <algorithm>
#include <span>
#include <utility>

#include "engine/base/ascii.h"
#include "engine/base/numbers.h"
#include "engine/keyspace/databases.h"
#include "engine/placement/read_set.h"
#include "engine/requests/errors.h"
#include "engine/router/client.h"
#include "engine/router/retry.h"

namespace synchrodb {
namespace {

// Whoever is ahead of a transaction with WATCH has probably changed its keys. If all such
// transactions waited for their turn, each commit would be followed by a queue of doomed ones.
constexpr Duration kWatchersLockPatience = milliseconds(5);

// A bit for each database that the request may touch.
std::uint64_t databases_of(const Request& request) {
  std::uint64_t databases = std::uint64_t{1} << request.database;
  for (const std::vector<std::string>& argv : request.commands) {
    if (argv.empty()) continue;
    if (!names_database(argv[0])) continue;
    // Only the command's own parser can tell which of these words names a database.
    for (std::size_t at = 2; at < argv.size(); ++at) {
      const std::int64_t number = parse_integer(argv[at]).value_or(-1);
      if (number >= 0 && std::cmp_less(number, kDatabases)) databases |= std::uint64_t{1} << number;
    }
  }
  return databases;
}

}  // namespace

class Client::Commit {
 public:
  // `decision`: the request as it is asked for, in front of which a step is put.
  Commit(Client& client, GroupId id, GroupClient& coordinator, Request decision,
         Naming naming = Naming::kHere)
      : client_(client),
        coordinator_(coordinator),
        decision_(std::move(decision)),
        naming_(naming),
        id_{id, {}} {}

  // A failure, or nothing.
  std::optional<Outcome> begin() {
    std::optional<Outcome> failed =
        naming_ == Naming::kHere ? coordinator_.name(decision_) : std::nullopt;
    id_.name = {decision_.session, decision_.sequence};
    return failed;
  }

  // To be called in the ascending order of groups: then nobody waits in a circle. Unless it is
  // answered with a bulk, the transaction is over, and the outcome is its own.
  Outcome prepare(GroupId group, const ShardOperation& locking,
                  const std::vector<std::string_view>& keys) {
    Request request = one_command(shard_command(locking));
    request.commands[0].insert(request.commands[0].end(), keys.begin(), keys.end());
    GroupClient& participant = client_.group(group);
    participants_.emplace_back(group, &participant);
    const Duration patience = may_turn_stale() ? kWatchersLockPatience : Duration{};
    Outcome outcome = participant.execute(request, patience);
    for (std::size_t attempt = 0; outcomes::busy(outcome) && retry_.pause_for_slots(); ++attempt) {
      if (std::optional<Outcome> stale = check_watch(group, attempt))
        return abort(*std::move(stale));
      outcome = participant.execute(request, patience);
    }
    if (outcomes::answered(outcome)) return outcome;
    // Nothing is decided, and the next attempt has a new session.
    if (outcome.error == InternalError::kSessionExpired)
      return abort(outcomes::of(Refusal{}.reply()));
    return abort(outcomes::conclude(std::move(outcome), Sent::kNever));
  }

  // Begins, and locks every group as a whole. A failure, or nothing.
  std::optional<Outcome> prepare_all() {
    if (std::optional<Outcome> failed = begin()) return failed;
    std::uint64_t groups = 1;
    for (GroupId id = kMetaGroup; id.value <= groups; id = id.next()) {
      Outcome prepared = prepare(id, shard_ops::PrepareAll{id_}, {});
      if (!outcomes::answered(prepared)) return prepared;
      groups = std::max(groups, Layout::decode(prepared.reply).value_or(Layout{}).groups);
    }
    return std::nullopt;
  }

  // The last of what the coordinator hands back is for all further participants as well.
  Outcome decide(const ShardOperation& deciding, const std::vector<std::string>& loans) {
    std::vector<std::string> first = shard_command(deciding);
    first.insert(first.end(), loans.begin(), loans.end());
    decision_.commands.insert(decision_.commands.begin(), std::move(first));
    Outcome outcome = naming_ == Naming::kHere ? coordinator_.execute_named(decision_)
                                               : coordinator_.execute_for(decision_);
    if (outcome.error == InternalError::kWriteReplyTooLarge) {
      outcome.kind = Outcome::Kind::kUnknown;  // it has committed, and what it hands back is lost
    }
    // A session that has gone on, or is gone, may have committed an earlier copy.
    const bool forgotten = outcome.error == InternalError::kSessionExpired ||
                           outcome.error == InternalError::kStaleSequence;
    if (forgotten) finish_as_recorded();
    if (outcome.kind == Outcome::Kind::kUnknown || forgotten) return outcome;
    if (!outcomes::answered(outcome)) return abort(std::move(outcome));
    if (!outcomes::decided(outcome)) return Outcome{};
    std::vector<Reply> answer = std::move(outcome.reply).elements();
    for (std::size_t i = 0; i < participants_.size(); ++i) {
      finish(*participants_[i].second, answer[std::min(i + 1, answer.size() - 1)].text());
    }
    for (const Reply& keys : std::span(answer).subspan(1)) {
      outcome.write_set_bytes += static_cast<std::uint32_t>(keys.text().size());
    }
    outcome.set_reply(std::move(answer[0]));
    return outcome;
  }

  Outcome abort(Outcome outcome) {
    for (const auto& [group, participant] : participants_) finish(*participant, "");
    return outcome;
  }

  const TransactionId& id() const { return id_; }
  std::size_t participants() const { return participants_.size(); }

 private:
  // Not a write that its caller has named: its session must keep the reply.
  bool may_turn_stale() const { return naming_ == Naming::kHere && !decision_.watched.empty(); }

  // The transaction's outcome, if a watched key has changed. It reads one key in each attempt, and
  // none that it has locked itself.
  std::optional<Outcome> check_watch(GroupId first_unlocked, std::size_t attempt) {
    if (!may_turn_stale()) return std::nullopt;
    const WatchedKey& watched = decision_.watched[attempt % decision_.watched.size()];
    const GroupId owner = client_.routes().map.owner(hash_slot(watched.key));
    if (owner < first_unlocked) return std::nullopt;
    Outcome seen = client_.group(owner).read_request(
        encode(one_command({"SYNCHRODB.VERSIONS", watched.key}, decision_.database)),
        ReadConsistency::kLinearizable);
    const Reply unchanged =
        Reply::array({Reply::integer(static_cast<std::int64_t>(watched.version))});
    if (!outcomes::answered(seen) || seen.reply == unchanged) return std::nullopt;
    seen.set_reply(Reply::nil_array());
    return seen;
  }

  // Nobody waits for it: until it arrives, the lock keeps everybody from seeing the old values.
  void finish(GroupClient& participant, std::string carried) const {
    participant.post(one_command(shard_command(shard_ops::Finish{id_}, std::move(carried))));
  }

  // Once the decision can run no more. Otherwise the locks would stay until their groups ask.
  void finish_as_recorded() {
    for (const auto& [group, participant] : participants_) {
      std::optional<std::string> carried = client_.read_decision(id_, group);
      if (!carried) return;
      finish(*participant, *std::move(carried));
    }
  }

  Client& client_;
  GroupClient& coordinator_;
  Request decision_;
  Naming naming_;
  TransactionId id_;
  Retry retry_{client_};
  std::vector<std::pair<GroupId, GroupClient*>> participants_;
};

std::optional<std::string> Client::read_decision(const TransactionId& id, GroupId participant) {
  const shard_ops::ReadDecision ask{id, participant};
  const Outcome told =
      group(id.coordinator)
          .read_request(encode_command(shard_command(ask)), ReadConsistency::kLinearizable);
  if (!outcomes::answered(told)) return std::nullopt;
  return told.reply.is_nil() ? "" : told.reply.text();
}

Client::KeysByGroup Client::keys_by_group(const RoutingScope& scope) {
  KeysByGroup keys;
  for (const std::string_view key : scope.keys) {
    keys[routes().map.owner(hash_slot(key))].push_back(key);
  }
  return keys;
}

// The last group coordinates, and so needs no lock and no entry but the decision.
Outcome Client::commit_over_groups(const Request& request, KeysByGroup keys, Naming naming) {
  const GroupId last = keys.rbegin()->first;
  keys.erase(last);
  Commit commit(*this, last, group(last), request, naming);
  if (std::optional<Outcome> failed = commit.begin()) return *std::move(failed);
  std::vector<std::string> loans;
  std::size_t bytes = 0;
  for (auto& [id, names] : keys) {
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    Outcome prepared =
        commit.prepare(id, shard_ops::Prepare{commit.id(), databases_of(request)}, names);
    if (!outcomes::answered(prepared) || prepared.reply == Reply::nil_array()) return prepared;
    bytes += prepared.reply.text().size();
    if (bytes > kMaxReadSetBytes)
      return commit.abort(outcomes::failed(InternalError::kReadSetTooLarge));
    loans.push_back(ReadSet{id, std::move(names), prepared.reply.text()}.encode());
  }
  return commit.decide(shard_ops::Decide{commit.id()}, loans);
}

// The first group coordinates: it knows how many there are, and founds none while it is locked.
GroupClient& Client::coordinator_of_all() {
  if (coordinator_ == nullptr) coordinator_ = make_group_client(kMetaGroup);
  if (first_) coordinator_->begin_with(first_(kMetaGroup));
  return *coordinator_;
}

Outcome Client::commit_everywhere(const Request& request) {
  Commit commit(*this, kMetaGroup, coordinator_of_all(), request);
  if (std::optional<Outcome> failed = commit.prepare_all()) return *std::move(failed);
  return commit.decide(shard_ops::DecideAll{commit.id()}, {});
}

void Client::with_all_locked(
    const std::function<void(const TransactionId&, std::uint64_t)>& meanwhile) {
  Commit commit(*this, kMetaGroup, coordinator_of_all(), {});
  if (commit.prepare_all()) return;
  meanwhile(commit.id(), commit.participants());
  commit.abort({});
}

}  // namespace synchrodb
