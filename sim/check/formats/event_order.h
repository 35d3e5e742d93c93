// In which order the events of a file happened. A recorder writes them down as they happen; but
// files of several clients are joined, and tables are sorted by something else.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/formats/event_fields.h"

namespace synchrodb::check {

enum class EventSorting : std::uint8_t {
  // By :index, if each event has one of its own. Otherwise by lines, unless :time shows that these
  // are not in order: then by :time. Where neither is certain there is an error.
  kAuto,
  kLines,
  kIndex,
  kTime,
};

std::string_view name(EventSorting sorting);
std::optional<EventSorting> parse_event_sorting(std::string_view word);

// What the order of an event follows from.
struct EventStamp {
  std::optional<EventTime> time{};
  std::optional<std::int64_t> index{};
  std::uint32_t line = 0;
  std::int32_t process = 0;
  bool invocation = false;
};

struct EventSequence {
  std::string error;                       // names the lines
  EventSorting by = EventSorting::kLines;  // what decided
  std::vector<std::uint32_t> order;        // positions among the stamps; empty if they are in order
};

// `stamps` in the order of the file.
EventSequence sequence_events(const std::vector<EventStamp>& stamps, EventSorting sorting);

}  // namespace synchrodb::check
