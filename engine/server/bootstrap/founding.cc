#include "engine/server/bootstrap/founding.h"

#include <memory>
#include <utility>
#include <vector>

#include "engine/env/sync.h"
#include "engine/server/bootstrap/folder_guard.h"
#include "net/log/log.h"

namespace synchrodb::net {
namespace {

// Who listens accepts at once: the kernel does so for it. A founding waits no longer for a host
// that is down.
constexpr GreetingPatience kGreetingTimeouts{milliseconds(500), seconds(1)};
// For a node that stands still for a moment, which may have all the data.
constexpr GreetingPatience kPatienceWithTheSilent{milliseconds(500), seconds(30)};

void ask_founder(Loop& loop, const PeerDialer& dialer, const FoundingMember& founder,
                 const ClusterIdentity& self, Objections& objections) {
  const Result<> asked =
      ask_whether_remembered(loop, dialer, founder, self, 0, kGreetingTimeouts, objections);
  if (asked || asked.error().code != ErrorCode::kTimeout) return;
  log_event(LogLevel::kWarning, "bootstrap",
            "the founding waits: a founder accepts connections and does not answer",
            {{"node", founder.id.value}, {"address", to_string(founder.rpc)}});
  const Result<> again =
      ask_whether_remembered(loop, dialer, founder, self, 0, kPatienceWithTheSilent, objections);
  if (again) return;
  log_event(LogLevel::kWarning, "bootstrap", "a founder did not answer: it is not waited for",
            {{"node", founder.id.value}, {"why", again.error().message}});
}

}  // namespace

Result<> ask_whether_remembered(Loop& loop, const PeerDialer& dialer, const FoundingMember& whom,
                                const ClusterIdentity& self, std::uint64_t version,
                                const GreetingPatience& patience, Objections& objections) {
  // Nothing that the other would keep: it is to remember the node that it knows.
  const ClusterIdentity stranger{self.node, "", self.secret, self.software};
  const std::string address = to_string(whom.rpc);
  const Result<Greeting> answer =
      greet(loop, dialer, address, stranger, AddressBook(), whom.id, patience);
  if (!answer) return answer.error();
  const NodeAddress* earlier = remembered(answer.value().addresses, self.node, version);
  if (earlier != nullptr) objections.raise(whom.id, founding_objection(whom.id, address, *earlier));
  return {};
}

Objections ask_founders(Loop& loop, const PeerDialer& dialer, const ServerOptions& options,
                        const ClusterIdentity& self) {
  struct Asking {
    explicit Asking(Loop& loop) : news(loop) {}
    Event news;
    std::size_t under_way = 0;
    Objections objections;
  };
  const auto asking = std::make_shared<Asking>(loop);
  for (const FoundingMember& founder : founding_members(options)) {
    if (founder.id == self.node) continue;
    ++asking->under_way;
    loop.spawn("founder", [&loop, &dialer, asking, founder, self] {
      ask_founder(loop, dialer, founder, self, asking->objections);
      --asking->under_way;
      asking->news.set();
    });
  }
  while (asking->under_way > 0 && asking->objections.empty()) asking->news.wait();
  return asking->objections;
}

}  // namespace synchrodb::net
