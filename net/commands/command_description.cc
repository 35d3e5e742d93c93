#include "net/commands/command_description.h"

#include <algorithm>
#include <array>
#include <iterator>

namespace synchrodb::net {
namespace {

using namespace trait;

// What the engine's table does not say about its commands.
struct Detail {
  std::string_view name;
  std::uint32_t traits;
  std::string_view tips;
  std::string_view key_access;
};

constexpr Detail kDetails[] = {
    {"append", kStringCategory, "", "RW insert"},
    {"bitcount", 0, "", "RO access"},
    {"bitfield", 0, "", "RW access update variable_flags"},
    {"bitfield_ro", 0, "", "RO access"},
    {"bitop", 0, "", "OW update; RO access"},
    {"bitpos", 0, "", "RO access"},
    {"blmove", kNoScript, "", "RW access delete; RW insert"},
    {"blmpop", 0, "", "RW access delete"},
    {"blpop", kNoScript, "", "RW access delete"},
    {"brpop", kNoScript, "", "RW access delete"},
    {"brpoplpush", kNoScript, "", "RW access delete; RW insert"},
    {"bzmpop", 0, "", "RW access delete"},
    {"bzpopmax", kNoScript, "", "RW access delete"},
    {"bzpopmin", kNoScript, "", "RW access delete"},
    {"copy", kKeyspaceCategory, "", "RO access; OW update"},
    {"dbsize", kKeyspaceCategory, "request_policy:all_shards response_policy:agg_sum", ""},
    {"decr", kStringCategory, "", "RW access update"},
    {"decrby", kStringCategory, "", "RW access update"},
    {"del", kKeyspaceCategory, "request_policy:multi_shard response_policy:agg_sum", "RM delete"},
    {"discard", kNoScript | kLoading | kStale | kAllowBusy | kTransactionCategory, "", ""},
    {"dump", kKeyspaceCategory, "nondeterministic_output", "RO access"},
    {"echo", kLoading | kStale | kConnectionCategory, "", ""},
    {"eval", kNoScript | kStale | kScriptingCategory, "", "RW access update"},
    {"eval_ro", kNoScript | kStale | kScriptingCategory, "", "RO access"},
    {"evalsha", kNoScript | kStale | kScriptingCategory, "", "RW access update"},
    {"evalsha_ro", kNoScript | kStale | kScriptingCategory, "", "RO access"},
    {"exec", kNoScript | kLoading | kStale | kSkipSlowLog | kTransactionCategory, "", ""},
    {"exists", kKeyspaceCategory, "request_policy:multi_shard response_policy:agg_sum", "RO"},
    {"expire", kKeyspaceCategory, "", "RW update"},
    {"expireat", kKeyspaceCategory, "", "RW update"},
    {"expiretime", kKeyspaceCategory, "", "RO access"},
    {"fcall", kNoScript | kStale | kScriptingCategory, "", "RW access update"},
    {"fcall_ro", kNoScript | kStale | kScriptingCategory, "", "RO access"},
    {"flushall", kKeyspaceCategory | kDangerousCategory,
     "request_policy:all_shards response_policy:all_succeeded", ""},
    {"flushdb", kKeyspaceCategory | kDangerousCategory,
     "request_policy:all_shards response_policy:all_succeeded", ""},
    {"geoadd", 0, "", "RW update"},
    {"geodist", 0, "", "RO access"},
    {"geohash", 0, "", "RO access"},
    {"geopos", 0, "", "RO access"},
    {"georadius", 0, "", "RO access"},
    {"georadius_ro", 0, "", "RO access"},
    {"georadiusbymember", 0, "", "RO access"},
    {"georadiusbymember_ro", 0, "", "RO access"},
    {"geosearch", 0, "", "RO access"},
    {"geosearchstore", 0, "", "OW update; RO access"},
    {"get", kStringCategory, "", "RO access"},
    {"getbit", 0, "", "RO access"},
    {"getdel", kStringCategory, "", "RW access delete"},
    {"getex", kStringCategory, "", "RW access update"},
    {"getrange", kStringCategory, "", "RO access"},
    {"getset", kStringCategory, "", "RW access update"},
    {"hdel", 0, "", "RW delete"},
    {"hexists", 0, "", "RO"},
    {"hget", 0, "", "RO access"},
    {"hgetall", 0, "nondeterministic_output_order", "RO access"},
    {"hincrby", 0, "", "RW access update"},
    {"hincrbyfloat", 0, "", "RW access update"},
    {"hkeys", 0, "nondeterministic_output_order", "RO access"},
    {"hlen", 0, "", "RO"},
    {"hmget", 0, "", "RO access"},
    {"hmset", 0, "", "RW update"},
    {"hrandfield", 0, "nondeterministic_output", "RO access"},
    {"hscan", 0, "nondeterministic_output", "RO access"},
    {"hset", 0, "", "RW update"},
    {"hsetnx", 0, "", "RW insert"},
    {"hstrlen", 0, "", "RO"},
    {"hvals", 0, "nondeterministic_output_order", "RO access"},
    {"incr", kStringCategory, "", "RW access update"},
    {"incrby", kStringCategory, "", "RW access update"},
    {"incrbyfloat", kStringCategory, "", "RW access update"},
    {"keys", kKeyspaceCategory | kDangerousCategory,
     "request_policy:all_shards nondeterministic_output_order", ""},
    {"lcs", kStringCategory, "", "RO access"},
    {"lindex", 0, "", "RO access"},
    {"linsert", 0, "", "RW insert"},
    {"llen", 0, "", "RO"},
    {"lmove", 0, "", "RW access delete; RW insert"},
    {"lmpop", 0, "", "RW access delete"},
    {"lpop", 0, "", "RW access delete"},
    {"lpos", 0, "", "RO access"},
    {"lpush", 0, "", "RW insert"},
    {"lpushx", 0, "", "RW insert"},
    {"lrange", 0, "", "RO access"},
    {"lrem", 0, "", "RW delete"},
    {"lset", 0, "", "RW update"},
    {"ltrim", 0, "", "RW delete"},
    {"mget", kStringCategory, "request_policy:multi_shard", "RO access"},
    {"move", kKeyspaceCategory, "", "RW access delete"},
    {"mset", kStringCategory, "request_policy:multi_shard response_policy:all_succeeded",
     "OW update"},
    {"msetnx", kStringCategory, "request_policy:multi_shard response_policy:agg_min", "OW insert"},
    {"multi", kNoScript | kLoading | kStale | kAllowBusy | kTransactionCategory, "", ""},
    {"persist", kKeyspaceCategory, "", "RW update"},
    {"pexpire", kKeyspaceCategory, "", "RW update"},
    {"pexpireat", kKeyspaceCategory, "", "RW update"},
    {"pexpiretime", kKeyspaceCategory, "", "RO access"},
    {"pfadd", 0, "", "RW insert"},
    {"pfcount", 0, "", "RW access"},
    {"pfmerge", 0, "", "RW access insert; RO access"},
    {"ping", kConnectionCategory, "request_policy:all_shards response_policy:all_succeeded", ""},
    {"psetex", kStringCategory, "", "OW update"},
    {"pttl", kKeyspaceCategory, "nondeterministic_output", "RO access"},
    {"publish", kPubSub | kLoading | kStale, "", ""},
    {"randomkey", kKeyspaceCategory, "request_policy:all_shards nondeterministic_output", ""},
    {"rename", kKeyspaceCategory, "", "RW access delete; OW update"},
    {"renamenx", kKeyspaceCategory, "", "RW access delete; OW insert"},
    {"restore", kKeyspaceCategory | kDangerousCategory, "", "OW update"},
    {"rpop", 0, "", "RW access delete"},
    {"rpoplpush", 0, "", "RW access delete; RW insert"},
    {"rpush", 0, "", "RW insert"},
    {"rpushx", 0, "", "RW insert"},
    {"sadd", 0, "", "RW insert"},
    {"scan", kKeyspaceCategory, "nondeterministic_output request_policy:special", ""},
    {"scard", 0, "", "RO"},
    {"sdiff", 0, "nondeterministic_output_order", "RO access"},
    {"sdiffstore", 0, "", "OW update; RO access"},
    {"set", kStringCategory, "", "RW access update variable_flags"},
    {"setbit", 0, "", "RW access update"},
    {"setex", kStringCategory, "", "OW update"},
    {"setnx", kStringCategory, "", "OW insert"},
    {"setrange", kStringCategory, "", "RW update"},
    {"sinter", 0, "nondeterministic_output_order", "RO access"},
    {"sintercard", 0, "", "RO access"},
    {"sinterstore", 0, "", "RW update; RO access"},
    {"sismember", 0, "", "RO"},
    {"smembers", 0, "nondeterministic_output_order", "RO access"},
    {"smismember", 0, "", "RO access"},
    {"smove", 0, "", "RW access delete; RW insert"},
    {"sort", kDangerousCategory, "", "RO access"},
    {"sort_ro", kDangerousCategory, "", "RO access"},
    {"spop", 0, "nondeterministic_output", "RW access delete"},
    {"spublish", kPubSub | kLoading | kStale, "", "not_key"},
    {"srandmember", 0, "nondeterministic_output", "RO access"},
    {"srem", 0, "", "RW delete"},
    {"sscan", 0, "nondeterministic_output", "RO access"},
    {"strlen", kStringCategory, "", "RO"},
    {"substr", kStringCategory, "", "RO access"},
    {"sunion", 0, "nondeterministic_output_order", "RO access"},
    {"sunionstore", 0, "", "OW update; RO access"},
    {"swapdb", kKeyspaceCategory | kDangerousCategory, "", ""},
    {"synchrodb.versions", kTransactionCategory, "", "RO"},
    {"touch", kKeyspaceCategory, "request_policy:multi_shard response_policy:agg_sum", "RO"},
    {"ttl", kKeyspaceCategory, "nondeterministic_output", "RO access"},
    {"type", kKeyspaceCategory, "", "RO"},
    {"unlink", kKeyspaceCategory, "request_policy:multi_shard response_policy:agg_sum",
     "RM delete"},
    {"unwatch", kNoScript | kLoading | kStale | kAllowBusy | kTransactionCategory, "", ""},
    {"watch", kNoScript | kLoading | kStale | kAllowBusy | kTransactionCategory, "", "RO"},
    {"xack", 0, "", "RW update"},
    {"xadd", 0, "nondeterministic_output", "RW update"},
    {"xautoclaim", 0, "nondeterministic_output", "RW access delete"},
    {"xclaim", 0, "nondeterministic_output", "RW update"},
    {"xdel", 0, "", "RW delete"},
    {"xgroup", 0, "", "RW update"},
    {"xinfo", 0, "", "RO access"},
    {"xlen", 0, "", "RO"},
    {"xpending", 0, "nondeterministic_output", "RO access"},
    {"xrange", 0, "", "RO access"},
    {"xread", 0, "", "RO access"},
    {"xreadgroup", 0, "", "RO access"},
    {"xrevrange", 0, "", "RO access"},
    {"xsetid", 0, "", "RW update"},
    {"xtrim", 0, "nondeterministic_output", "RW delete"},
    {"zadd", 0, "", "RW update"},
    {"zcard", 0, "", "RO"},
    {"zcount", 0, "", "RO access"},
    {"zdiff", 0, "", "RO access"},
    {"zdiffstore", 0, "", "OW update; RO access"},
    {"zincrby", 0, "", "RW access update"},
    {"zinter", 0, "", "RO access"},
    {"zintercard", 0, "", "RO access"},
    {"zinterstore", 0, "", "OW update; RO access"},
    {"zlexcount", 0, "", "RO access"},
    {"zmpop", 0, "", "RW access delete"},
    {"zmscore", 0, "", "RO access"},
    {"zpopmax", 0, "", "RW access delete"},
    {"zpopmin", 0, "", "RW access delete"},
    {"zrandmember", 0, "nondeterministic_output", "RO access"},
    {"zrange", 0, "", "RO access"},
    {"zrangebylex", 0, "", "RO access"},
    {"zrangebyscore", 0, "", "RO access"},
    {"zrangestore", 0, "", "OW update; RO access"},
    {"zrank", 0, "", "RO access"},
    {"zrem", 0, "", "RW delete"},
    {"zremrangebylex", 0, "", "RW delete"},
    {"zremrangebyrank", 0, "", "RW delete"},
    {"zremrangebyscore", 0, "", "RW delete"},
    {"zrevrange", 0, "", "RO access"},
    {"zrevrangebylex", 0, "", "RO access"},
    {"zrevrangebyscore", 0, "", "RO access"},
    {"zrevrank", 0, "", "RO access"},
    {"zscan", 0, "nondeterministic_output", "RO access"},
    {"zscore", 0, "", "RO access"},
    {"zunion", 0, "", "RO access"},
    {"zunionstore", 0, "", "OW update; RO access"},
};
static_assert(std::is_sorted(std::begin(kDetails), std::end(kDetails),
                             [](const Detail& a, const Detail& b) { return a.name < b.name; }));

struct Word {
  std::uint32_t bits;
  std::string_view word;
};

constexpr Word kFlagWords[] = {
    {kWrite, "write"},      {kRead, "readonly"},        {kDenyOom, "denyoom"},
    {kAdmin, "admin"},      {kPubSub, "pubsub"},        {kNoScript, "noscript"},
    {kLoading, "loading"},  {kStale, "stale"},          {kSkipSlowLog, "skip_slowlog"},
    {kFast, "fast"},        {kNoAuth, "no_auth"},       {kNoAsyncLoading, "no_async_loading"},
    {kNoMulti, "no_multi"}, {kAllowBusy, "allow_busy"}, {kBlocking, "blocking"},
};

// "slow" is what is not fast; types go by the command's group.
constexpr Word kCategoryWords[] = {
    {kKeyspaceCategory, "keyspace"},
    {kRead, "read"},
    {kWrite, "write"},
    {0, "set"},
    {0, "sortedset"},
    {0, "list"},
    {0, "hash"},
    {kStringCategory, "string"},
    {0, "bitmap"},
    {0, "hyperloglog"},
    {0, "geo"},
    {0, "stream"},
    {kPubSub, "pubsub"},
    {kAdmin | kAdminCategory, "admin"},
    {kFast, "fast"},
    {0, "slow"},
    {kBlocking, "blocking"},
    {kDangerousCategory | kAdmin, "dangerous"},
    {kConnectionCategory, "connection"},
    {kTransactionCategory, "transaction"},
    {kScriptingCategory, "scripting"},
};

std::string_view category_of(CommandGroup type) {
  switch (type) {
    case CommandGroup::kHash:
      return "hash";
    case CommandGroup::kSet:
      return "set";
    case CommandGroup::kList:
      return "list";
    case CommandGroup::kSortedSet:
      return "sortedset";
    case CommandGroup::kBitmap:
      return "bitmap";
    case CommandGroup::kStream:
      return "stream";
    case CommandGroup::kHyperLogLog:
      return "hyperloglog";
    case CommandGroup::kGeo:
      return "geo";
    default:
      return "";
  }
}

constexpr auto kCategories = [] {
  std::array<std::string_view, std::size(kCategoryWords)> names;
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = kCategoryWords[i].word;
  return names;
}();

}  // namespace

CommandDescription describe(const CommandSpec& spec) {
  // FUNCTION, SCRIPT: their subcommands are told by the other table.
  if (const ServerCommand* command = find_server_command(spec.name)) return describe(*command);
  CommandDescription description{&spec, spec.flags, {}, {}, {}};
  const Detail* at = std::lower_bound(
      std::begin(kDetails), std::end(kDetails), spec.name,
      [](const Detail& detail, std::string_view name) { return detail.name < name; });
  if (at != std::end(kDetails) && at->name == spec.name) {
    description.traits |= at->traits;
    description.tips = at->tips;
    description.key_access = at->key_access;
  }
  return description;
}

CommandDescription describe(const ServerCommand& command) {
  return {&command.spec, command.traits, command.tips, command.key_access, command.subcommands};
}

std::optional<CommandDescription> find_description(std::string_view full_name) {
  const std::size_t bar = full_name.find('|');
  const std::string_view name = full_name.substr(0, bar);
  if (bar == std::string_view::npos) {
    if (const CommandSpec* spec = find_command(name)) return describe(*spec);
  }
  const ServerCommand* command = find_server_command(name);
  if (command != nullptr && bar != std::string_view::npos) {
    command = find_subcommand(*command, full_name.substr(bar + 1));
  }
  if (command == nullptr) return std::nullopt;
  return describe(*command);
}

std::vector<CommandDescription> all_descriptions() {
  std::vector<CommandDescription> all;
  for (const CommandSpec& spec : command_table()) all.push_back(describe(spec));
  for (const ServerCommand* command : server_commands()) {
    if (find_command(command->spec.name) == nullptr) all.push_back(describe(*command));
  }
  std::sort(all.begin(), all.end(), [](const CommandDescription& a, const CommandDescription& b) {
    return a.spec->name < b.spec->name;
  });
  return all;
}

std::vector<std::string_view> flag_names(const CommandDescription& command) {
  std::vector<std::string_view> names;
  for (const Word& flag : kFlagWords) {
    if (command.has(flag.bits)) names.push_back(flag.word);
  }
  if (command.spec->key_count_at != 0) names.push_back("movablekeys");
  return names;
}

std::vector<std::string_view> category_names(const CommandDescription& command) {
  std::vector<std::string_view> names;
  for (const Word& category : kCategoryWords) {
    const bool slow = category.word == "slow" && !command.has(kFast);
    const bool of_type = category.word == category_of(command.spec->group);
    if (slow || of_type || command.has(category.bits)) names.push_back(category.word);
  }
  return names;
}

std::span<const std::string_view> all_categories() {
  return kCategories;
}

std::vector<std::vector<std::string_view>> key_access_flags(const CommandDescription& command) {
  std::vector<std::vector<std::string_view>> flags;
  for (const std::string_view one : split(command.key_access, "; ")) {
    flags.push_back(split(one, " "));
  }
  return flags;
}

std::vector<std::string_view> split(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    text = end == std::string_view::npos ? std::string_view() : text.substr(end + separator.size());
  }
  return parts;
}

}  // namespace synchrodb::net
