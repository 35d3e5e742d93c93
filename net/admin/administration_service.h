// What operators may ask of a node. The schema says what each call promises.
#pragma once

#include <functional>
#include <string>

#include "engine/server/admin/administrator.h"
#include "engine/server/parts/server_parts.h"
#include "engine/wire/administration.capnp.h"
#include "net/clock/real_clock.h"
#include "net/disk/faulty_disk.h"
#include "net/peer/rpc_transport.h"

namespace synchrodb::net {

// What the service needs of the real world. All outlive it.
struct RealParts {
  Loop& loop;
  RealClock& clock;
  RpcTransport& transport;
  FaultyDisk* faulty;  // null: fault injection is not enabled
};

class AdministrationService final : public wire::Administration::Server {
 public:
  // `metrics`: in Prometheus' text format; it parks. `still_allowed` is asked before each call.
  AdministrationService(const ServerParts& parts, RealParts real,
                        std::function<std::string()> metrics, std::function<bool()> still_allowed);

  DispatchCallResult dispatchCall(
      std::uint64_t interface, std::uint16_t method,
      capnp::CallContext<capnp::AnyPointer, capnp::AnyPointer> context) override;

 protected:
  kj::Promise<void> status(StatusContext context) override;
  kj::Promise<void> members(MembersContext context) override;
  kj::Promise<void> add(AddContext context) override;
  kj::Promise<void> remove(RemoveContext context) override;
  kj::Promise<void> transferLeader(TransferLeaderContext context) override;
  kj::Promise<void> takeSnapshot(TakeSnapshotContext context) override;
  kj::Promise<void> readSnapshot(ReadSnapshotContext context) override;
  kj::Promise<void> metrics(MetricsContext context) override;
  kj::Promise<void> setLogLevel(SetLogLevelContext context) override;
  kj::Promise<void> setLink(SetLinkContext context) override;
  kj::Promise<void> setClockOffset(SetClockOffsetContext context) override;
  kj::Promise<void> setDisk(SetDiskContext context) override;
  kj::Promise<void> losePower(LosePowerContext context) override;
  kj::Promise<void> shards(ShardsContext context) override;
  kj::Promise<void> planShards(PlanShardsContext context) override;
  kj::Promise<void> cancelMoves(CancelMovesContext context) override;
  kj::Promise<void> place(PlaceContext context) override;
  kj::Promise<void> health(HealthContext context) override;
  kj::Promise<void> canStop(CanStopContext context) override;
  kj::Promise<void> verify(VerifyContext context) override;
  kj::Promise<void> recoverGroup(RecoverGroupContext context) override;
  kj::Promise<void> lostSlots(LostSlotsContext context) override;

 private:
  // Runs `work` in a fiber of its own; what it throws as kj::Exception is the answer.
  kj::Promise<void> in_fiber(std::function<void()> work);
  const Replica& replica() const;
  void require_fault_injection() const;

  const ServerParts& parts_;
  RealParts real_;
  std::function<std::string()> metrics_;
  std::function<bool()> still_allowed_;
  Administrator administrator_;
};

}  // namespace synchrodb::net
