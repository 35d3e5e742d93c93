#include "net/rpc/database_requests.h"

#include <charconv>
#include <utility>

#include "engine/server/typed/typed_service.h"
#include "net/rpc/operations.h"

namespace synchrodb::net {
namespace {

using Argv = std::vector<std::string>;

Error invalid(std::string why) {
  return Error{ErrorCode::kInvalid, std::move(why)};
}

// The first string that is greater than all that begin with `prefix`; empty: there is none.
std::string after_prefix(std::string prefix) {
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xff) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

bool not_applied(const Reply& reply) {
  return reply.kind() == Reply::Kind::kNilArray;
}

}  // namespace

Result<KeyRange> read_range(wire::KeyRange::Reader range) {
  KeyRange read;
  switch (range.which()) {
    case wire::KeyRange::PREFIX: {
      if (range.getPrefix().size() > kMaxKeyBytes) return invalid("prefix: it is too long");
      read.from = text_of(range.getPrefix());
      read.to = after_prefix(read.from);
      return read;
    }
    case wire::KeyRange::BETWEEN: {
      const auto between = range.getBetween();
      if (between.getFrom().size() > kMaxKeyBytes || between.getTo().size() > kMaxKeyBytes) {
        return invalid("range: a bound is too long");
      }
      read.from = text_of(between.getFrom());
      read.to = text_of(between.getTo());
      if (!read.to.empty() && read.to < read.from)
        return invalid("range: it ends before it begins");
      return read;
    }
  }
  return invalid("range: not supported by this server");
}

Result<ReadConsistency> read_consistency(wire::Consistency consistency) {
  switch (consistency) {
    case wire::Consistency::LINEARIZABLE:
      return ReadConsistency::kLinearizable;
    case wire::Consistency::LEASE:
      return ReadConsistency::kLease;
    case wire::Consistency::STALE:
      return ReadConsistency::kStale;
  }
  return invalid("consistency: not supported by this server");
}

Result<Request> get_request(capnp::Data::Reader key) {
  RequestComposer composer(false);
  composer.get(composer.key(key));
  return std::move(composer).finish();
}

Result<Request> scan_request(const wire::Database::ScanParams::Reader& params) {
  const Result<KeyRange> range = read_range(params.getRange());
  if (!range) return range.error();
  if (params.getLimit() > kMaxScanKeys) return invalid("limit: more than 10000");
  const std::uint32_t limit = params.getLimit() == 0 ? kDefaultScanKeys : params.getLimit();
  Argv argv{"SYNCHRODB.SCAN", std::to_string(params.getCursor()), range.value().from,
            range.value().to, std::to_string(limit)};
  if (params.getKeysOnly()) argv.emplace_back("KEYSONLY");
  Request request;
  request.commands.push_back(std::move(argv));
  return request;
}

Result<Request> read_request(const wire::Database::ReadParams::Reader& params) {
  const unsigned count = params.getOperations().size();
  if (count == 0) return invalid("operations: there are none");
  if (count > kMaxTransactionSize) return invalid("operations: there are more than 1024");
  RequestComposer composer(false);
  for (const auto operation : params.getOperations()) {
    if (!only_reads(operation)) composer.fail("operation: this one does not only read");
    compose(composer, operation);
  }
  return std::move(composer).finish();
}

Result<Request> put_request(const wire::Database::PutParams::Reader& params) {
  RequestComposer composer(true);
  const std::string key = composer.key(params.getKey());
  composer.require(key, params.getCondition());
  composer.put(key, composer.value(params.getValue()), params.getExpiry());
  return std::move(composer).finish();
}

Result<Request> delete_request(const wire::Database::DeleteParams::Reader& params) {
  RequestComposer composer(true);
  const std::string key = composer.key(params.getKey());
  composer.require(key, params.getCondition());
  composer.remove(key);
  return std::move(composer).finish();
}

Result<Request> compare_and_set_request(const wire::Database::CompareAndSetParams::Reader& params) {
  RequestComposer composer(true);
  const std::string key = composer.key(params.getKey());
  const auto expected = params.getExpected();
  const auto value = params.getValue();
  if (expected.which() > wire::Maybe::VALUE || value.which() > wire::Maybe::VALUE) {
    composer.fail("expected, value: not supported by this server");
  }
  if (expected.isValue()) {
    composer.command(
        {std::string(kRequireCommand), key, "VALUE", composer.value(expected.getValue())});
  } else {
    composer.command({std::string(kRequireCommand), key, "ABSENT"});
  }
  if (value.isValue()) {
    composer.put(key, composer.value(value.getValue()), wire::Expiry::Reader());
  } else {
    composer.remove(key);
  }
  return std::move(composer).finish();
}

Result<Request> transaction_request(const wire::Database::TransactionParams::Reader& params) {
  const std::size_t size =
      std::size_t{params.getConditions().size()} + params.getOperations().size();
  if (size > kMaxTransactionSize) {
    return invalid("transaction: " + std::to_string(size) +
                   " conditions and operations, more than 1024");
  }
  RequestComposer composer(true);
  for (const auto condition : params.getConditions()) {
    composer.require(composer.key(condition.getKey()), condition.getCondition());
  }
  for (const auto operation : params.getOperations()) compose(composer, operation);
  return std::move(composer).finish();
}

bool write_results(const Reply& reply, wire::Database::GetResults::Builder out) {
  ReplyWalk walk(reply);
  out.setFound(read_record(walk, out.initRecord()));
  return walk.sound();
}

bool write_results(const Reply& reply, wire::Database::ScanResults::Builder out) {
  ReplyWalk walk(reply);
  const std::string& cursor = walk.bulk();
  const Reply& found = walk.next(Reply::Kind::kArray);
  std::uint64_t rest = 0;
  const auto [end, error] = std::from_chars(cursor.data(), cursor.data() + cursor.size(), rest);
  if (!walk.sound() || error != std::errc() || end != cursor.data() + cursor.size()) return false;
  out.setCursor(rest);
  ReplyWalk fields(found);
  auto records = out.initRecords(static_cast<unsigned>(fields.left() / 4));
  for (auto record : records) {
    record.setKey(data_view(fields.bulk()));
    if (fields.at(Reply::Kind::kNil)) {
      fields.any();
    } else {
      record.setValue(data_view(fields.bulk()));
    }
    record.setVersion(static_cast<std::uint64_t>(fields.integer()));
    record.setExpiryMs(fields.integer());
  }
  return fields.sound() && fields.left() == 0;
}

bool write_results(const Reply& reply, wire::Database::PutResults::Builder out) {
  if (not_applied(reply)) return true;
  ReplyWalk walk(reply);
  if (walk.left() > 2) walk.skip_conditions(walk.left() - 2);
  out.setApplied(true);
  out.setVersion(read_put(walk));
  return walk.sound();
}

bool write_results(const Reply& reply, wire::Database::DeleteResults::Builder out) {
  if (not_applied(reply)) return true;
  ReplyWalk walk(reply);
  if (walk.left() > 1) walk.skip_conditions(walk.left() - 1);
  out.setApplied(true);
  out.setExisted(walk.integer() > 0);
  return walk.sound();
}

bool write_results(const Reply& reply, wire::Database::CompareAndSetResults::Builder out) {
  if (not_applied(reply)) return true;
  ReplyWalk walk(reply);
  walk.skip_conditions(1);
  out.setApplied(true);
  if (walk.left() == 1) {
    walk.integer();  // a deletion
  } else {
    out.setVersion(read_put(walk));
  }
  return walk.sound();
}

namespace {

unsigned count_refused(capnp::List<wire::OperationResult>::Reader results) {
  unsigned refused = 0;
  for (const auto result : results) refused += result.hasRefusal();
  return refused;
}

// The first operation's reason not to be done becomes that of the call.
template <class Results>
void refuse_for_first(Results out) {
  for (const auto result : out.asReader().getResults()) {
    if (!result.hasRefusal()) continue;
    out.initOutcome().setNotExecuted(result.getRefusal());
    break;
  }
  out.disownResults();
}

}  // namespace

bool write_results(const Request& request, const Reply& reply,
                   wire::Database::TransactionResults::Builder out) {
  if (not_applied(reply)) return true;
  ReplyWalk walk(reply);
  const unsigned count = count_operations(request.commands);
  if (!read_results(request.commands, walk, out.initResults(count))) return false;
  const unsigned refused = count_refused(out.asReader().getResults());
  out.setApplied(refused == 0 || refused < count);
  if (!out.getApplied()) refuse_for_first(out);
  return true;
}

bool write_results(const Request& request, const Reply& reply,
                   wire::Database::ReadResults::Builder out) {
  if (bytes_of(reply) > kMaxAnswerBytes) {
    auto refusal = out.initOutcome().initNotExecuted();
    refusal.setReason(wire::Refusal::Reason::INVALID);
    refusal.setWhy(TypedService::kAnswerTooLarge);
    return true;
  }
  ReplyWalk walk(reply);
  const unsigned count = count_operations(request.commands);
  if (!read_results(request.commands, walk, out.initResults(count))) return false;
  if (count_refused(out.asReader().getResults()) > 0) refuse_for_first(out);
  return true;
}

}  // namespace synchrodb::net
