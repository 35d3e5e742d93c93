// The errors that nodes and clients act on. They travel as texts, which released nodes send and
// read, so no text here may change. Decode a text where it arrives, and compare the enum from
// there.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace synchrodb {

enum class InternalError : std::uint8_t {
  kNone,  // no error, or one that is only passed on
  kSessionExpired,
  kStaleSequence,  // the session has seen a later request
  // A blocking command has found nothing: ask again. No client sees it.
  kNothingYet,
  // The commands of a pipeline are not all of one group, and none was executed. No client sees it.
  kAskApart,
  kOutOfMemory,
  // Not every node of the cluster knows the command yet: errors::feature_gated().
  kFeatureGated,
  // A plan would start groups on other nodes than the meta group's voters.
  kStaleInitialVoters,
  kReadSetTooLarge,  // above kMaxReadSetBytes
  kCrossSlot,        // any other request that cannot run over several groups
  // In place of a reply that does not fit a frame between nodes. Only the first release does not
  // ask for such replies in pieces. The first also answers a batch of reads that must be asked
  // apart.
  kReplyTooLarge,
  kWriteReplyTooLarge,  // the write was executed
  kReplyOverLimit,      // above kMaxReplyBytes
  kReplyLeftOut,        // one of several replies, which has no room beside the others
  // Also what an older node answers to a newer command or to a shard operation.
  kUnknownCommand,
  // Also what an older node answers to a newer kind of request.
  kMalformedEntry,
  kRequestTooHeavy,  // above the limits of growth_limit.h that hold without `maxmemory`
  kReplyTooHeavy,    // above ReadContext::most_reply_weight, or above EntryReplies::kMaxHeld
};

struct InternalErrorText {
  InternalError error;
  std::string_view text;
  // If set, every text that begins with these words is this error.
  std::string_view first_words = {};
};

// In the order of the enum. The first row that matches a text counts.
inline constexpr auto kInternalErrorTexts = std::to_array<InternalErrorText>({
    {InternalError::kNone, ""},
    {InternalError::kSessionExpired, "SESSIONEXPIRED the session is unknown or was evicted",
     "SESSIONEXPIRED"},
    {InternalError::kStaleSequence, "ERR session: stale sequence"},
    {InternalError::kNothingYet, "NOTHINGYET"},
    {InternalError::kAskApart, "ASKAPART"},
    {InternalError::kOutOfMemory, "OOM command not allowed when used memory > 'maxmemory'."},
    {InternalError::kFeatureGated, "UPGRADING", "UPGRADING"},
    {InternalError::kStaleInitialVoters,
     "ERR the members are changing, or this node has missed a change"},
    {InternalError::kReadSetTooLarge,
     "CROSSSLOT the keys are in several groups, and more than 8 MiB would travel between them: "
     "give "
     "them one hash tag; nothing was executed"},
    {InternalError::kCrossSlot, "CROSSSLOT", "CROSSSLOT"},
    {InternalError::kReplyTooLarge,
     "ERR the reply is larger than what travels between nodes (64 MiB): ask for less at once, or "
     "ask the leader"},
    {InternalError::kWriteReplyTooLarge,
     "ERR the reply is too large to travel between nodes; the command was executed, and only the "
     "leader can give its reply"},
    {InternalError::kReplyOverLimit,
     "ERR the reply would be larger than 1 GiB: ask for less at once"},
    {InternalError::kReplyLeftOut,
     "ERR the command was executed, but the replies of this request are larger than 1 GiB "
     "together",
     "ERR the command was executed, but"},
    {InternalError::kUnknownCommand, "ERR unknown command", "ERR unknown command"},
    {InternalError::kMalformedEntry, "ERR malformed log entry"},
    {InternalError::kRequestTooHeavy,
     "OOM one pipeline, transaction or script may add at most 512 MiB: send less at once"},
    {InternalError::kReplyTooHeavy,
     "ERR the reply is too large for a script or a transaction: ask for less at once"},
});

constexpr std::string_view error_text(InternalError error) {
  return kInternalErrorTexts[static_cast<std::size_t>(error)].text;
}

constexpr InternalError internal_error_in(std::string_view text) {
  for (const auto& [error, whole, words] : kInternalErrorTexts) {
    const bool begins_so = !words.empty() && text.starts_with(words) &&
                           (text.size() == words.size() || text[words.size()] == ' ');
    if (begins_so || text == whole) return error;
  }
  return InternalError::kNone;
}

// A leader gives these as ClientReply::why, and keeps the request out of the log. One command of
// the request may be the only cause.
constexpr bool is_refused_before_the_log(InternalError error) {
  return error == InternalError::kOutOfMemory || error == InternalError::kFeatureGated ||
         error == InternalError::kStaleInitialVoters;
}

}  // namespace synchrodb
