// Porcupine's histories, as Go programs write its Operation and Event:
//   {"ClientId": 0, "Input": {"Op": "put", "Key": "x", "Value": "a"}, "Call": 10,
//    "Output": {}, "Return": 25}
//   {"ClientId": 0, "Kind": "call", "Id": 7, "Value": {"Op": "get", "Key": "x"}}
// Case and underscores in the names of fields do not matter, and those of Input may stand in the
// row itself. Op is a name; or 0, 1, 2 for get, put, append (cas, if it has two values), or false
// and true for put and get, as in Porcupine's own models.
#pragma once

#include <memory>

#include "sim/check/formats/forms.h"
#include "sim/check/history/edn.h"

namespace synchrodb::check {

bool is_porcupine_row(const Edn& form);

// Gives the rows of `rows` as Jepsen's events, in order of time. A call and a return at one time
// overlap. Processes are the clients, unless one of these has two operations at once: then each
// operation has its own.
std::unique_ptr<FormReader> make_porcupine_reader(std::unique_ptr<FormReader> rows);

}  // namespace synchrodb::check
