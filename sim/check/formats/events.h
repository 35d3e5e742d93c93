// From the bytes of a file to its events in the order in which they happened: what the readers of
// registers, objects and transactions have in common.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/formats/event_fields.h"
#include "sim/check/formats/event_order.h"
#include "sim/check/formats/forms.h"

namespace synchrodb::check {

// Takes the events of a file: what a model makes of them. Each function returns what is wrong,
// empty if nothing is; the first problem ends the reading.
class EventSink {
 public:
  EventSink() = default;
  EventSink(const EventSink&) = delete;
  EventSink& operator=(const EventSink&) = delete;
  virtual ~EventSink() = default;

  // What the first line says about the history (write.h, Label).
  virtual std::string label(const Edn& /*label*/) { return ""; }
  // Every event once in order of the lines, before any is taken.
  virtual std::string look(const EventFields& /*event*/, const Edn& /*map*/) { return ""; }
  // In order of time. Those of the nemesis are left out.
  virtual std::string take(const EventFields& event, const Edn& map, std::size_t line) = 0;
};

struct ReadOptions {
  // Implicit, so that a format alone will do.
  ReadOptions(Format form = Format::kAuto, EventSorting order = EventSorting::kAuto)  // NOLINT
      : format(form), sorting(order) {}

  Format format;
  EventSorting sorting;
};

// What an error is about, and so which option may help.
enum class Trouble : std::uint8_t {
  kText,    // the file is damaged, or no text
  kFormat,  // it is in none that is known
  kOrder,   // when its events happened is unclear
  kModel,   // an event is not one of the model that was read
};

struct EventsResult {
  std::string error;  // with its line; empty if all went well
  Trouble trouble = Trouble::kText;
  Format format = Format::kAuto;  // as read
  // What was made of the file and may surprise, for people: "2 events of the nemesis are skipped".
  std::vector<std::string> notes;
};

// Never crashes: whatever the bytes are, all events are given or there is an error. A file without
// any is one.
EventsResult read_events(std::string_view bytes, const ReadOptions& options, EventSink& sink);

}  // namespace synchrodb::check
