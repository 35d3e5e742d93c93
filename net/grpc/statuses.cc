#include "net/grpc/statuses.h"

namespace synchrodb::net {
namespace {

constexpr const char* kOutcome = "synchrodb-outcome";

grpc::StatusCode code_of(Answer::Reason reason) {
  using Reason = Answer::Reason;
  switch (reason) {
    case Reason::kInvalid:
      return grpc::StatusCode::INVALID_ARGUMENT;
    case Reason::kOverloaded:
      return grpc::StatusCode::RESOURCE_EXHAUSTED;
    case Reason::kSessionExpired:
    case Reason::kStaleSequence:
    case Reason::kWrongType:
    case Reason::kNotANumber:
      return grpc::StatusCode::FAILED_PRECONDITION;
    case Reason::kUpgrading:
      return grpc::StatusCode::UNIMPLEMENTED;
    case Reason::kNone:
    case Reason::kNoLeader:
    case Reason::kNoConnection:
    case Reason::kNotAdmitted:  // this program is set up wrongly: another one may do better
      break;
  }
  return grpc::StatusCode::UNAVAILABLE;
}

}  // namespace

std::string printable(const std::string& words) {
  constexpr std::size_t kMostBytes = 1000;
  std::string text;
  for (const char c : words.substr(0, kMostBytes)) text += c >= ' ' && c <= '~' ? c : '?';
  return text;
}

grpc::Status not_executed(grpc::ServerContext& context, grpc::StatusCode code,
                          const std::string& why) {
  context.AddTrailingMetadata(kOutcome, "not-executed");
  return {code, printable(why)};
}

grpc::Status status_of(const Answer& answer, grpc::ServerContext& context) {
  switch (answer.kind) {
    case Answer::Kind::kOk:
      return grpc::Status::OK;
    case Answer::Kind::kNotExecuted:
      if (answer.why.starts_with("NOPERM"))
        return not_executed(context, grpc::StatusCode::PERMISSION_DENIED, answer.why);
      if (answer.why.starts_with("NOAUTH"))
        return not_executed(context, grpc::StatusCode::UNAUTHENTICATED, answer.why);
      return not_executed(context, code_of(answer.reason), answer.why);
    case Answer::Kind::kUnknown:
      break;
  }
  context.AddTrailingMetadata(kOutcome, "unknown");
  return {grpc::StatusCode::DEADLINE_EXCEEDED,
          "the write is executed once or not at all: " + printable(answer.why)};
}

grpc::Status status_of_error(const Error& error, grpc::ServerContext& context) {
  const bool unsupported = error.code == ErrorCode::kUnsupported;
  return not_executed(
      context, unsupported ? grpc::StatusCode::UNIMPLEMENTED : grpc::StatusCode::INVALID_ARGUMENT,
      error.message);
}

}  // namespace synchrodb::net
