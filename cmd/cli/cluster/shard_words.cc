// groups, split, rebalance, move, cancel-moves.
#include <unistd.h>

#include <charconv>
#include <chrono>
#include <cstdio>
#include <memory>
#include <sstream>

#include "cmd/cli/cluster/commands.h"
#include "engine/base/hash_slot.h"
#include "engine/placement/slot_map.h"

namespace synchrodb::cli {
namespace {

using net::administration::Shard;
using net::administration::Shards;
using net::administration::ShardWish;
using net::administration::SlotMove;
using net::administration::Slots;

// What it means if the node does not answer.
constexpr const char* kNothingChanged = "nothing was changed. Ask another node";
constexpr const char* kOutcomeUnknown =
    "the call may have taken effect, or still may. See `cluster groups` at another node";
constexpr const char* kMovesGoOn = "the moves go on. See `cluster groups` at another node";

struct ShardArguments {
  ShardWish wish;
  std::string slots;
  std::uint64_t target = 0;
  bool no_wait = false;
};

std::string range_text(Slots slots) {
  const std::string first = std::to_string(slots.first);
  return slots.first == slots.last ? first : first + "-" + std::to_string(slots.last);
}

std::uint32_t count_of(Slots slots) {
  return slots.last - slots.first + 1U;
}

std::optional<std::uint16_t> parse_slot(std::string_view text) {
  std::uint16_t slot = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), slot);
  const bool sound = error == std::errc() && end == text.end() && slot < kHashSlots;
  return sound ? std::optional(slot) : std::nullopt;
}

// "7", "0-999", or several of them with commas. Empty: it is none of these.
std::vector<SlotMove> parse_moves(const std::string& text, std::uint64_t target) {
  std::vector<SlotMove> moves;
  std::istringstream in(text + ",");
  for (std::string range; std::getline(in, range, ',');) {
    const std::size_t dash = range.find('-');
    const auto first = parse_slot(std::string_view(range).substr(0, dash));
    const auto last =
        dash == range.npos ? first : parse_slot(std::string_view(range).substr(dash + 1));
    if (!first || !last || *first > *last) return {};
    moves.push_back({{*first, *last}, 0, target, 0});
  }
  return moves;
}

std::vector<std::string> shard_row(const Shard& shard) {
  constexpr std::size_t kShown = 4;
  std::uint32_t count = 0;
  std::string ranges;
  for (std::size_t i = 0; i < shard.slots.size(); ++i) {
    count += count_of(shard.slots[i]);
    if (i < kShown) ranges += (i > 0 ? "," : "") + range_text(shard.slots[i]);
  }
  if (shard.slots.size() > kShown)
    ranges += " and " + std::to_string(shard.slots.size() - kShown) + " more";
  std::string voters;
  for (const std::uint64_t node : shard.voters)
    voters += (voters.empty() ? "" : ",") + std::to_string(node);
  return {std::to_string(shard.group),
          shard.leader != 0 ? std::to_string(shard.leader) : "none",
          voters,
          std::to_string(count),
          std::to_string(shard.keys),
          format_bytes(shard.memory_bytes),
          ranges};
}

// The map and the moves are in the first group's log, which reaches a node only from its leader.
bool may_be_stale(const Shards& shards) {
  return shards.groups.empty() || shards.groups.front().leader == 0;
}

int print_shards(const Operator& op, const Shards& shards) {
  Json json = {{"groups", Json::array()},
               {"slots_to_move", shards.slots_to_move},
               {"may_be_stale", may_be_stale(shards)}};
  std::vector<std::vector<std::string>> table = {
      {"GROUP", "LEADER", "VOTERS", "SLOTS", "KEYS", "MEMORY", "RANGES"}};
  for (const Shard& shard : shards.groups) {
    Json ranges = Json::array();
    for (const Slots slots : shard.slots) ranges.push_back({slots.first, slots.last});
    json["groups"].push_back({{"group", shard.group},
                              {"leader", shard.leader},
                              {"voters", shard.voters},
                              {"slots", ranges},
                              {"keys", shard.keys},
                              {"memory_bytes", shard.memory_bytes}});
    table.push_back(shard_row(shard));
  }
  std::string text = format_table(table);
  text.pop_back();
  if (shards.slots_to_move > 0)
    text += "\n" + std::to_string(shards.slots_to_move) + " slots are still to move";
  if (may_be_stale(shards)) {
    text +=
        "\nthis may be out of date: the node knows no leader of group 1. It may be cut off, or "
        "not a member: see `cluster status`, or ask another node";
  }
  return op.done(text, json);
}

