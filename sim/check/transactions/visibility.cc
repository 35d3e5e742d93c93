// To follow all that each transaction has seen would take quadratic time. Instead the transactions
// are put in an order that keeps what is known, close to that of their completions. A read can only
// force something new if another writer of its key stands between its writer and itself, so only
// that stretch is searched. What is forced goes into the next order, until nothing is new (the
// order then proves the model) or there is a cycle.
#include "sim/check/transactions/visibility.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>

#include "sim/check/transactions/components.h"
#include "sim/check/transactions/for_each_key.h"
#include "sim/check/transactions/sight.h"
#include "sim/check/transactions/words.h"

namespace synchrodb::check {
namespace {

// Why `earlier` commits before `later`: `later` read or appended to its `version`; or, if there is
// a `reader`, that one has seen `earlier` and read with `micro` what `later` wrote instead of
// `version`. `later` is kNoTransaction where nothing can excuse that read.
struct Precedence {
  TransactionId earlier;
  TransactionId later;
  TransactionId reader;
  std::uint32_t micro;
  VersionId version;
};

// Reads and the order of lists, and the reads that have to see all that is visible.
struct Observations {
  explicit Observations(const VersionIndex& index) : binding(index.history().micros().size()) {
    const TransactionHistory& history = index.history();
    const bool lists = history.kind() == TransactionKind::kListAppend;
    for_each_key(history, [&](TransactionId id, std::span<const std::uint32_t> micros) {
      const Outcome outcome = history[id].outcome;
      if (outcome != Outcome::kOk && outcome != Outcome::kInfo) return;
      bool wrote = false;
      for (const std::uint32_t micro : micros) {
        const MicroOperation& one = history.micros()[micro];
        VersionId version = index.version_of(micro);
        wrote |= !one.is_read();
        if (version == kNoVersion || (one.is_read() ? outcome != Outcome::kOk : !lists)) continue;
        if (!one.is_read()) version = std::min(version - 1, index.last_ordered(one.key()));
        const TransactionId writer = index.possible_writer(version);
        const bool other = writer != kNoTransaction && writer != id;
        binding[micro] = !wrote && (other || version == index.initial(one.key()));
        if (other) precedences.push_back({writer, id, kNoTransaction, micro, version});
      }
    });
  }

  std::vector<Precedence> precedences;  // by `later`
  std::vector<bool> binding;            // by micro-operation
};

class VisibilitySearch {
 public:
  enum class Result : std::uint8_t { kHolds, kViolated, kGaveUp };

  // `anomaly` says what a read has seen.
  VisibilitySearch(const VersionIndex& index, const Observations& observed, Anomaly anomaly,
                   const TransactionOptions& options)
      : index_(index),
        history_(index.history()),
        observed_(observed),
        options_(options),
        anomaly_(anomaly),
        sight_(index),
        known_(observed.precedences),
        by_rank_(history_.size()) {
    std::iota(by_rank_.begin(), by_rank_.end(), 0U);
    // Latest first: `strong_components` begins with the last node.
    std::sort(by_rank_.begin(), by_rank_.end(), [this](TransactionId a, TransactionId b) {
      return std::pair(history_[a].complete_order, a) > std::pair(history_[b].complete_order, b);
    });
    rank_.resize(history_.size());
    for (std::uint32_t rank = 0; rank < by_rank_.size(); ++rank) rank_[by_rank_[rank]] = rank;
  }

  Result run() {
    while (put_in_order()) {
      const std::size_t known = known_.size();
      if (const std::optional<Result> result = sweep()) return *result;
      if (known_.size() == known) return Result::kHolds;
      const auto by_later = [](const Precedence& a, const Precedence& b) {
        return a.later < b.later;
      };
      const auto fresh = known_.begin() + static_cast<std::ptrdiff_t>(known);
      std::stable_sort(fresh, known_.end(), by_later);
      std::inplace_merge(known_.begin(), fresh, known_.end(), by_later);
    }
    // Lists get no precedence but the observed ones, and the search for G1c has given up on these.
    return history_.kind() == TransactionKind::kListAppend ? Result::kGaveUp : Result::kViolated;
  }

  // After kViolated.
  void report(PhenomenonSink& sink) {
    places_.assign(history_.size(), 0);
    AnomalyCase named{};
    std::vector<std::vector<Sight::Link>> chains;
    bool forced = false;
    for (const Precedence& one : proof_) {
      named.transactions.push_back(one.earlier);
      chains.emplace_back();
      if (one.reader == kNoTransaction) continue;
      forced = true;
      sight_.look(one.reader, anomaly_ == Anomaly::kCausalityViolation, places_, 0);
      chains.back() = sight_.chain(one.earlier);
    }
    for (const auto& chain : chains) {
      for (const Sight::Link& link : chain) named.transactions.push_back(link.reader);
    }
    const CaseNames names(named);
    // The graph of dependencies has only a transaction's first read of a register.
    sink.report(forced ? anomaly_ : Anomaly::kG1c, key_of(proof_.back().micro),
                names.transactions(), [&] { return words(names, chains); });
  }

