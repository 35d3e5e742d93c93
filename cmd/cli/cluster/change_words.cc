// add, remove, transfer-leader, snapshot, log-level.
#include <memory>

#include "cmd/cli/cluster/commands.h"

#include "cmd/cli/cluster/shard_progress.h"
#include "cmd/cli/cluster/shard_tables.h"

namespace synchrodb::cli {
namespace {

using Client = net::administration::Client;

struct ChangeArguments {
  std::uint64_t node = 0;
  std::string rpc;
  bool learner = false;
  bool dry_run = false;
  bool no_wait = false;
  std::string level;
};

int show_share(Operator& op, Client& asked, std::uint64_t node) {
  const auto change = op.ask(asked.place({.dry_run = true, .newcomer = node}), kNothingChanged);
  if (!change) return op.fail(change.error());
  if (op.json() || limits_copies(op)) return print_change(op, change.value(), true);
  return op.done("every node holds every group\na dry run: nothing was changed", {});
}

int add_command(Operator& op, const ChangeArguments& arguments) {
  Result<net::Destination> rpc = net::parse_destination(arguments.rpc);
  if (!rpc) return op.misuse("cluster add: " + rpc.error().message);
  Result<Client*> node = op.node();
  if (!node) return op.fail(node.error());
  if (arguments.dry_run) return show_share(op, *node.value(), arguments.node);
  Result<bool> added =
      op.ask(node.value()->add(arguments.node, arguments.rpc, arguments.learner, op.timeout()));
  if (!added) return op.fail(added.error());
  if (!arguments.learner && !arguments.no_wait && limits_copies(op)) {
    if (const auto placed = await_moves(op, arguments.node); !placed)
      return op.fail(placed.error());
  }
  const std::string role = arguments.learner ? "learner" : "voter";
  return op.done("node " + std::to_string(arguments.node) + " is a " + role +
                     (added.value() ? " already" : " now"),
                 {{"node", arguments.node}, {"rpc", arguments.rpc}, {"role", role}});
}

// The node that is asked would drain it too, but shows no progress and gives up sooner.
Result<> drain_first(Operator& op, Client& asked, std::uint64_t node) {
  if (!limits_copies(op)) return {};
  const auto status = op.ask(asked.status(), kNothingChanged);
  if (!status) return status.error();
  if (status.value().node == node) return {};  // it refuses to remove itself
  if (const auto begun = op.ask(asked.place({.drain = node}), kOutcomeUnknown); !begun)
    return begun.error();
  const auto drained = await_moves(op);
  return drained ? Result<>() : drained.error();
}

int remove_command(Operator& op, const ChangeArguments& arguments) {
  Result<Client*> node = op.node();
  if (!node) return op.fail(node.error());
  if (const Result<> drained = drain_first(op, *node.value(), arguments.node); !drained)
    return op.fail(drained.error());
  Result<> removed = op.ask(node.value()->remove(arguments.node));
  if (!removed) return op.fail(removed.error());
  return op.done("node " + std::to_string(arguments.node) +
                     " is no longer a member; never give its id to another node",
                 {{"node", arguments.node}, {"role", "removed"}});
}

int transfer_command(Operator& op, const ChangeArguments& arguments) {
  Result<Client*> node = op.node();
  if (!node) return op.fail(node.error());
  Result<std::uint64_t> leader = op.ask(node.value()->transfer_leader(arguments.node));
  if (!leader) return op.fail(leader.error());
  const auto status = op.ask(node.value()->status());
  if (status && status.value().groups.size() > 1) {
    complain("only group 1 was handed over: `cluster groups` shows who leads the others");
  }
  return op.done("leader: " + std::to_string(leader.value()), {{"leader", leader.value()}});
}

int snapshot_command(Operator& op) {
  Result<Client*> node = op.node();
  if (!node) return op.fail(node.error());
  const auto taken = op.ask(node.value()->take_snapshot());
  if (!taken) return op.fail(taken.error());
  const std::uint64_t index = taken.value().index;
  return op.done("snapshot at index " + std::to_string(index), {{"index", index}});
}

int log_level_command(Operator& op, const ChangeArguments& arguments) {
  Result<Client*> node = op.node();
  if (!node) return op.fail(node.error());
  Result<> set = op.ask(node.value()->set_log_level(arguments.level));
  if (!set) return op.fail(set.error());
  return op.done("log level: " + arguments.level, {{"level", arguments.level}});
}

}  // namespace

void add_change_words(CLI::App& cluster, Operator& op, int& exit_code) {
  const auto arguments = std::make_shared<ChangeArguments>();
  CLI::App* add = add_word(cluster, op, "add");
  take_node(*add, arguments->node)->required();
  add->add_option("rpc", arguments->rpc, "HOST:PORT of its RPC port")->required();
  add->add_flag("--learner", arguments->learner, "it stays a learner: it follows, and has no vote");
  add->add_flag("--dry-run", arguments->dry_run, "shows the replicas that it would get")
      ->excludes("--learner");
  add->add_flag("--no-wait", arguments->no_wait, "returns before it has its share of the replicas");
  add->callback([=, &op, &exit_code] { exit_code = add_command(op, *arguments); });

  CLI::App* remove = add_word(cluster, op, "remove");
  take_node(*remove, arguments->node)->required();
  remove->callback([=, &op, &exit_code] { exit_code = remove_command(op, *arguments); });

  CLI::App* transfer = add_word(cluster, op, "transfer-leader");
  take_node(*transfer, arguments->node);
  transfer->callback([=, &op, &exit_code] { exit_code = transfer_command(op, *arguments); });

  add_word(cluster, op, "snapshot")->callback([&op, &exit_code] {
    exit_code = snapshot_command(op);
  });

  CLI::App* level = add_word(cluster, op, "log-level");
  level->add_option("level", arguments->level)
      ->required()
      ->check(CLI::IsMember({"trace", "debug", "info", "warning", "error", "off"}));
  level->callback([=, &op, &exit_code] { exit_code = log_level_command(op, *arguments); });
}

}  // namespace synchrodb::cli
