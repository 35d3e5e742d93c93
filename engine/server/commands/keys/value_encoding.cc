#include "engine/server/commands/keys/value_encoding.h"

#include "engine/base/numbers.h"
#include "engine/server/commands/call/server_context.h"

namespace synchrodb {
namespace {

constexpr std::size_t kLongestInteger = 20;
constexpr std::size_t kLongestEmbedded = 44;

std::optional<Reply> look_at_collection(ServerCall& call, const std::string& key,
                                        ValueFacts& facts) {
  const Reply value = call.context.read({"SYNCHRODB.VALUE", key}, call.client.session.database());
  if (value.is_error()) return value;
  facts.exists = value.kind() == Reply::Kind::kArray && value.elements().size() == 4;
  if (!facts.exists) return std::nullopt;
  facts.encoding = value.elements()[1].text();
  facts.bytes = static_cast<std::size_t>(value.elements()[3].number());
  return std::nullopt;
}

}  // namespace

std::optional<Reply> look_at_value(ServerCall& call, const std::string& key, ValueFacts& facts) {
  const std::uint8_t database = call.client.session.database();
  const Reply length = call.context.read({"STRLEN", key}, database);
  if (length.has_error_code("WRONGTYPE")) return look_at_collection(call, key, facts);
  if (length.is_error()) return length;
  facts.bytes = static_cast<std::size_t>(length.number());
  if (facts.bytes > kLongestEmbedded) {
    facts.exists = true;
    facts.encoding = "raw";
    return std::nullopt;
  }
  const Reply value = call.context.read({"GET", key}, database);
  if (value.is_error()) return value;
  facts.exists = !value.is_nil();
  if (!facts.exists) return std::nullopt;
  facts.bytes = value.text().size();
  const bool integer = facts.bytes <= kLongestInteger && parse_integer(value.text()).has_value();
  facts.encoding = integer ? "int" : "embstr";
  return std::nullopt;
}

}  // namespace synchrodb
