#include "engine/rdb_file/value_digest.h"

#include <bit>
#include <initializer_list>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace synchrodb::rdb_file {
namespace {

std::uint64_t chain(std::uint64_t seed, std::string_view text) {
  return XXH3_64bits_withSeed(text.data(), text.size(), seed);
}

std::uint64_t chain(std::uint64_t seed, std::initializer_list<std::uint64_t> numbers) {
  return XXH3_64bits_withSeed(numbers.begin(), numbers.size() * sizeof(std::uint64_t), seed);
}

// What has an order is chained; what has none is added up.
class Digester : public ValueVisitor {
 public:
  Digester(Type type, std::int64_t until_ms) : type_(type), until_ms_(until_ms) {}

  std::uint64_t digest() const {
    return chain(ordered_, {static_cast<std::uint64_t>(type_), sum_});
  }

  void slice(std::string_view text) override { ordered_ = chain(ordered_, text); }
  void element(std::string_view text) override {
    if (type_ == Type::kList) {
      ordered_ = chain(ordered_, text);
    } else {
      sum_ += chain(0, text);
    }
  }
  void field(std::string_view name, std::string_view value) override {
    sum_ += chain(chain(0, name), value);
  }
  void expiring_field(std::string_view name, std::string_view value,
                      std::int64_t expiry_ms) override {
    if (expiry_ms <= until_ms_) return;
    sum_ += chain(chain(chain(0, name), value), {static_cast<std::uint64_t>(expiry_ms)});
  }
  void scored(std::string_view member, double score) override {
    sum_ += chain(chain(0, member), {std::bit_cast<std::uint64_t>(score)});
  }
  void entry(const StreamId& id, std::span<const std::string_view> words) override {
    ordered_ = chain(ordered_, {id.ms, id.sequence, words.size()});
    for (const std::string_view word : words) ordered_ = chain(ordered_, word);
  }
  void stream_state(const StreamState& state) override {
    ordered_ = chain(ordered_, {state.last_id.ms, state.last_id.sequence, state.greatest_deleted.ms,
                                state.greatest_deleted.sequence, state.entries_added});
    for (const StreamState::Group& group : state.groups) add_group(group);
  }

 private:
  void add_group(const StreamState::Group& group) {
    const std::uint64_t seed = chain(0, group.name);
    const StreamId& last = group.last_delivered;
    sum_ += chain(seed, {last.ms, last.sequence, group.entries_read});
    for (const StreamState::Consumer& consumer : group.consumers)
      sum_ += chain(seed, consumer.name);
    for (const StreamState::Pending& entry : group.pending) {
      sum_ += chain(chain(seed, group.consumers.at(entry.consumer).name),
                    {entry.id.ms, entry.id.sequence, entry.delivered_ms, entry.deliveries});
    }
  }

  Type type_;
  std::int64_t until_ms_;
  std::uint64_t ordered_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace

std::optional<std::uint64_t> digest_of(const EncodedValue& value, const Pace& pace,
                                       std::int64_t until_ms) {
  Digester digester(value.type, until_ms);
  if (!decode(value, digester, pace)) return std::nullopt;
  return digester.digest();
}

}  // namespace synchrodb::rdb_file
