// libraft's entries and messages as bytes. Field by field, since its structures hold pointers and
// padding, which differ from run to run.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

extern "C" {
#include <raft.h>
}

namespace libraft_node {

std::string encode(const raft_entry& entry);
// The entries share one batch, and libraft frees both. Null if there are none.
raft_entry* decode_entries(std::string_view bytes, std::size_t count);

std::string encode(raft_message message);
raft_message decode_message(std::string_view bytes);

// For explanations.
const char* type_of(const raft_message& message);
std::string describe(raft_message message);

}  // namespace libraft_node