int print_moves(const Operator& op, const std::vector<SlotMove>& moves, bool dry_run) {
  Json json = {{"moves", Json::array()}};
  std::vector<std::vector<std::string>> table = {{"SLOTS", "FROM", "TO", "KEYS"}};
  for (const SlotMove& move : moves) {
    json["moves"].push_back({{"slots", {move.slots.first, move.slots.last}},
                             {"source", move.source},
                             {"target", move.target},
                             {"keys", move.keys}});
    table.push_back({range_text(move.slots), std::to_string(move.source),
                     std::to_string(move.target), std::to_string(move.keys)});
  }
  const std::string text =
      format_table(table) +
      (dry_run ? "a dry run: nothing was changed" : "they are moving: see `cluster groups`");
  return op.done(moves.empty() ? "no slot has to move" : text, json);
}

Result<Shards> ask_shards(Operator& op, const char* consequence) {
  Result<Operator::Client*> node = op.node();
  if (!node) return node.error();
  return op.ask(node.value()->shards(), consequence);
}

int groups_command(Operator& op) {
  const Result<Shards> shards = ask_shards(op, kNothingChanged);
  return shards ? print_shards(op, shards.value()) : op.fail(shards.error());
}

void show_progress(std::uint32_t all, std::uint32_t left, double seconds) {
  std::string line = std::to_string(all - left) + " of " + std::to_string(all) + " slots";
  if (left < all) line += ", " + format_span(seconds * left / (all - left)) + " left";
  std::fprintf(stderr, "\r\033[K%s (after Ctrl-C they go on moving)", line.c_str());
}

std::uint32_t count_astray(const std::vector<SlotMove>& planned, const Shards& shards) {
  std::vector<std::uint64_t> owners(kHashSlots);
  for (const Shard& shard : shards.groups) {
    for (const Slots slots : shard.slots) {
      for (std::size_t slot = slots.first; slot <= slots.last && slot < kHashSlots; ++slot) {
        owners[slot] = shard.group;
      }
    }
  }
  std::uint32_t astray = 0;
  for (const SlotMove& move : planned) {
    for (std::size_t slot = move.slots.first; slot <= move.slots.last && slot < kHashSlots;
         ++slot) {
      if (owners[slot] != move.target) ++astray;
    }
  }
  return astray;
}

int conclude_moves(const Operator& op, const std::vector<SlotMove>& planned, const Shards& shards) {
  const std::uint32_t astray = count_astray(planned, shards);
  if (astray == 0) return print_shards(op, shards);
  return op.fail({ErrorCode::kInvalid,
                  std::to_string(astray) +
                      " slots are not where they were to go: the moves were cancelled, or other "
                      "moves have followed. See `cluster groups`"});
}

int fail_as_stalled(const Operator& op, const Shards& shards) {
  if (may_be_stale(shards)) {
    return op.fail({ErrorCode::kTimeout,
                    "this node knows no leader of group 1, and cannot tell whether slots move. "
                    "See `cluster groups` at another node"});
  }
  return op.fail(
      {ErrorCode::kTimeout, "no slot has moved for " + format_span(op.timeout_seconds()) +
                                ", and " + std::to_string(shards.slots_to_move) +
                                " are left. The cluster goes on trying: see `cluster groups`"});
}

