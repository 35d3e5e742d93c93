// What libraries share with Lua itself, so that numbers are the same in all of them.
#pragma once

namespace synchrodb::scripts {

// strtod() without regard to the process' locale.
double read_number(const char* text, char** end);

}  // namespace synchrodb::scripts
