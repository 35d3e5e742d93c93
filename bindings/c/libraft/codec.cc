#include "bindings/c/libraft/codec.h"

#include <cstdint>
#include <cstring>

namespace libraft_node {
namespace {

void put(std::string& bytes, std::uint64_t number) {
  bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
}

template <class Number>
void take(std::string_view& bytes, Number& number) {
  std::uint64_t wide = 0;
  std::memcpy(&wide, bytes.data(), sizeof wide);
  bytes.remove_prefix(sizeof wide);
  number = static_cast<Number>(wide);
}

template <class Visit>
void each_field(raft_message& message, Visit visit) {
  if (message.type == RAFT_IO_APPEND_ENTRIES) {
    visit("term", message.append_entries.term);
    visit("prev_index", message.append_entries.prev_log_index);
    visit("prev_term", message.append_entries.prev_log_term);
    visit("commit", message.append_entries.leader_commit);
    visit("entries", message.append_entries.n_entries);
  } else if (message.type == RAFT_IO_APPEND_ENTRIES_RESULT) {
    visit("term", message.append_entries_result.term);
    visit("rejected", message.append_entries_result.rejected);
    visit("last_index", message.append_entries_result.last_log_index);
  } else if (message.type == RAFT_IO_REQUEST_VOTE) {
    visit("term", message.request_vote.term);
    visit("candidate", message.request_vote.candidate_id);
    visit("last_index", message.request_vote.last_log_index);
    visit("last_term", message.request_vote.last_log_term);
    visit("disrupt", message.request_vote.disrupt_leader);
    visit("pre_vote", message.request_vote.pre_vote);
  } else if (message.type == RAFT_IO_REQUEST_VOTE_RESULT) {
    visit("term", message.request_vote_result.term);
    visit("granted", message.request_vote_result.vote_granted);
    visit("pre_vote_tribool", message.request_vote_result.pre_vote);
  }
}

}  // namespace

std::string encode(const raft_entry& entry) {
  std::string bytes;
  put(bytes, entry.term);
  put(bytes, entry.type);
  put(bytes, entry.buf.len);
  // libraft leaves a barrier's bytes uninitialised.
  if (entry.type == RAFT_BARRIER) return bytes.append(entry.buf.len, '\0');
  return bytes.append(static_cast<const char*>(entry.buf.base), entry.buf.len);
}

raft_entry* decode_entries(std::string_view bytes, std::size_t count) {
  if (count == 0) return nullptr;
  auto* batch = static_cast<char*>(raft_malloc(bytes.size()));
  char* const end = batch + bytes.copy(batch, bytes.size());
  auto* entries = static_cast<raft_entry*>(raft_calloc(count, sizeof(raft_entry)));
  for (std::size_t i = 0; i < count; ++i) {
    take(bytes, entries[i].term);
    take(bytes, entries[i].type);
    take(bytes, entries[i].buf.len);
    entries[i].buf.base = end - bytes.size();
    entries[i].batch = batch;
    bytes.remove_prefix(entries[i].buf.len);
  }
  return entries;
}

std::string encode(raft_message message) {
  std::string bytes;
  put(bytes, message.type);
  each_field(message, [&](const char*, std::uint64_t field) { put(bytes, field); });
  if (message.type != RAFT_IO_APPEND_ENTRIES) return bytes;
  const raft_append_entries& append = message.append_entries;
  for (unsigned i = 0; i < append.n_entries; ++i) bytes += encode(append.entries[i]);
  return bytes;
}

raft_message decode_message(std::string_view bytes) {
  raft_message message{};
  take(bytes, message.type);
  each_field(message, [&](const char*, auto& field) { take(bytes, field); });
  if (message.type == RAFT_IO_APPEND_ENTRIES) {
    message.append_entries.entries = decode_entries(bytes, message.append_entries.n_entries);
  }
  return message;
}

const char* type_of(const raft_message& message) {
  switch (message.type) {
    case RAFT_IO_APPEND_ENTRIES:
      return message.append_entries.n_entries == 0 ? "heartbeat" : "append";
    case RAFT_IO_APPEND_ENTRIES_RESULT:
      return "append-result";
    case RAFT_IO_REQUEST_VOTE:
      return "request-vote";
    case RAFT_IO_REQUEST_VOTE_RESULT:
      return "vote";
    default:
      return "unsupported";  // not declared, so sending it ends the run
  }
}

std::string describe(raft_message message) {
  std::string text;
  each_field(message, [&](const char* name, std::uint64_t field) {
    text.append(text.empty() ? "" : " ").append(name).append("=").append(std::to_string(field));
  });
  return text;
}

}  // namespace libraft_node