 private:
  // A read between whose writer and itself another writer of the key stands.
  struct Exposed {
    std::uint32_t key;
    std::uint32_t micro;
    std::uint32_t least;  // the place of the first such writer
  };

  static constexpr std::uint32_t kNowhere = 0xffffffffU;
  // Whatever the limit, the history may be gone through this often.
  static constexpr std::uint64_t kFreePasses = 64;

  std::uint32_t key_of(std::uint32_t micro) const { return history_.micros()[micro].key(); }

  // False if there is a cycle, which is the proof then.
  bool put_in_order() {
    std::vector<std::uint32_t> first(history_.size() + 1, 0);
    for (const Precedence& one : known_) ++first[one.later + 1];
    std::partial_sum(first.begin(), first.end(), first.begin());
    const auto before = [&](std::uint32_t rank, std::uint32_t* position) {
      const TransactionId id = by_rank_[rank];
      if (first[id] + *position == first[id + 1]) return kNoNode;
      return rank_[known_[first[id] + (*position)++].earlier];
    };
    const Components components =
        strong_components(static_cast<std::uint32_t>(history_.size()), before);
    for (const Hop& hop : first_cycle(components, before)) {
      proof_.push_back(known_[first[by_rank_[hop.node]] + hop.position - 1]);
    }
    std::reverse(proof_.begin(), proof_.end());
    places_.resize(history_.size());
    for (TransactionId id = 0; id < places_.size(); ++id)
      places_[id] = components.number[rank_[id]];
    return proof_.empty();
  }

  // Goes through the order; nothing if it came to the end.
  std::optional<Result> sweep() {
    std::vector<TransactionId> order(history_.size());
    for (TransactionId id = 0; id < order.size(); ++id) order[places_[id]] = id;
    overwritten_.assign(index_.version_count(), kNowhere);
    std::vector<VersionId> latest(history_.key_count());
    for (std::uint32_t key = 0; key < latest.size(); ++key) latest[key] = index_.initial(key);
    const std::uint64_t free = kFreePasses * (history_.micros().size() + history_.size());
    for (const TransactionId id : order) {
      const Transaction& one = history_[id];
      steps_ += one.micro_count + 1;
      if (one.outcome != Outcome::kOk && one.outcome != Outcome::kInfo) continue;
      if (!examine(id)) return Result::kViolated;
      for (std::uint32_t micro = one.first_micro; micro < one.first_micro + one.micro_count;
           ++micro) {
        if (history_.micros()[micro].is_read()) continue;
        overwritten_[std::exchange(latest[key_of(micro)], index_.version_of(micro))] = places_[id];
      }
      const std::uint64_t spent = steps_ + sight_.steps();
      const std::size_t forced = known_.size() - observed_.precedences.size();
      if ((spent > free && spent - free > options_.steps) ||
          forced * sizeof(Precedence) > options_.memory_bytes) {
        return Result::kGaveUp;
      }
      if (options_.poll && spent >> 16 != std::exchange(polled_, spent >> 16)) options_.poll();
    }
    return std::nullopt;
  }

  // The least place of them all; kNowhere if there are none.
  std::uint32_t find_exposed(const Transaction& one) {
    exposed_.clear();
    std::uint32_t least = kNowhere;
    for (std::uint32_t micro = one.first_micro; micro < one.first_micro + one.micro_count;
         ++micro) {
      if (!observed_.binding[micro]) continue;
      const std::uint32_t from = overwritten_[index_.version_of(micro)];
      if (from != kNowhere) exposed_.push_back({key_of(micro), micro, from});
      least = std::min(least, from);
    }
    std::sort(exposed_.begin(), exposed_.end(), [](const Exposed& a, const Exposed& b) {
      return std::pair(a.key, a.micro) < std::pair(b.key, b.micro);
    });
    return least;
  }

  // Notes what the reads of a transaction force against the order. False if one has no excuse.
  bool examine(TransactionId reader) {
    const std::uint32_t least = find_exposed(history_[reader]);
    if (least == kNowhere) return true;
    const bool transitive = anomaly_ == Anomaly::kCausalityViolation;
    for (const Sight::Link& seen : sight_.look(reader, transitive, places_, least)) {
      const Transaction& writer = history_[seen.writer];
      steps_ += writer.micro_count;
      for (std::uint32_t i = 0; i < writer.micro_count && proof_.empty(); ++i) {
        const std::uint32_t write = writer.first_micro + i;
        if (history_.micros()[write].is_read() || !index_.is_external(write)) continue;
        compare(reader, seen, write);
      }
    }
    return proof_.empty();
  }

