#include "net/rpc/node_service.h"

#include <utility>

#include "net/log/log.h"
#include "net/loop/refusal.h"

namespace synchrodb::net {
namespace {

std::string_view text(capnp::Data::Reader bytes) {
  return {reinterpret_cast<const char*>(bytes.begin()), bytes.size()};
}

// `option`: the password that is not set.
std::string protected_words(const std::string& whom, const std::string& option) {
  return "SynchroDB is running in protected mode because protected mode is enabled and no " +
         option + " is set. In this mode " + whom +
         " are only served over the loopback interface. If you want to connect from external "
         "computers, either set a password (" +
         option +
         "), or disable protected mode (protected-mode no) if you are sure that nobody else can "
         "reach this port";
}

}  // namespace

NodeService::NodeService(const ClusterIdentity& identity, RpcTransport& transport,
                         std::function<const SecuritySettings&()> security,
                         std::function<wire::Administration::Client()> administration,
                         ClientGate clients, Visitor visitor)
    : identity_(identity),
      transport_(transport),
      security_(std::move(security)),
      administration_(std::move(administration)),
      clients_(std::move(clients)),
      visitor_(std::move(visitor)) {}

NodeService::~NodeService() noexcept {
  if (answering_ != 0) transport_.end_answers(peer_, answering_);
}

kj::Promise<void> NodeService::peer(PeerContext context) {
  const Hello hello = read_hello(context.getParams().getHello());
  const Result<Hello> answer = transport_.answer(hello);
  if (!answer) {
    log_event(LogLevel::kWarning, "peer", "refused a connection",
              {{"node", hello.node.value}, {"why", answer.error().message}});
    return refusal(answer.error().message);
  }
  visitor_.admitted(Caller::kPeer);
  auto results = context.getResults();
  write_hello(results.initHello(), answer.value());
  peer_ = hello.node;
  if (visitor_.on_long_input) {
    visitor_.on_long_input([&transport = transport_, node = peer_] { transport.heard(node); });
  }
  results.setPeer(transport_.peer_service(peer_));
  const std::shared_ptr<FrameChannel> frames = visitor_.frames.lock();
  results.setReadsFrames(frames != nullptr && transport_.read_frames(peer_, *frames));
  if (const auto params = context.getParams(); params.hasBack()) {
    answering_ = transport_.answer_over(
        peer_, {params.getBack(), params.getReadsFrames() ? frames : nullptr});
  }
  return kj::READY_NOW;
}

bool NodeService::keeps_out() const {
  return security_().protected_mode && !visitor_.vouched_for;
}

kj::Promise<void> NodeService::administration(AdministrationContext context) {
  if (identity_.secret.empty() && keeps_out()) {
    log_event(LogLevel::kWarning, "admin", "refused an operator: protected mode");
    return refusal(protected_words("operators", "cluster-secret"));
  }
  const auto given = context.getParams().getPassword();
  if (!same_secret(text(given), identity_.secret)) {
    log_event(LogLevel::kWarning, "admin", "refused an operator: wrong password");
    return refusal("the password is wrong: operators need the cluster-secret");
  }
  visitor_.admitted(Caller::kOperator);
  context.getResults().setAdministration(administration_());
  return kj::READY_NOW;
}

kj::Promise<void> NodeService::database(DatabaseContext context) {
  if (clients_.is_open() && keeps_out()) {
    log_event(LogLevel::kWarning, "database", "refused a client: protected mode");
    return refusal(protected_words("clients", "requirepass"));
  }
  const auto params = context.getParams();
  const std::string user(params.getUser().size() > 0 ? text(params.getUser()) : acl::kDefaultUser);
  return clients_.log_in(user, std::string(text(params.getPassword())))
      .then([this, context](kj::Maybe<wire::Database::Client> found) mutable -> kj::Promise<void> {
        if (found == nullptr) {
          log_event(LogLevel::kWarning, "database", "refused a client: wrong password");
          return refusal(
              "the password is wrong: clients need the server's requirepass, or the name and a "
              "password of an enabled user");
        }
        visitor_.admitted(Caller::kClient);
        context.getResults().setDatabase(KJ_ASSERT_NONNULL(found));
        return kj::READY_NOW;
      });
}

}  // namespace synchrodb::net
