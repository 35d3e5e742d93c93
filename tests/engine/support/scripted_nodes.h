// Nodes that answer by a list, and a client of theirs.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/connection/gateway.h"
#include "engine/requests/errors.h"
#include "engine/router/client.h"
#include "tests/engine/support/kv_support.h"
#include "tests/engine/support/one_fiber.h"

namespace synchrodb::testing {

using Status = ClientReply::Status;

// Answers the calls in their order; the last answer is given for ever.
class ScriptedNodes final : public Transport {
 public:
  explicit ScriptedNodes(OneFiber& time) : time_(time) {}

  void then(Status status, std::uint64_t leader = 0, std::string why = "") {
    ClientReply reply;
    reply.status = status;
    reply.leader = NodeId{leader};
    reply.why = std::move(why);
    reply.reply = Reply::integer(7);
    answers_.emplace_back(std::move(reply));
  }
  void then_reply(Reply reply, Index index) {
    then(Status::kOk);
    answers_.back().value().reply = std::move(reply);
    answers_.back().value().index = index;
  }
  void then_piece(const std::string& whole, std::size_t offset, std::size_t size) {
    then_reply(Reply::bulk(whole.substr(offset, size)), Index{99});
    answers_.back().value().reply_bytes = whole.size();
  }
  void then_unavailable() { answers_.emplace_back(Error{ErrorCode::kUnavailable, "no link"}); }
  void then_nothing() { answers_.emplace_back(Error{ErrorCode::kTimeout, "no answer"}); }
  void forget_answers() { answers_.clear(); }
  // Not even that there will be no answer.
  void then_silence() { answers_.emplace_back(Error{ErrorCode::kTimeout, kSilence}); }

  bool send(PeerMessage) override { return true; }
  void call(NodeId to, ClientRequest request, Instant deadline, Done done) override {
    asked.push_back(to.value);
    kinds.push_back(request.kind);
    limits.push_back(request.max_elements);
    patiences.push_back(request.patience);
    payloads.push_back(std::move(request.payload));
    Result<ClientReply> answer = answers_.front();
    if (answers_.size() > 1) answers_.pop_front();
    if (!answer && answer.error().message == kSilence) return;
    if (!answer) time_.park(deadline);
    const bool waits =
        answer && answer.value().reply.has_error_code(error_text(InternalError::kNothingYet));
    if (waits) time_.park(time_.now() + request.patience);
    if (latency > Duration{}) time_.park(time_.now() + latency);
    done(std::move(answer));
  }
  void serve(PeerHandler*) override {}

  Duration latency;
  std::vector<std::uint64_t> asked;
  std::vector<std::string> payloads;
  std::vector<ClientRequest::Kind> kinds;
  std::vector<std::uint32_t> limits;
  std::vector<Duration> patiences;

 private:
  static constexpr const char* kSilence = "silence";

  OneFiber& time_;
  std::deque<Result<ClientReply>> answers_;
};

class WithScriptedNodes : public ::testing::Test {
 protected:
  static ClientOptions options() {
    ClientOptions options;
    options.retry.attempt_timeout = seconds(1);
    options.retry.call_timeout = seconds(5);
    options.retry.overload_timeout = milliseconds(200);
    return options;
  }

  Outcome read() { return client_.read({"GET", "k"}, ReadConsistency::kLinearizable); }

  // Of node 1, which has applied what is in machine_.
  Gateway make_gateway(std::function<void()> before_look = [] {}) {
    GatewayOptions options;
    options.state = [this, before_look] {
      before_look();
      return &machine_.state();
    };
    return {time_, time_, nodes_, random_, NodeId{1}, [this] { return leader_; }, options};
  }

  OneFiber time_;
  Counting random_;
  ScriptedNodes nodes_{time_};
  NodeId leader_;  // as the gateway's node knows it
  Machine machine_;
  Client client_{time_, time_, nodes_, random_, options(), {NodeId{1}, NodeId{2}, NodeId{3}}};
};

}  // namespace synchrodb::testing
