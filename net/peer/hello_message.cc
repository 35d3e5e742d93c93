#include "net/peer/hello_message.h"

#include <string>

namespace synchrodb::net {

void write_hello(wire::Hello::Builder out, const Hello& hello) {
  const auto data = [](const std::string& bytes) {
    return capnp::Data::Reader(reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size());
  };
  out.setProtocol(hello.protocol);
  out.setCluster(data(hello.cluster));
  out.setNode(hello.node.value);
  out.setExpected(hello.expected.value);
  out.setSecret(data(hello.secret));
  out.setSoftware(hello.software);
  out.setFolder(data(hello.folder));
  out.setFeatureLevel(hello.feature_level);
  out.setFeatureLevelInUse(hello.feature_level_in_use);
  out.setArchitecture(hello.architecture);
  out.setElectionQuorumSurplus(static_cast<std::int16_t>(hello.election_quorum_surplus));
  out.setStarts(hello.lineage.starts);
  out.setIncarnations(kj::arrayPtr(hello.lineage.ids.data(), hello.lineage.ids.size()));
  out.setIsCopy(hello.is_copy);
  out.setNewSecret(data(hello.new_secret));
  auto addresses = out.initAddresses(static_cast<unsigned>(hello.addresses.size()));
  for (unsigned i = 0; i < addresses.size(); ++i) {
    const NodeAddress& known = hello.addresses[i];
    addresses[i].setNode(known.node.value);
    addresses[i].setRpc(known.rpc);
    addresses[i].setResp(known.resp);
    addresses[i].setVersion(known.version);
    addresses[i].setTlsPort(known.tls_port);
  }
}

Hello read_hello(wire::Hello::Reader in) {
  Hello hello{.protocol = in.getProtocol(),
              .cluster = std::string(as_view(in.getCluster())),
              .node = NodeId{in.getNode()},
              .expected = NodeId{in.getExpected()},
              .secret = std::string(as_view(in.getSecret())),
              .software = in.getSoftware(),
              .addresses = {},
              .folder = std::string(as_view(in.getFolder())),
              .feature_level = in.getFeatureLevel(),
              .feature_level_in_use = in.getFeatureLevelInUse(),
              .architecture = in.getArchitecture().cStr(),
              .election_quorum_surplus = in.getElectionQuorumSurplus(),
              .lineage = {.starts = in.getStarts(), .ids = {}},
              .is_copy = in.getIsCopy(),
              .new_secret = std::string(as_view(in.getNewSecret()))};
  for (const std::uint64_t id : in.getIncarnations()) {
    if (hello.lineage.ids.size() > Lineage::kMaxIds) break;
    hello.lineage.ids.push_back(id);
  }
  for (const auto address : in.getAddresses()) {
    if (hello.addresses.size() > Hello::kMaxAddresses) break;
    hello.addresses.push_back({NodeId{address.getNode()}, address.getRpc(), address.getResp(),
                               address.getVersion(), address.getTlsPort()});
  }
  return hello;
}

}  // namespace synchrodb::net
