#include "engine/server/bootstrap/member_list.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <string>

#include "engine/server/options/host_port.h"
#include "net/log/log.h"
#include "net/peer/resolver.h"

namespace synchrodb::net {
namespace {

// Every "address:port" that a name stands for; none where it is unknown.
std::set<std::string> resolve(Loop& loop, const std::string& address) {
  std::set<std::string> all;
  try {
    Resolver resolver(loop.io());
    resolver.on_trouble = [](const std::string& what) {
      log_event(LogLevel::kWarning, "bootstrap", what);
    };
    const kj::String text = loop.await(resolver.resolve(address))->toString();
    std::istringstream parts(text.cStr());
    for (std::string part; std::getline(parts, part, ',');) all.insert(part);
  } catch (const kj::Exception&) {
    all.clear();
  }
  return all;
}

bool all_loopback(const std::set<std::string>& resolved) {
  return !resolved.empty() &&
         std::all_of(resolved.begin(), resolved.end(), [](const std::string& one) {
           const Result<HostPort> parsed = parse_host_port(one);
           return parsed && is_loopback(parsed.value().host);
         });
}

bool same_place(Loop& loop, const HostPort& listed, const std::string& known_text) {
  const Result<HostPort> known = parse_host_port(known_text);
  if (!known || known.value().port != listed.port) return false;
  if (known.value().host == listed.host) return true;
  const std::set<std::string> one = resolve(loop, to_string(listed));
  const std::set<std::string> other = resolve(loop, known_text);
  return (all_loopback(one) && all_loopback(other)) ||
         std::any_of(one.begin(), one.end(),
                     [&](const std::string& address) { return other.contains(address); });
}

}  // namespace

bool lists_members_of(Loop& loop, const std::vector<FoundingMember>& listed, NodeId self,
                      const AddressBook& known) {
  std::size_t others = 0;
  std::size_t found = 0;
  for (const FoundingMember& member : listed) {
    if (member.id == self) continue;
    ++others;
    const NodeAddress* address = known.find(member.id);
    if (address != nullptr && same_place(loop, member.rpc, address->rpc)) ++found;
  }
  return found > 0 && 2 * found >= others;
}

}  // namespace synchrodb::net
