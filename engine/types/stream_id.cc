#include "engine/types/stream_id.h"

#include <charconv>

namespace synchrodb {
namespace {

constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();

std::optional<std::uint64_t> parse_unsigned(std::string_view text) {
  std::uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, value);
  if (text.empty() || error != std::errc() || stopped != end) return std::nullopt;
  return value;
}

}  // namespace

std::optional<StreamId> StreamId::next() const {
  if (sequence < kMost) return StreamId{ms, sequence + 1};
  if (ms == kMost) return std::nullopt;
  return StreamId{ms + 1, 0};
}

std::optional<StreamId> StreamId::previous() const {
  if (sequence > 0) return StreamId{ms, sequence - 1};
  if (ms == 0) return std::nullopt;
  return StreamId{ms - 1, kMost};
}

std::string to_string(const StreamId& id) {
  return std::to_string(id.ms) + "-" + std::to_string(id.sequence);
}

std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t sequence) {
  const std::size_t dash = text.find('-');
  const auto ms = parse_unsigned(text.substr(0, dash));
  if (!ms) return std::nullopt;
  if (dash == std::string_view::npos) return StreamId{*ms, sequence};
  const auto given = parse_unsigned(text.substr(dash + 1));
  if (!given) return std::nullopt;
  return StreamId{*ms, *given};
}

StreamBound parse_stream_bound(std::string_view text, bool at_start) {
  const bool without = text.size() > 1 && text.front() == '(';
  if (!without && text == "-") return {StreamId{}, true};
  if (!without && text == "+") return {StreamId::most(), true};
  const auto id = parse_stream_id(without ? text.substr(1) : text, at_start ? 0 : kMost);
  if (!id) return {};
  if (!without) return {*id, true};
  const std::optional<StreamId> inner = at_start ? id->next() : id->previous();
  return {inner.value_or(StreamId{}), true, inner.has_value()};
}

}  // namespace synchrodb
