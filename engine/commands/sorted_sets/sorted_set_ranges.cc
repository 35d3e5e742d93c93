#include "engine/commands/sorted_sets/sorted_set_ranges.h"

#include "engine/base/numbers.h"
#include "engine/requests/errors.h"

namespace synchrodb {
namespace {

// "1.5", or "(1.5" without what is equal.
bool parse_score_cut(std::string_view text, bool is_start, ScoreCut& cut) {
  const bool excluded = text.starts_with('(');
  if (excluded) text.remove_prefix(1);
  const auto score = parse_score_bound(text);
  if (!score) return false;
  cut = {*score, excluded == is_start};
  return true;
}

// "[name", "(name" without it, "-" and "+" for the ends of all names.
bool parse_member_cut(std::string_view text, bool is_start, ScoreCut& cut, SortedRange& range) {
  if (text == "-" || text == "+") {
    (is_start ? range.open_from : range.open_to) = true;
    range.empty = range.empty || (text == "+") == is_start;
    return true;
  }
  if (!text.starts_with('(') && !text.starts_with('[')) return false;
  cut = {0, text.starts_with('(') == is_start, text.substr(1)};
  return true;
}

double score_at(const Value& set, std::size_t rank) {
  double found = 0;
  sorted_set::for_range(set, rank, 1, true, [&](std::string_view, double score) { found = score; });
  return found;
}

// The rank of the first member behind the cut, whatever the scores are, as long as members ascend
// with them. (Where they do not, Redis promises nothing either.)
std::size_t rank_by_member(const Value& set, const ScoreCut& cut) {
  std::size_t first = 0;
  for (std::size_t count = set.size(); count > 0;) {
    const std::size_t half = count / 2;
    bool before = false;
    sorted_set::for_range(set, first + half, 1, true, [&](std::string_view member, double) {
      before = member < *cut.member || (cut.after && member == *cut.member);
    });
    first += before ? half + 1 : 0;
    count = before ? count - half - 1 : half;
  }
  return first;
}

}  // namespace

std::optional<Reply> parse_range(RangeKind kind, std::string_view from, std::string_view to,
                                 SortedRange& range) {
  range.kind = kind;
  if (kind == RangeKind::kRank) {
    const auto start = parse_integer(from);
    const auto stop = parse_integer(to);
    if (!start || !stop) return errors::not_integer();
    range.start = *start;
    range.stop = *stop;
  } else if (kind == RangeKind::kScore) {
    if (!parse_score_cut(from, true, range.from) || !parse_score_cut(to, false, range.to)) {
      return Reply::error("ERR min or max is not a float");
    }
  } else if (!parse_member_cut(from, true, range.from, range) ||
             !parse_member_cut(to, false, range.to, range)) {
    return Reply::error("ERR min or max not valid string range item");
  }
  return std::nullopt;
}

RankRange SortedRange::in(const Value* set, bool reverse) const {
  if (set == nullptr || empty) return {};
  const std::size_t size = set->size();
  if (kind == RangeKind::kRank) {
    const RankRange range = range_in(start, stop, size);
    if (!reverse || range.empty()) return range;
    return {size - 1 - range.last, size - 1 - range.first};
  }
  ScoreCut first = from;
  ScoreCut last = to;
  bool mixed = false;
  if (kind == RangeKind::kMember) {
    first.score = last.score = score_at(*set, 0);
    mixed = score_at(*set, size - 1) != first.score;
  }
  const auto rank_of = [&](const ScoreCut& cut) {
    return mixed ? rank_by_member(*set, cut) : sorted_set::rank_of(*set, cut);
  };
  const std::size_t begin = open_from ? 0 : rank_of(first);
  const std::size_t end = open_to ? size : rank_of(last);
  if (begin >= end) return {};
  return {begin, end - 1};
}

}  // namespace synchrodb
