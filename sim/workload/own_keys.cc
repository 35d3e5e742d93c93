#include "sim/workload/own_keys.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sim/base/marks.h"
#include "sim/workload/any_write.h"
#include "sim/workload/context.h"

namespace synchrodb::sim {
namespace {

// So few that each command often finds what another has left.
constexpr std::uint64_t kNames = 6;
// Nobody scans for ever: a table that is full of others' keys is left half read.
constexpr int kScanCalls = 60;
constexpr const char* kAWeek = "604800";

// Two that differ.
std::pair<std::string, std::string> draw_names(RandomStream& random, const std::string& prefix) {
  const std::uint64_t first = random.below(kNames);
  const std::uint64_t second = (first + 1 + random.below(kNames - 1)) % kNames;
  return {prefix + static_cast<char>('a' + first), prefix + static_cast<char>('a' + second)};
}

// It was refused before it came to the command.
bool unserved_by(const Reply& reply) {
  return reply.is_error() && !reply.has_error_code("ERR");
}

std::string words_of(const Reply& reply) {
  switch (reply.kind()) {
    case Reply::Kind::kInteger:
      return std::to_string(reply.number());
    case Reply::Kind::kBulk:
      return "\"" + reply.text() + "\"";
    case Reply::Kind::kStatus:
    case Reply::Kind::kError:
      return reply.text();
    case Reply::Kind::kArray: {
      std::string words = "[";
      for (const Reply& each : reply.elements()) {
        words += (words.size() > 1 ? " " : "") + words_of(each);
      }
      return words + "]";
    }
    default:
      return "nil";
  }
}

std::string words_of(const std::vector<std::string>& argv) {
  std::string words;
  for (const std::string& word : argv) words += (words.empty() ? "" : " ") + word;
  return words;
}

}  // namespace

OwnKeys::Owner& OwnKeys::owner_of(std::int32_t process) {
  const std::size_t number = static_cast<std::size_t>(process) % owners_.size();
  Owner& owner = owners_[number];
  if (owner.prefix.empty()) {
    owner.prefix = "own" + std::to_string(number) + "-" + std::to_string(owner.renewed++);
    // As applications do that use several keys in one command: with a hash tag, all are in one
    // slot.
    if (number % 2 == 1) owner.prefix = "{" + owner.prefix + "}";
    owner.prefix += ":";
    owner.keys = Reference();
  }
  return owner;
}

std::string_view OwnKeys::draw_read(RandomStream& random, bool by_lease) const {
  if (random.chance(1, 4)) return "store";  // nobody else writes what the client could read
  return by_lease ? "lease-look" : "look";
}

OwnKeys::End OwnKeys::perform(Call& call) {
  auto& [client, connection, random, process, kind] = call;
  Owner& owner = owner_of(process);
  switch (kind_named<Kind>(kind, {{"store", Kind::kStore},
                                  {"revise", Kind::kRevise},
                                  {"move", Kind::kMove},
                                  {"guard", Kind::kGuard},
                                  {"look", Kind::kLook},
                                  {"lease-look", Kind::kByLease},
                                  {"scan", Kind::kScan},
                                  {"any-write", Kind::kAnyWrite}})) {
    case Kind::kStore:
      return write(client, owner, draw_store(random, owner));
    case Kind::kRevise:
      return write(client, owner, draw_revision(random, owner));
    case Kind::kMove:
      return write(client, owner, draw_move(random, owner));
    case Kind::kGuard:
      if (connection == nullptr) return write(client, owner, draw_store(random, owner));
      if (random.chance(1, 3)) return pipeline(*connection, random, owner);
      if (random.chance(1, 4)) return outlast(client, *connection, random, owner);
      if (random.chance(1, 6)) return spoil(*connection, random, owner);
      return guard(client, *connection, random, owner);
    case Kind::kLook:
      return read(client, owner, draw_look(random, owner), ReadConsistency::kLinearizable);
    case Kind::kByLease:
      return read(client, owner, draw_look(random, owner), ReadConsistency::kLease);
    case Kind::kScan:
      return scan(client, random, owner);
    case Kind::kAnyWrite:
      return write_anything(client, random);
  }
  return End::kFailed;
}

// ---- commands --------------------------------------------------------------------------------

OwnKeys::Argv OwnKeys::draw_store(RandomStream& random, const Owner& owner) {
  const auto [one, other] = draw_names(random, owner.prefix);
  const std::string value = std::to_string(next_value_++);
  switch (random.below(8)) {
    case 0:
      return {"MSET", one, value, other, value};
    case 1:
    case 2:
      return {"MSETNX", one, value, other, value};
    case 3:
      return {"GETSET", one, value};
    default:
      break;
  }
  Argv set{"SET", one, value};
  if (random.chance(1, 4)) set.emplace_back(random.chance(1, 2) ? "NX" : "XX");
  const std::uint64_t lives = random.below(3);
  if (lives == 0) set.emplace_back("KEEPTTL");
  if (lives == 1) set.insert(set.end(), {"EX", kAWeek});
  if (random.chance(1, 4)) set.emplace_back("GET");
  return set;
}

OwnKeys::Argv OwnKeys::draw_revision(RandomStream& random, const Owner& owner) {
  const auto [one, other] = draw_names(random, owner.prefix);
  switch (random.below(8)) {
    case 0:
      return {"APPEND", one, "x"};  // no number any more
    case 1:
      return {"APPEND", one, "0"};
    case 2:
      return {"PERSIST", one};
    case 3:
      return {"EXPIRE", one, kAWeek};
    case 4:
      return {"GETDEL", one};
    case 5:
      return {"DEL", one, other};
    default:
      return {"INCRBY", one, std::to_string(1 + random.below(9))};
  }
}

OwnKeys::Argv OwnKeys::draw_move(RandomStream& random, const Owner& owner) {
  const auto [from, to] = draw_names(random, owner.prefix);
  switch (random.below(4)) {
    case 0:
      return {"RENAMENX", from, to};
    case 1:
      return {"COPY", from, to};
    case 2:
      return {"COPY", from, to, "REPLACE"};
    default:
      return {"RENAME", from, to};
  }
}

OwnKeys::Argv OwnKeys::draw_look(RandomStream& random, const Owner& owner) {
  const auto [one, other] = draw_names(random, owner.prefix);
  switch (random.below(6)) {
    case 0:
      return {"MGET", one, other};
    case 1:
      return {"EXISTS", one, other};
    case 2:
      return {"STRLEN", one};
    case 3:
    case 4:
      return {"TTL", one};
    default:
      return {"GET", one};
  }
}

OwnKeys::End OwnKeys::write(Client& client, Owner& owner, const Argv& argv) {
  const Outcome outcome = client.write(argv);
  if (outcome.kind == Outcome::Kind::kUnknown) {
    forsake(owner);
    return End::kUnknown;
  }
  if (outcome.kind == Outcome::Kind::kFailed || unserved_by(outcome.reply)) return End::kFailed;
  compare(owner, argv, outcome.reply);
  return End::kOk;
}

OwnKeys::End OwnKeys::read(Client& client, Owner& owner, const Argv& argv,
                           ReadConsistency consistency) {
  const Outcome outcome = client.read(argv, consistency);
  if (outcome.kind != Outcome::Kind::kOk || unserved_by(outcome.reply)) return End::kFailed;
  compare(owner, argv, outcome.reply);
  return End::kOk;
}

OwnKeys::End OwnKeys::read_all(Client& client, std::int32_t /*process*/) {
  for (Owner& owner : owners_) {
    const std::vector<std::string> keys = owner.keys.keys();
    if (owner.prefix.empty() || keys.empty()) continue;
    Argv argv{"MGET"};
    argv.insert(argv.end(), keys.begin(), keys.end());
    const End end = read(client, owner, argv, ReadConsistency::kLinearizable);
    if (end != End::kOk) return end;
  }
  return End::kOk;
}

// What is there from the first call to the last is found.
OwnKeys::End OwnKeys::scan(Client& client, RandomStream& random, Owner& owner) {
  const std::string count = std::to_string(1 << random.below(7));
  std::set<std::string> found;
  std::string cursor = "0";
  int calls = 0;
  do {
    const Outcome outcome =
        client.read({"SCAN", cursor, "MATCH", owner.prefix + "*", "COUNT", count},
                    ReadConsistency::kLinearizable);
    if (outcome.kind != Outcome::Kind::kOk || outcome.reply.is_error()) return End::kFailed;
    cursor = outcome.reply.elements()[0].text();
    for (const Reply& key : outcome.reply.elements()[1].elements()) found.insert(key.text());
  } while (cursor != "0" && ++calls < kScanCalls);
  if (cursor != "0") return End::kOk;
  SOMETIMES(calls > 5, "a scan took more than five calls");
  const std::vector<std::string> expected = owner.keys.keys();
  if (!std::equal(found.begin(), found.end(), expected.begin(), expected.end())) {
    contradict("SCAN with COUNT " + count + " found " + words_of(Argv(found.begin(), found.end())) +
               ", but there was " + words_of(expected));
  }
  return End::kOk;
}

// Any answer will do: what nodes hold is for the oracle to judge.
OwnKeys::End OwnKeys::write_anything(Client& client, RandomStream& random) {
  const Outcome outcome = client.write(draw_any_write(random));
  if (outcome.kind == Outcome::Kind::kUnknown) return End::kUnknown;
  if (outcome.error == InternalError::kFeatureGated) return End::kTooEarly;
  const bool answered = outcome.kind == Outcome::Kind::kOk || comes_too_early(outcome.reply);
  SOMETIMES(outcome.reply.has_error_code("WRONGTYPE"), "a write met a value of another type");
  return answered ? End::kOk : End::kFailed;
}

// ---- transactions ----------------------------------------------------------------------------

OwnKeys::End OwnKeys::meddle(Client& client, RandomStream& random, Owner& owner,
                             const std::string& key, bool& touched) {
  const std::uint64_t how = random.below(4);
  if (how == 0) return End::kOk;
  const Reply value = owner.keys.execute({"GET", key});
  touched = !value.is_nil();
  const End end = how == 1 ? End::kOk : write(client, owner, {"DEL", key});
  if (end != End::kOk || how == 2) return end;
  // The value of before: only what counts changes sees a difference.
  touched = true;
  return write(client, owner, {"SET", key, value.is_nil() ? "0" : value.text()});
}

std::optional<Reply> OwnKeys::watch(RedisClient& connection, Owner& owner, const std::string& key) {
  std::vector<Argv> commands{{"WATCH", key}, {"GET", key}};
  if (std::exchange(owner.watching, true)) commands.insert(commands.begin(), {"UNWATCH"});
  const std::vector<Reply> replies = connection.send(commands);
  const bool failed = replies.size() != commands.size() ||
                      std::any_of(replies.begin(), replies.end(),
                                  [](const Reply& reply) { return reply.is_error(); });
  if (failed) return std::nullopt;
  return replies.back();
}

std::optional<Reply> OwnKeys::execute(RedisClient& connection, Owner& owner,
                                      std::vector<Argv> commands) {
  commands.insert(commands.begin(), {"MULTI"});
  commands.push_back({"EXEC"});
  std::vector<Reply> replies = connection.send(commands);
  if (replies.size() != commands.size() || replies.back().is_error()) return std::nullopt;
  owner.watching = false;
  return std::move(replies.back());
}

// A transaction goes through if nobody has touched the watched key since, and only then.
OwnKeys::End OwnKeys::guard(Client& client, RedisClient& connection, RandomStream& random,
                            Owner& owner) {
  const auto [key, other] = draw_names(random, owner.prefix);
  const std::optional<Reply> value = watch(connection, owner, key);
  if (!value) return End::kFailed;
  compare(owner, {"GET", key}, *value);
  bool touched = false;
  if (const End end = meddle(client, random, owner, key, touched); end != End::kOk) return end;
  // To watch a key again forgives nothing.
  if (random.chance(1, 3)) {
    const std::vector<Reply> again = connection.send({{"WATCH", key}});
    if (again.size() != 1 || again.front().is_error()) return End::kFailed;
  }
  const Argv set{"SET", other, std::to_string(next_value_++)};
  const std::optional<Reply> answer = execute(connection, owner, {set});
  if (!answer) {
    forsake(owner);
    return End::kUnknown;
  }
  const bool executed = !answer->is_nil();
  SOMETIMES(executed, "a transaction on a client's own keys went through");
  SOMETIMES(!executed, "a transaction failed because its client had touched what it watched");
  if (executed == touched) {
    contradict("EXEC was " + std::string(executed ? "executed" : "refused") + ", and " + key +
               ", which was watched, was " + (touched ? "" : "not ") + "touched meanwhile");
  }
  if (executed) compare(owner, set, answer->elements().front());
  return End::kOk;
}

OwnKeys::End OwnKeys::spoil(RedisClient& connection, RandomStream& random, Owner& owner) {
  const std::string key = draw_names(random, owner.prefix).first;
  const std::vector<Argv> commands{
      {"MULTI"}, {"SET", key, std::to_string(next_value_++)}, {"SET", key}, {"EXEC"}};
  const std::vector<Reply> replies = connection.send(commands);
  // Should it be executed all the same, the next look at the key tells.
  if (replies.size() != commands.size()) return End::kFailed;
  owner.watching = false;
  if (!replies.back().is_error()) {
    contradict("EXEC answered " + words_of(replies.back()) +
               ", although a command of its transaction had been refused");
  }
  return End::kOk;
}

// A watched key that is there, and gone in the transaction: then there must be none.
OwnKeys::End OwnKeys::outlast(Client& client, RedisClient& connection, RandomStream& random,
                              Owner& owner) {
  const std::string key = "brief-" + owner.prefix;
  const std::int64_t ttl = std::int64_t{5} << random.below(7);
  const Outcome outcome = client.write({"SET", key, "x", "PX", std::to_string(ttl)});
  if (outcome.kind != Outcome::Kind::kOk || outcome.reply.is_error()) return End::kFailed;
  const std::optional<Reply> value = watch(connection, owner, key);
  if (!value) return End::kFailed;
  connection.pause(random.between(Duration{}, milliseconds(2 * ttl)));
  std::vector<Argv> commands{{"EXISTS", key}};
  if (random.chance(1, 2)) commands.push_back({"DEL", key});
  const std::optional<Reply> answer = execute(connection, owner, std::move(commands));
  if (!answer) return End::kFailed;
  const bool executed = !answer->is_nil();
  SOMETIMES(!value->is_nil() && !executed,
            "a transaction failed because a watched key had expired");
  if (!value->is_nil() && executed && answer->elements().front().number() == 0) {
    contradict("EXEC was executed, although " + key + ", which was watched, had expired meanwhile");
  }
  return End::kOk;
}

// ---- pipelines -------------------------------------------------------------------------------

OwnKeys::Argv OwnKeys::draw_any(RandomStream& random, const Owner& owner) {
  if (random.chance(1, 2)) return draw_look(random, owner);
  return random.chance(1, 2) ? draw_store(random, owner) : draw_revision(random, owner);
}

void OwnKeys::add_transaction(RandomStream& random, const Owner& owner, Pipeline& pipeline) {
  std::vector<Argv>& commands = pipeline.commands;
  bool aborts = false;
  if (random.chance(1, 2)) {
    const auto [one, other] = draw_names(random, owner.prefix);
    commands.push_back({"WATCH", one, other});
    aborts = random.chance(1, 2);
    if (aborts)
      pipeline.add({"SET", random.chance(1, 2) ? one : other, std::to_string(next_value_++)});
    if (random.chance(1, 4)) {
      commands.push_back({"UNWATCH"});
      aborts = false;
    }
  }
  const Argv queued = draw_any(random, owner);
  commands.insert(commands.end(), {Argv{"MULTI"}, queued});
  if (random.chance(1, 4)) return commands.push_back({"DISCARD"});
  pipeline.expected.push_back(
      {queued, commands.size(), aborts ? Pipeline::Told::kAborted : Pipeline::Told::kOfExec});
  commands.push_back({"EXEC"});
}

OwnKeys::End OwnKeys::pipeline(RedisClient& connection, RandomStream& random, Owner& owner) {
  Pipeline pipeline;
  if (std::exchange(owner.watching, false)) pipeline.commands.push_back({"UNWATCH"});
  for (std::uint64_t left = 2 + random.below(20); left > 0; --left) {
    random.chance(1, 6) ? add_transaction(random, owner, pipeline)
                        : pipeline.add(draw_any(random, owner));
  }
  const std::vector<Reply> replies = connection.send(pipeline.commands);
  if (replies.size() != pipeline.commands.size() ||
      std::any_of(replies.begin(), replies.end(), unserved_by)) {
    forsake(owner);
    return End::kUnknown;
  }
  for (const auto& [command, place, told] : pipeline.expected) {
    const Reply& reply = replies[place];
    if (told == Pipeline::Told::kOwn) {
      compare(owner, command, reply);
    } else if (told == Pipeline::Told::kOfExec && reply.has_elements() &&
               reply.elements().size() == 1) {
      compare(owner, command, reply.elements().front());
    } else if (told == Pipeline::Told::kOfExec || !reply.is_nil()) {
      contradict("in a pipeline, the EXEC of " + words_of(command) + " answered " +
                 words_of(reply));
    }
  }
  return End::kOk;
}

// ---- the judge -------------------------------------------------------------------------------

void OwnKeys::compare(Owner& owner, const Argv& argv, const Reply& reply) {
  const Reply expected = owner.keys.execute(argv);
  const bool lives = argv.front() == "TTL" && reply.kind() == Reply::Kind::kInteger;
  const Reply told = lives && reply.number() > 0 ? Reply::integer(1) : reply;
  if (expected.is_error() ? told.is_error() : told == expected) return;
  contradict("the answer to " + words_of(argv) + " was " + words_of(reply) + ", not " +
             words_of(expected));
}

std::unique_ptr<Workload> make_own_key_clients(const WorkloadContext& context) {
  if (!context.selects("own-keys")) return nullptr;
  return make_clients(context, std::make_unique<OwnKeys>(context.plan.workload.clients));
}

}  // namespace synchrodb::sim
