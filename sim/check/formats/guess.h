// Which model a history is of that does not say so.
#pragma once

#include <string_view>

#include "sim/check/formats/forms.h"

namespace synchrodb::check {

// "list-append", "rw-register", "set", "queue", "counter" or "bank" if the operations are those of
// such a model; otherwise "": `read_history` knows more of registers, mutexes and keys.
std::string_view guess_model(std::string_view bytes, Format format);

}  // namespace synchrodb::check