// The time-out is for each sign of progress, not for all of it.
int follow_moves(Operator& op, const std::vector<SlotMove>& planned) {
  using Clock = std::chrono::steady_clock;
  const auto since = [](Clock::time_point then) {
    return std::chrono::duration<double>(Clock::now() - then).count();
  };
  const bool shows = isatty(STDERR_FILENO) != 0;
  const auto start = Clock::now();
  auto progressed = start;
  for (std::uint32_t all = 0, left = 0;;) {
    const Result<Shards> shards = ask_shards(op, kMovesGoOn);
    if (shows) std::fputs("\r\033[K", stderr);
    if (!shards) return op.fail(shards.error());
    if (shards.value().slots_to_move == 0) return conclude_moves(op, planned, shards.value());
    if (std::exchange(left, shards.value().slots_to_move) != shards.value().slots_to_move) {
      progressed = Clock::now();
    }
    if (since(progressed) > op.timeout_seconds()) return fail_as_stalled(op, shards.value());
    all = std::max(all, left);
    if (shows) show_progress(all, left, since(start));
    op.context().dialer.timer().afterDelay(50 * kj::MILLISECONDS).wait(op.context().io.waitScope);
  }
}

int plan_command(Operator& op, const ShardArguments& arguments) {
  Result<Operator::Client*> node = op.node();
  if (!node) return op.fail(node.error());
  const Result<std::vector<SlotMove>> moves =
      op.ask(node.value()->plan_shards(arguments.wish),
             arguments.wish.dry_run ? kNothingChanged : kOutcomeUnknown);
  if (!moves) return op.fail(moves.error());
  const bool idle = moves.value().empty() && !op.json();
  if (arguments.wish.dry_run || arguments.no_wait || idle)
    return print_moves(op, moves.value(), arguments.wish.dry_run);
  return follow_moves(op, moves.value());
}

int move_command(Operator& op, ShardArguments arguments) {
  arguments.wish.moves = parse_moves(arguments.slots, arguments.target);
  if (!arguments.wish.moves.empty()) return plan_command(op, arguments);
  return op.misuse("cluster move: \"" + arguments.slots +
                   "\" are not slots from 0 to 16383, such as 7 or 0-999,2000-2999");
}

int cancel_command(Operator& op) {
  Result<Operator::Client*> node = op.node();
  if (!node) return op.fail(node.error());
  const Result<> cancelled = op.ask(node.value()->cancel_moves(), kOutcomeUnknown);
  return cancelled ? follow_moves(op, {}) : op.fail(cancelled.error());
}

}  // namespace

void add_shard_words(CLI::App& cluster, Operator& op, int& exit_code) {
  const auto arguments = std::make_shared<ShardArguments>();
  const auto add_planning = [&](const std::string& name) {
    CLI::App* word = add_word(cluster, op, name);
    word->add_flag("--dry-run", arguments->wish.dry_run,
                   "shows what would move, and changes nothing");
    word->add_flag("--no-wait", arguments->no_wait, "returns while the slots are still moving");
    word->get_option("--timeout")->description("seconds that may pass without progress");
    return word;
  };
  const auto rebalance = [=, &op, &exit_code] {
    arguments->wish.rebalance = true;
    exit_code = plan_command(op, *arguments);
  };
  add_word(cluster, op, "groups")->callback([&op, &exit_code] { exit_code = groups_command(op); });

  CLI::App* split = add_planning("split");
  split->add_option("groups", arguments->wish.groups, "how many the cluster is to have")
      ->required()
      ->transform(without_leading_zeros)
      ->check(CLI::Range(std::uint64_t{1}, kMaxGroups));
  split->footer("Groups cannot be removed: the way back to one is to restore a backup.");
  split->callback(rebalance);
  add_planning("rebalance")->callback(rebalance);

  CLI::App* move = add_planning("move");
  move->add_option("slots", arguments->slots, "such as 7 or 0-999,2000-2999")->required();
  move->add_option("group", arguments->target)
      ->required()
      ->transform(without_leading_zeros)
      ->check(CLI::Range(std::uint64_t{1}, kMaxGroups));
  move->callback([=, &op, &exit_code] { exit_code = move_command(op, *arguments); });

  add_word(cluster, op, "cancel-moves")->callback([&op, &exit_code] {
    exit_code = cancel_command(op);
  });
}

}  // namespace synchrodb::cli
