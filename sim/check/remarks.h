// What a file says beyond its `History` and bears on its verdict, so that saving it loses nothing.
#pragma once

#include <map>
#include <string>

#include "sim/check/check.h"
#include "sim/check/history/edn.h"
#include "sim/check/history/history.h"

namespace synchrodb::check {

struct Remark {
  std::string error;      // of an operation that failed; empty if it has none
  bool is_final = false;  // as of `is_marked_final`
};

using Remarks = std::map<OperationId, Remark>;

// `:final? true`: so Maelstrom marks the reads that may not lag.
inline bool is_marked_final(const Edn& event) {
  const Edn* mark = event.find("final?");
  return mark != nullptr && mark->text == "true";
}

// As write.h does, for a file that does not say how it is to be judged. A guess must not become a
// fact, so the label has only the dialect that the form of that file implied (read.h):
//   ;; synchrodb-history {:version 1, :implied :knossos}
std::string rewrite_edn(const History& history, const Remarks& remarks, Dialect implied);
std::string rewrite_json_lines(const History& history, const Remarks& remarks, Dialect implied);

}  // namespace synchrodb::check
