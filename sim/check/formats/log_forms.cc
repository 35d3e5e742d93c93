#include "sim/check/formats/log_forms.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sim/check/history/lines.h"

namespace synchrodb::check {
namespace {

constexpr std::array<std::string_view, 4> kTypes = {":invoke", ":ok", ":fail", ":info"};
// The logger of events, in every version of Jepsen.
constexpr std::string_view kLogger = "jepsen.util";

bool is_number(std::string_view word) {
  if (word.starts_with('-')) word.remove_prefix(1);
  return !word.empty() && word.find_first_not_of("0123456789") == std::string_view::npos;
}

bool is_process(std::string_view word) {
  return is_number(word) || word == ":nemesis" || word == "nemesis";
}

std::string_view last_word(std::string_view text) {
  text = trimmed(text);
  const std::size_t blank = text.find_last_of(" \t");
  return blank == std::string_view::npos ? text : text.substr(blank + 1);
}

// Where in the line the event begins, with its process; npos if there is none.
std::size_t find_event(std::string_view line) {
  for (std::size_t at = line.find(':'); at != std::string_view::npos; at = line.find(':', at + 1)) {
    if (at == 0 || (line[at - 1] != ' ' && line[at - 1] != '\t')) continue;
    std::string_view rest = line.substr(at);
    const std::string_view word = take_word(&rest);
    if (!std::ranges::contains(kTypes, word)) continue;
    const std::string_view process = last_word(line.substr(0, at));
    if (!is_process(process)) continue;
    return static_cast<std::size_t>(process.data() - line.data());
  }
  return std::string_view::npos;
}

// What follows the name of the logger of events, and is none; empty if it may be anything else.
std::string_view damaged_event(std::string_view line) {
  const std::size_t at = line.find(kLogger);
  if (at == std::string_view::npos) return "";
  line.remove_prefix(at + kLogger.size());
  line = trimmed(line.substr(std::min(line.find_first_not_of(" -:"), line.size())));
  std::string_view rest = line;
  const std::string_view process = take_word(&rest);
  const std::string_view type = take_word(&rest);
  const bool typed = std::ranges::contains(kTypes, type);
  return typed || (is_process(process) && (type.empty() || type[0] == ':')) ? line : "";
}

// The first date and time in the text, as "2024-05-01 12:30:00,250"; empty if there is none.
std::string_view find_timestamp(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00 00:00:00,000";
  const auto fits = [](char letter, char shape) {
    return (letter >= '0' && letter <= '9') == (shape == '0');
  };
  const auto* found = std::search(text.begin(), text.end(), kShape.begin(), kShape.end(), fits);
  return text.substr(static_cast<std::size_t>(found - text.begin()), kShape.size());
}

// Whether the lines of a log stand in the order of their timestamps. Threads race to write theirs,
// so one event may be late; but a process stamps its next event after it has written the last.
class TimestampOrder {
 public:
  // False: the event happened before lines that stand above its process's previous one.
  bool admits(std::string_view process, std::string_view stamp) {
    if (stamp.empty()) return true;
    if (stamp < last_[process].stamp) *this = {};  // the clock was set back
    const Last before = std::exchange(last_[process], {stamp, latest_});
    latest_ = std::max(latest_, stamp);
    return stamp >= before.latest_above;
  }

 private:
  struct Last {
    std::string_view stamp;
    std::string_view latest_above;
  };
  absl::flat_hash_map<std::string_view, Last> last_;
  std::string_view latest_;
};

class LogReader : public FormReader {
 public:
  LogReader(std::string_view text, std::size_t first_line)
      : text_(text), rest_(text), line_(static_cast<std::uint32_t>(first_line - 1)) {}

  bool next(Edn* map, FormPlace* place) override {
    while (!rest_.empty()) {
      const std::string_view line = trimmed(take_line(&rest_));
      ++line_;
      const std::size_t begin = find_event(line);
      if (begin == std::string_view::npos) {
        if (!skip(line)) return false;
        continue;
      }
      if (!any_) bare_ = begin == 0;
      any_ = true;
      const std::string_view event = line.substr(begin);
      if (!order_.admits(event.substr(0, event.find_first_of(" \t")),
                         find_timestamp(line.substr(0, begin)))) {
        return fail(line_,
                    "the timestamps go back, as where several logs are joined: merge them "
                    "in order of time");
      }
      *place = {static_cast<std::size_t>(event.data() - text_.data()),
                static_cast<std::uint32_t>(event.size()), line_};
      const std::string problem = read(event, map);
      if (!problem.empty()) return fail(line_, problem);
      has_error_ = map->find("error") != nullptr;
      return true;
    }
    return false;
  }

  void again(const FormPlace& place, Edn* map) const override {
    read(text_.substr(place.offset, place.size), map);
  }

 private:
  // A line without an event.
  bool skip(std::string_view line) {
    if (!damaged_event(line).empty()) {
      return fail(line_, "the event needs the process (a number), :type, :f and the value");
    }
    // A list of nothing but events has no other lines, unless the text of an error goes on.
    if (!bare_ || line.empty() || has_error_) return true;
    return fail(line_,
                "this is not an event: it needs the process (a number), :type, :f and the value");
  }

  static Edn keyword(std::string_view word) {
    return Edn::keyword(word.substr(word.starts_with(':') ? 1 : 0));
  }

  // Empty, or what is wrong with the event.
  static std::string read(std::string_view event, Edn* map) {
    *map = Edn::of(Edn::Kind::kMap);
    map->items.reserve(10);
    const std::string_view process = take_word(&event);
    const std::optional<std::int64_t> number = parse_whole<std::int64_t>(process);
    if (!number && is_number(process)) return "the number of the process does not fit 64 bits";
    map->add("process", number ? Edn::number(*number) : keyword(process));
    const std::string_view type = take_word(&event);
    map->add("type", keyword(type));
    const std::string_view function = take_word(&event);
    if (function.size() < 2 || function[0] != ':') return "the line ends before its f";
    map->add("f", keyword(function));
    return read_value(event, type == ":info" || type == ":fail", map);
  }

  // And the error, which only operations without an answer have.
  static std::string read_value(std::string_view text, bool may_have_error, Edn* map) {
    EdnReader reader(text);
    if (reader.at_end() && !reader.failed()) return "the line ends before its value";
    Edn value;
    if (!reader.read(&value)) return reader.error();
    map->add("value", std::move(value));
    if (reader.at_end() && !reader.failed()) return "";
    if (!may_have_error) return "there is more after the value";
    const std::string_view error = trimmed(text.substr(reader.offset()));
    Edn form = keyword(error);
    if (!error.starts_with(':')) form.kind = Edn::Kind::kOther;
    map->add("error", std::move(form));
    return "";
  }

  std::string_view text_;
  std::string_view rest_;
  std::uint32_t line_;
  TimestampOrder order_;
  bool any_ = false;
  bool bare_ = false;       // the events stand alone, as in history.txt
  bool has_error_ = false;  // the event before ended with one
};

}  // namespace

bool is_log_event(std::string_view line) {
  return find_event(line) != std::string_view::npos || !damaged_event(line).empty();
}

std::unique_ptr<FormReader> make_log_reader(std::string_view text, std::size_t first_line) {
  return std::make_unique<LogReader>(text, first_line);
}

}  // namespace synchrodb::check
