// Stands before Cap'n Proto 0.9's <kj/string.h> on the include path, and adds two operators to it.
//
// That header expects the compiler to derive `"text" == string` from `string == "text"`. Since
// P2468R2 a compiler does not, if the class also declares operator!=, and <capnp/blob.h> then fails
// to compile. Cap'n Proto 1.0 does not need this file.
#pragma once

#include_next <kj/string.h>

namespace kj {

inline bool operator==(const char* left, const StringPtr& right) {
  return StringPtr(left) == right;
}

inline bool operator!=(const char* left, const StringPtr& right) {
  return StringPtr(left) != right;
}

}  // namespace kj