  // A write of a transaction that was seen, with the exposed reads of its key.
  void compare(TransactionId reader, const Sight::Link& seen, std::uint32_t write) {
    const bool lists = history_.kind() == TransactionKind::kListAppend;
    const std::uint32_t key = key_of(write);
    const VersionId written = index_.version_of(write);
    auto read = std::partition_point(exposed_.begin(), exposed_.end(),
                                     [key](const Exposed& one) { return one.key < key; });
    for (; read != exposed_.end() && read->key == key && proof_.empty(); ++read) {
      ++steps_;
      const VersionId version = index_.version_of(read->micro);
      if (places_[seen.writer] < read->least || (lists && written <= version)) continue;
      if (anomaly_ == Anomaly::kVanishedTransaction && read->micro < seen.micro) continue;
      const TransactionId later = lists ? kNoTransaction : index_.writer(version);
      (later == kNoTransaction ? proof_ : known_)
          .push_back({seen.writer, later, reader, read->micro, written});
    }
  }

  std::string write_words(const CaseNames& names, VersionId version, std::uint32_t micro) const {
    const bool lists = history_.kind() == TransactionKind::kListAppend;
    return names(index_.writer(version)) + (lists ? "'s append of " : "'s write of ") +
           history_.print(index_.value(version)) + " to " + print_key(history_, key_of(micro));
  }

  std::string reason_words(const CaseNames& names, const Precedence& one,
                           const std::vector<Sight::Link>& chain) const {
    if (chain.empty())
      return names(one.later) + " saw " + write_words(names, one.version, one.micro);
    std::string out;
    for (const Sight::Link& link : chain) {
      out += (out.empty() ? "" : ", and ") + names(link.reader) + " saw " +
             write_words(names, link.version, link.micro);
    }
    const MicroOperation& read = history_.micros()[one.micro];
    const bool lists = history_.kind() == TransactionKind::kListAppend;
    return out + ", but " + names(one.reader) +
           (anomaly_ == Anomaly::kVanishedTransaction ? " then read " : " read ") +
           (lists ? print_list(history_, history_.list(read)) + ", without "
                  : history_.print(read.value()) + " rather than ") +
           write_words(names, one.version, one.micro);
  }

  std::string words(const CaseNames& names,
                    const std::vector<std::vector<Sight::Link>>& chains) const {
    if (proof_[0].later == kNoTransaction) return reason_words(names, proof_[0], chains[0]);
    std::string out;
    for (std::size_t i = 0; i < proof_.size(); ++i) {
      out += std::string(i == 0 ? "" : ".\n  - ") + (i + 1 == proof_.size() ? "However, " : "") +
             names(proof_[i].earlier) + " < " + names(proof_[i].later) + ", because " +
             reason_words(names, proof_[i], chains[i]);
    }
    return out + ": a contradiction";
  }

  const VersionIndex& index_;
  const TransactionHistory& history_;
  const Observations& observed_;
  const TransactionOptions& options_;
  const Anomaly anomaly_;
  Sight sight_;
  std::vector<Precedence> known_;  // by `later`, but for those of this sweep
  std::vector<Precedence> proof_;  // a cycle, or one read without an excuse
  std::vector<TransactionId> by_rank_;
  std::vector<std::uint32_t> rank_;         // by transaction
  std::vector<std::uint32_t> places_;       // by transaction, in the order
  std::vector<std::uint32_t> overwritten_;  // by version: the place of its key's next writer so far
  std::vector<Exposed> exposed_;            // by key
  std::uint64_t steps_ = 0;
  std::uint64_t polled_ = 0;
};

}  // namespace

AnomalySet find_missed_writes(const VersionIndex& index, const TransactionOptions& options,
                              PhenomenonSink& sink) {
  const Observations observed(index);
  std::unique_ptr<VisibilitySearch> worst;
  AnomalySet undecided = 0;
  // From the strongest model down, until one holds.
  for (const Anomaly anomaly :
       {Anomaly::kCausalityViolation, Anomaly::kFracturedRead, Anomaly::kVanishedTransaction}) {
    auto search = std::make_unique<VisibilitySearch>(index, observed, anomaly, options);
    const VisibilitySearch::Result result = search->run();
    if (result == VisibilitySearch::Result::kHolds) break;
    if (result == VisibilitySearch::Result::kGaveUp) {
      undecided |= set_of(anomaly);
    } else {
      worst = std::move(search);
    }
  }
  if (worst != nullptr) worst->report(sink);
  return undecided;
}

}  // namespace synchrodb::check
