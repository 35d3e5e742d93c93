#include "net/client/database_messages.h"

#include <utility>

#include "net/client/collection_messages.h"

namespace synchrodb::net {
namespace {

void write_step(wire::Operation::Builder out, const Transaction::Step& step) {
  out.setKey(data_of(step.key));
  std::visit(Match{[&](const Transaction::Get&) { out.setGet(); },
                   [&](const Transaction::Put& put) {
                     auto to = out.initPut();
                     to.setValue(data_of(put.value));
                     write_expiry(to.initExpiry(), put.expires);
                   },
                   [&](const Transaction::Remove&) { out.setDelete(); },
                   [&](const Transaction::Expire& expire) {
                     write_expiry(out.initExpire(), expire.expires);
                   },
                   [&](const CollectionOperation& operation) { write_collection(out, operation); }},
             step.what);
}

}  // namespace

Answer::Reason reason_of(wire::Refusal::Reason reason) {
  using Why = wire::Refusal::Reason;
  switch (reason) {
    case Why::INVALID:
      return Answer::Reason::kInvalid;
    case Why::NO_LEADER:
      return Answer::Reason::kNoLeader;
    case Why::OVERLOADED:
      return Answer::Reason::kOverloaded;
    case Why::SESSION_EXPIRED:
      return Answer::Reason::kSessionExpired;
    case Why::STALE_SEQUENCE:
      return Answer::Reason::kStaleSequence;
    case Why::WRONG_TYPE:
      return Answer::Reason::kWrongType;
    case Why::NOT_A_NUMBER:
      return Answer::Reason::kNotANumber;
    case Why::UPGRADING:
      return Answer::Reason::kUpgrading;
  }
  return Answer::Reason::kInvalid;  // one of a newer server
}

void write_range(wire::KeyRange::Builder out, const KeysOf& keys) {
  if (keys.by_prefix) return out.setPrefix(data_of(keys.from));
  auto between = out.initBetween();
  between.setFrom(data_of(keys.from));
  between.setTo(data_of(keys.to));
}

void write_expiry(wire::Expiry::Builder out, const WhenExpires& expires) {
  std::visit(Match{[&](ExpiresNever) { out.setNone(); }, [&](ExpiresAsBefore) { out.setKeep(); },
                   [&](ExpiresAfter after) { out.setAfterMs(after.ms); },
                   [&](ExpiresAt at) { out.setAtMs(at.ms); }},
             expires);
}

void write_condition(wire::Condition::Builder out, const KeyIs& is) {
  std::visit(Match{[&](const KeyIs::Anything&) { out.setAlways(); },
                   [&](const KeyIs::Absent&) { out.setAbsent(); },
                   [&](const KeyIs::Present&) { out.setPresent(); },
                   [&](const KeyIs::Value& value) { out.setValue(data_of(value.value)); },
                   [&](const KeyIs::Version& version) { out.setVersion(version.version); }},
             is.what);
}

void write_maybe(wire::Maybe::Builder out, const std::optional<std::string>& value) {
  if (value) {
    out.setValue(data_of(*value));
  } else {
    out.setAbsent();
  }
}

void write_steps(capnp::List<wire::Operation>::Builder out,
                 const std::vector<Transaction::Step>& steps) {
  for (unsigned i = 0; i < out.size(); ++i) write_step(out[i], steps[i]);
}

void write_transaction(wire::Database::TransactionParams::Builder out, const Transaction& asked) {
  auto conditions = out.initConditions(static_cast<unsigned>(asked.conditions.size()));
  for (unsigned i = 0; i < conditions.size(); ++i) {
    conditions[i].setKey(data_of(asked.conditions[i].key));
    write_condition(conditions[i].initCondition(), asked.conditions[i].is);
  }
  write_steps(out.initOperations(static_cast<unsigned>(asked.steps.size())), asked.steps);
}

wire::Consistency consistency_of(Freshness freshness) {
  switch (freshness) {
    case Freshness::kLinearizable:
      return wire::Consistency::LINEARIZABLE;
    case Freshness::kLease:
      return wire::Consistency::LEASE;
    case Freshness::kStale:
      return wire::Consistency::STALE;
  }
  return wire::Consistency::LINEARIZABLE;
}

typed::CallOutcome read_outcome(wire::Outcome::Reader outcome) {
  typed::CallOutcome read;
  switch (outcome.which()) {
    case wire::Outcome::OK:
      read.kind = Answer::Kind::kOk;
      if (outcome.hasLeader()) read.leader = outcome.getLeader();
      read.route = {outcome.getRoute().getGroup(), outcome.getRoute().getFirstSlot(),
                    outcome.getRoute().getLastSlot()};
      read.kept_bytes = outcome.getKeptBytes();
      return read;
    case wire::Outcome::NOT_EXECUTED:
      read.kind = Answer::Kind::kNotExecuted;
      read.why = outcome.getNotExecuted().getWhy();
      read.reason = reason_of(outcome.getNotExecuted().getReason());
      return read;
    case wire::Outcome::UNKNOWN:
      read.why = outcome.getUnknown();
      return read;
  }
  read.why = "the server's answer is of a kind that this program does not support";
  return read;
}

Position read_position(capnp::List<std::uint64_t>::Reader position) {
  Position read;
  for (const std::uint64_t index : position) read.push_back(index);
  return read;
}

KeyRecord read_record(wire::Record::Reader record) {
  return {string_of(record.getKey()), string_of(record.getValue()), record.getVersion(),
          record.getExpiryMs()};
}

TransactionAnswer read_transaction(wire::Database::TransactionResults::Reader results,
                                   const Transaction& asked) {
  TransactionAnswer answer;
  answer.applied = results.getApplied();
  if (answer.applied) answer.results = read_results(results.getResults(), asked.steps);
  return answer;
}

ScanAnswer read_scan(wire::Database::ScanResults::Reader results) {
  ScanAnswer answer;
  for (const auto record : results.getRecords()) answer.records.push_back(read_record(record));
  answer.cursor = results.getCursor();
  answer.index = results.getIndex();
  answer.group = results.getGroup();
  answer.position = read_position(results.getPosition());
  return answer;
}

WatchedChange read_change(wire::Change::Reader change) {
  WatchedChange read;
  read.index = change.getIndex();
  read.version = change.getVersion() != 0 ? change.getVersion() : read.index;
  read.value_omitted = change.getValueOmitted();
  switch (change.which()) {
    case wire::Change::PUT:
      read.record = read_record(change.getPut());
      break;
    case wire::Change::DELETED:
      read.kind = WatchedChange::Kind::kDeleted;
      read.record.key = string_of(change.getDeleted());
      break;
    case wire::Change::CLEARED:
      read.kind = WatchedChange::Kind::kCleared;
      break;
  }
  return read;
}

}  // namespace synchrodb::net
