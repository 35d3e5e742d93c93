#include "sim/check/transactions/sight.h"

namespace synchrodb::check {

Sight::Sight(const VersionIndex& index)
    : index_(index), met_(index.history().size(), 0), met_version_(index.version_count(), 0) {}

std::span<const Sight::Link> Sight::look(TransactionId reader, bool transitive,
                                         std::span<const std::uint32_t> places,
                                         std::uint32_t least) {
  links_.clear();
  met_[reader] = ++search_;
  follow_reads(reader, places, least);
  for (std::size_t i = 0; transitive && i < links_.size(); ++i) {
    follow_reads(links_[i].writer, places, least);
  }
  return links_;
}

void Sight::follow_reads(TransactionId reader, std::span<const std::uint32_t> places,
                         std::uint32_t least) {
  const TransactionHistory& history = index_.history();
  const Transaction& one = history[reader];
  if (one.outcome != Outcome::kOk) return;
  const bool lists = history.kind() == TransactionKind::kListAppend;
  steps_ += one.micro_count;
  for (std::uint32_t micro = one.first_micro; micro < one.first_micro + one.micro_count; ++micro) {
    const MicroOperation& read = history.micros()[micro];
    const VersionId last = index_.version_of(micro);
    if (!read.is_read() || last == kNoVersion) continue;
    const VersionId before =
        lists || last == index_.initial(read.key()) ? index_.initial(read.key()) : last - 1;
    for (VersionId version = last; version > before && met_version_[version] != search_;
         --version) {
      met_version_[version] = search_;
      ++steps_;
      const TransactionId writer = index_.possible_writer(version);
      if (writer == kNoTransaction || met_[writer] == search_) continue;
      if (places[writer] < least) break;
      met_[writer] = search_;
      links_.push_back({writer, reader, micro, version});
    }
  }
}

std::vector<Sight::Link> Sight::chain(TransactionId writer) const {
  // The link of a reader stands before those of what it saw.
  std::vector<Link> chain;
  for (auto link = links_.rbegin(); link != links_.rend(); ++link) {
    if (link->writer != writer) continue;
    chain.push_back(*link);
    writer = link->reader;
  }
  return chain;
}

}  // namespace synchrodb::check
