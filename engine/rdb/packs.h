// The blocks in which Redis keeps small collections, and dumps them: strings one after the other.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/rdb/allowance.h"

namespace synchrodb::rdb {

using Strings = std::vector<std::string>;

// Nothing if the block is malformed, or has more than is allowed.
std::optional<Strings> read_listpack(std::string_view block, Allowance& allowance);  // since 7.0
std::optional<Strings> read_ziplist(std::string_view block, Allowance& allowance);   // until 6.2
std::optional<Strings> read_intset(std::string_view block, Allowance& allowance);
std::optional<Strings> read_zipmap(std::string_view block, Allowance& allowance);  // until 2.4

std::string write_listpack(const Strings& strings);

}  // namespace synchrodb::rdb
