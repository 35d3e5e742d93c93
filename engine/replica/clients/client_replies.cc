#include "engine/replica/clients/client_replies.h"

#include <utility>
#include <variant>

namespace synchrodb {

ClientReply executed(Reply&& reply, Term term, Index index) {
  return {.status = ClientReply::Status::kOk,
          .reply = std::move(reply),
          .leader = {},
          .why = {},
          .term = term,
          .index = index};
}

namespace {

std::string why_text(Refused::Why why) {
  switch (why) {
    case Refused::Why::kTooMuchUncommitted:
      return "too much is uncommitted";
    case Refused::Why::kTransferring:
      return "leadership is being transferred";
    case Refused::Why::kChangeInProgress:
      return "a membership change is in progress";
    case Refused::Why::kNotReady:
      return "no entry of the own term is committed yet";
    case Refused::Why::kInvalidChange:
      return "the change leads to no valid configuration";
  }
  return "refused";
}

}  // namespace

ClientReply refused(std::string why, bool overloaded) {
  ClientReply reply;
  reply.status = overloaded ? ClientReply::Status::kOverloaded : ClientReply::Status::kRefused;
  reply.why = std::move(why);
  return reply;
}

ClientReply refused_for_room(bool again) {
  return refused(why_text(Refused::Why::kTooMuchUncommitted), again);
}

ClientReply not_leader(NodeId leader) {
  ClientReply reply;
  reply.status = ClientReply::Status::kNotLeader;
  reply.leader = leader;
  return reply;
}

ClientReply not_proposed(const ProposeResult& result, NodeId leader) {
  const auto* refusal = std::get_if<Refused>(&result);
  if (refusal == nullptr) return not_leader(leader);
  return refused(why_text(refusal->why), refusal->why == Refused::Why::kTooMuchUncommitted);
}

}  // namespace synchrodb
