// The operator of a cluster of several groups: founds them, and keeps slots moving there and back,
// as FoundationDB's RandomMoveKeys does. Beside that it fills, counts and empties a database of its
// own.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "engine/env/sync.h"
#include "engine/router/client.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/operator_machine.h"
#include "sim/operators/placement_operator.h"
#include "sim/workload/context.h"

namespace synchrodb::sim {

class ShardOperator final : public Workload {
 public:
  explicit ShardOperator(const WorkloadContext& context);

  void setup() override;
  void stop() override { stopped_ = true; }
  std::optional<Violation> pending() const override;

 private:
  // A `slot-move` of the plan. It waits for the groups to be founded, and for earlier moves.
  void order(const FaultAction& move);
  void spawn(const char* name, void (ShardOperator::*work)(Client&));
  void pause(Duration mean);
  void found_and_move(Client& client);
  void await_founding();
  void drain_nodes(Client& client);
  void reshape(Client& client);
  bool move_by_command(const Assignment& move);
  void carry_out_orders(Client& client);
  // Whether the first group has accepted it.
  bool ask(Client& client, const ShardPlan& wanted);
  bool ask_to_move(Client& client, const Assignment& move);
  Assignment draw_move();
  Assignment move_of(const FaultAction& order);
  std::optional<std::uint16_t> slot_of_some_key();
  void fill_and_flush(Client& client);
  // False: a write may still take effect, so nothing is known of the database any more.
  bool change_database(Client& client, std::uint8_t database, std::set<std::string>& keys);
  void count_keys(Client& client, std::uint8_t database, const std::set<std::string>& keys);

  Surroundings world_;
  Cluster& cluster_;
  const Plan& plan_;
  World& judge_;
  OperatorMachine machine_;
  PlacementOperator placement_{machine_, cluster_, plan_};
  std::deque<const FaultAction*> orders_;
  int fibers_at_work_ = 0;
  bool stopped_ = false;
};

std::unique_ptr<Workload> make_shard_operator(const WorkloadContext& context);

}  // namespace synchrodb::sim
