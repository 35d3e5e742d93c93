// The events of a file one by one, whatever it is written in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sim/check/history/edn.h"

namespace synchrodb::check {

enum class Format : std::uint8_t {
  kAuto,
  // Jepsen's and Knossos' EDN: a vector or list of maps, or a map after the other.
  kEdn,
  // What Jepsen logs of each event, `2<TAB>:invoke<TAB>:cas<TAB>[3 0]`, perhaps with an error in a
  // fifth column: bare, as in its history.txt, or behind whatever a logger puts first. The other
  // lines of a log are skipped.
  kJepsenLog,
  // Objects with the same fields as EDN: one a line, one after the other over several lines, or in
  // an array. Or Porcupine's rows (porcupine_forms.h).
  kJsonLines,
};

std::string_view name(Format format);
std::optional<Format> parse_format(std::string_view word);

// Where an event stands in its text.
struct FormPlace {
  std::size_t offset = 0;
  std::uint32_t size = 0;
  std::uint32_t line = 0;
};

// Goes through a text. Never crashes: whatever the bytes are, all of them are given or there is an
// error.
class FormReader {
 public:
  virtual ~FormReader() = default;

  // The next event, a map; JSON objects come as maps with keywords for keys. False at the end and
  // on an error.
  virtual bool next(Edn* map, FormPlace* place) = 0;
  // An event that `next` gave, again.
  virtual void again(const FormPlace& place, Edn* map) const = 0;

  // Empty, or what is wrong, with its line.
  const std::string& error() const { return error_; }

 protected:
  FormReader() = default;
  bool fail(std::size_t line, std::string_view message);
  // With the error of another.
  bool fail_as(const FormReader& other);

 private:
  std::string error_;
};

// What the first line says about a history (write.h, Label): a map with this one key in JSON, a
// comment that begins with it in EDN, which comes as the same map.
inline constexpr std::string_view kLabelKey = "synchrodb-history";

// The format that a text is in; kAuto if it is none of them.
Format detect_format(std::string_view text);
// `format` is not kAuto. The text must outlive the reader. `first_line`: its number in the file.
std::unique_ptr<FormReader> make_form_reader(std::string_view text, Format format,
                                             std::size_t first_line = 1);

}  // namespace synchrodb::check
