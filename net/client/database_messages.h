// The structs of database.h as messages of database.capnp, and back. Private to the client.
#pragma once

#include <string>
#include <vector>

#include "engine/typed_client/call_outcome.h"
#include "engine/wire/database.capnp.h"
#include "net/client/database.h"

namespace synchrodb::net {

// For std::visit.
template <class... Cases>
struct Match : Cases... {
  using Cases::operator()...;
};
template <class... Cases>
Match(Cases...) -> Match<Cases...>;

inline std::string string_of(capnp::Data::Reader bytes) {
  return std::string(reinterpret_cast<const char*>(bytes.begin()), bytes.size());
}
inline capnp::Data::Reader data_of(const std::string& text) {
  return {reinterpret_cast<const kj::byte*>(text.data()), text.size()};
}

void write_range(wire::KeyRange::Builder out, const KeysOf& keys);
void write_expiry(wire::Expiry::Builder out, const WhenExpires& expires);
void write_condition(wire::Condition::Builder out, const KeyIs& is);
void write_maybe(wire::Maybe::Builder out, const std::optional<std::string>& value);
void write_steps(capnp::List<wire::Operation>::Builder out,
                 const std::vector<Transaction::Step>& steps);
void write_transaction(wire::Database::TransactionParams::Builder out, const Transaction& asked);
wire::Consistency consistency_of(Freshness freshness);

Answer::Reason reason_of(wire::Refusal::Reason reason);
typed::CallOutcome read_outcome(wire::Outcome::Reader outcome);

Position read_position(capnp::List<std::uint64_t>::Reader position);
KeyRecord read_record(wire::Record::Reader record);
TransactionAnswer read_transaction(wire::Database::TransactionResults::Reader results,
                                   const Transaction& asked);
ScanAnswer read_scan(wire::Database::ScanResults::Reader results);
WatchedChange read_change(wire::Change::Reader change);

}  // namespace synchrodb::net
