// Replies as the models state them: their leaves in order, each followed by a space.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/requests/reply.h"

namespace synchrodb::sim {

using Argv = std::vector<std::string>;

inline constexpr const char* kNilLeaf = "nil ";
inline constexpr const char* kWrongTypeLeaf = "WRONGTYPE ";

// A space, or a byte that is not printable, becomes \xNN.
std::string leaf(std::string_view text);
std::string leaf(std::int64_t number);

// Sets and maps are sorted, an error is its code, and a double loses its fraction.
std::string flatten(const Reply& reply);

// For commands that may return any `count` of the candidates, in any order: those that `observed`
// begins with. Nothing if it begins otherwise, or repeats one.
std::optional<std::vector<std::string>> chosen_among(std::vector<std::string> candidates,
                                                     std::size_t count, std::string_view observed);

}  // namespace synchrodb::sim
