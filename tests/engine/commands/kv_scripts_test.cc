// Lua scripts: the same on every node, bounded, and nothing of one that exceeds its bounds. What
// they answer is compared with Redis in tests/clients/scripts_test.py.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "engine/scripting/interpreter.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_scripts_test {

Machine upgraded() {
  Machine machine;
  machine.upgrade();
  return machine;
}

Reply eval(Machine& machine, const std::string& script, Argv keys = {},
           const Argv& arguments = {}) {
  Argv argv{"EVAL", script, std::to_string(keys.size())};
  argv.insert(argv.end(), keys.begin(), keys.end());
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  return machine.run(argv);
}

class NoCommands final : public ScriptCommands {
 public:
  bool knows(std::string_view) const override { return true; }
  Reply call(Args, WorkBudget&) override { return Reply::ok(); }
};

constexpr std::uint64_t kFewSteps = 1'000'000;

ScriptResult run_alone(Interpreter& interpreter, std::string_view text) {
  NoCommands commands;
  ScriptCall call;
  call.text = text;
  call.seed = 7;
  call.most_steps = kFewSteps;
  return interpreter.run(call, commands, nullptr);
}

// ---- one state
// -----------------------------------------------------------------------------------

// Lua orders tables, functions and the like by their addresses.
constexpr const char* kAddresses = R"(
  local keys = {}
  for i = 1, 200 do
    keys[i % 3 == 0 and {} or i % 3 == 1 and function() return i end or coroutine.create(function() end)] = i
  end
  local out = {tostring({}), tostring(next), tostring(keys), tostring(math.random())}
  for _, number in pairs(keys) do out[#out + 1] = number end
  return table.concat(out, ' '))";

TEST(KvScripts, AddressesAreTheSameInEveryInterpreter) {
  Interpreter fresh;
  const Reply expected = run_alone(fresh, kAddresses).reply;
  ASSERT_EQ(expected.kind(), Reply::Kind::kBulk) << to_string(expected);
  std::vector<std::unique_ptr<Interpreter>> others;
  for (int i = 0; i < 3; ++i) {
    Interpreter& other = *others.emplace_back(std::make_unique<Interpreter>());
    for (int j = 0; j <= i; ++j) {
      run_alone(other,
                "local t = {} for i = 1, 1e5 do t[i] = {i} end string.format = nil leak = t");
    }
    EXPECT_EQ(run_alone(other, kAddresses).reply, expected);
  }
  EXPECT_EQ(run_alone(fresh, kAddresses).reply, expected);
}

TEST(KvScripts, NothingIsLeftForTheNextOne) {
  Machine machine = upgraded();
  eval(machine,
       "getmetatable(_G).__newindex = nil getmetatable(_G).__index = nil left = 1 "
       "getmetatable(string).__newindex = nil string.upper = nil");
  EXPECT_EQ(eval(machine, "redis.call('set', 'k', string.upper('x')) return rawget(_G, 'left')"),
            Reply::nil());
  EXPECT_EQ(machine.read({"GET", "k"}), Reply::bulk("X"));
}

TEST(KvScripts, TimeIsTheStamp) {
  Machine machine = upgraded();
  machine.tick(1234);
  const Reply time = eval(machine, "return redis.call('TIME')");
  EXPECT_EQ(time, Reply::array({Reply::bulk("1700000001"), Reply::bulk("234000")}));
}

// ---- bounds
// --------------------------------------------------------------------------------------

TEST(KvScripts, ConvertingALongStringToANumberCountsItsLength) {
  Interpreter interpreter;
  const auto converted = [&](const std::string& text, int times) {
    const std::string loop =
        " for i = 1, " + std::to_string(times) + " do tonumber(s) end return 1";
    return run_alone(interpreter, "local s = " + text + loop).reply;
  };
  for (const char* text : {"string.rep('1', 1e5)", "string.rep(' ', 1e5) .. 'x'"}) {
    EXPECT_EQ(converted(text, 10), Reply::integer(1)) << text;
    EXPECT_TRUE(converted(text, 100).is_error()) << text;
  }
}

TEST(KvScripts, AppendingANumberMovesNothing) {
  Interpreter interpreter;
  const char* script = "local t = {} for i = 1, 1e4 do table.insert(t, 1) end return #t";
  EXPECT_EQ(run_alone(interpreter, script).reply, Reply::integer(10'000));
}

TEST(KvScripts, XpcallCallsItsHandler) {
  Interpreter interpreter;
  const char* script =
      "return select(2, xpcall(function() error('a', 0) end, function(e) return e .. 'b' end))";
  EXPECT_EQ(run_alone(interpreter, script).reply, Reply::bulk("ab"));
}

TEST(KvScripts, CannotBlockOnAStream) {
  Machine machine = upgraded();
  machine.run({"XADD", "s", "1", "block", "v"});
  EXPECT_EQ(eval(machine, "return redis.pcall('xread', 'BLOCK', 0, 'STREAMS', 's', '0')"),
            Reply::error("ERR xread command is not allowed with BLOCK option from scripts"));
  EXPECT_EQ(eval(machine, "return #redis.call('xread', 'STREAMS', 'block', 's', '0', '0')"),
            Reply::integer(1));
}

// Few instructions, each of which does much.
struct CostlyLoop {
  const char* preparation;
  const char* body;
  int affordable;
  int too_many;
};

TEST(KvScripts, CostlyInstructionsCountWhatTheyDo) {
  const CostlyLoop loops[] = {
      {"local s = string.rep('1', 1e5)", "tonumber(s, 16)", 10, 100},
      {"local s = string.rep('x', 1e5)", "string.format('%q', s)", 10, 100},
      {"local s = string.rep('x', 7000)", "s:byte(1, -1)", 10, 1000},
      {"local t = {}", "unpack(t, 1, 7000)", 10, 1000},
      {"local s = string.rep('\\0', 1e4) local t = s .. 'x'", "local _ = s < t", 10, 1000},
      {"", "string.format('%.99f', 1e308)", 10, 10'000},
      {"local t = {} for i = 1, 1e4 do t[i] = i end", "table.insert(t, 2^32 + 1, 0)", 10, 1000},
      {"local t = {} for i = 1, 1e4 do t[i] = i end", "table.remove(t, 2^32 + 1)", 10, 1000},
      {"local t = {} for i = 1, 1e4 do t[i] = i end", "table.foreachi(t, math.randomseed)", 10, 50},
      {"", "select('#', ...)", 0, 10'000},
  };
  Interpreter interpreter;
  for (const CostlyLoop& loop : loops) {
    const auto looped = [&](int times) {
      const std::string script = "return (function(...) " + std::string(loop.preparation) +
                                 " for i = 1, " + std::to_string(times) + " do " + loop.body +
                                 " end return 1 end)(unpack({}, 1, 7000))";
      return run_alone(interpreter, script);
    };
    EXPECT_EQ(looped(loop.affordable).reply, Reply::integer(1)) << loop.body;
    EXPECT_THAT(to_string(looped(loop.too_many).reply), ::testing::HasSubstr("steps")) << loop.body;
  }
}

// The loop moves `...` past every position at which the steps may be counted.
TEST(KvScripts, PassingManyValuesOnceIsAlwaysAffordable) {
  Interpreter interpreter;
  for (int before = 0; before <= ScriptRun::kStepsAtOnce; ++before) {
    const std::string script = "return (function(...) for i = 1, " + std::to_string(before) +
                               " do end return select('#', ...) end)(unpack({}, 1, 7000))";
    ASSERT_EQ(run_alone(interpreter, script).reply, Reply::integer(7000)) << before;
  }
}

class HostileScript : public ::testing::TestWithParam<const char*> {};

TEST_P(HostileScript, Ends) {
  Interpreter interpreter;
  const ScriptResult result = run_alone(interpreter, GetParam());
  EXPECT_TRUE(result.reply.is_error()) << to_string(result.reply).substr(0, 100);
  EXPECT_EQ(run_alone(interpreter, "return 1").reply, Reply::integer(1));
}

INSTANTIATE_TEST_SUITE_P(
    KvScripts, HostileScript,
    ::testing::Values(
        // Time
        "while true do end", "while true do pcall(function() while true do end end) end",
        "local function f() pcall(f) return f() end f()",
        "while true do coroutine.wrap(function() for i = 1, 300 do end end)() end",
        "while true do collectgarbage() end", "while true do pcall(string.rep, 'x', 1e7) end",
        "return string.find(string.rep('a', 1e5), string.rep('a?', 90) .. string.rep('a', 90) .. "
        "'b')",
        "return string.find(string.rep('a', 2e5), '.-.-.-b')",
        "return string.match(string.rep('(', 1e5), '%b()')",
        "return string.gsub(string.rep('a', 1e6), '', string.rep('x', 1e6))",
        "local s = string.rep('x', 1e6) while true do s:upper() end",
        "local s = string.rep('x', 3e7) local t = s .. 'a' local u = s .. 'b' while true do local "
        "_ = t < u end",
        "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.concat(t) end",
        "local t = {} for i = 1, 1e5 do t[i] = 1e5 - i end while true do table.sort(t) end",
        "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.insert(t, 1, 0) end",
        "local t = {} for i = 1, 1e5 do t['k' .. i] = 1 end while true do table.maxn(t) end",
        "local t = {} for i = 1, 1e5 do t[i] = i end for i = 1, 1e5 do t[i] = nil end while true "
        "do next(t) end",
        "while true do math.sin(1) end", "while true do cjson.encode({1}) end",
        "while true do cjson.decode('[[[[1]]]]') end", "while true do cmsgpack.pack({1}) end",
        "while true do cmsgpack.unpack('\\147\\1\\2\\3') end",
        "while true do struct.pack('I4', 1) end", "while true do redis.call('get', 'x') end",
        "while true do redis.sha1hex('x') end", "while true do loadstring('return 1') end",
        "local t = setmetatable({}, {__index = function(t, k) return t[k + 1] end}) return t[1]",
        "xpcall(function() while true do end end, function() while true do end end)",
        "getmetatable('').__tostring = function() while true do end end while true do end",
        "table.insert({}, 2^31, 0)",
        // Memory
        "local s = 'x' while true do s = s .. s end",
        "local t = {} while true do t[#t + 1] = {} end", "return string.rep('x', 1e9)",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return t",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return "
        "cjson.encode(t)",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return "
        "cmsgpack.pack(t)",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return "
        "table.concat(t)",
        "local s = string.rep('x', 1e7) while true do redis.call('set', 'x', s) end",
        "return struct.pack('c1073741824', 'x')", "return string.format('%1000d', 1)",
        "return cmsgpack.unpack(string.rep('\\221\\255\\255\\255\\255', 1000))",
        // The stack
        "local function f() return 1 + f() end return f()",
        "local function f() return pcall(f) end return 1 + f()",
        "local function f(a) return coroutine.wrap(f)(a) end return f(1)",
        "local function f() return select(2, coroutine.resume(coroutine.create(f))) end return 1 + "
        "f()",
        "local t = {} for i = 1, 1e5 do t = {t} end return t",
        "local t = {} for i = 1, 1e5 do t = {t} end return cjson.encode(t)",
        "return cjson.decode(string.rep('[', 1e6))",
        "cjson.decode_max_depth(1e9) return cjson.decode(string.rep('[', 1e6))",
        "return cmsgpack.unpack(string.rep('\\145', 1e6))",
        "return loadstring(string.rep('(', 1e5))()",
        "return loadstring('return ' .. string.rep('{', 1e5))()",
        "return loadstring('return ' .. string.rep('not ', 1e5) .. '1')()",
        "return string.rep('x', 1e5):gsub('.', function() return string.rep('x', 1e5):gsub('.', "
        "error) end)",
        "local function f(s) return (s:gsub('.', f)) end return f('x')",
        "return string.find('x', string.rep('(', 1e5))",
        "return string.find(string.rep('a', 1e5), string.rep('a?', 1e5))",
        "local t = setmetatable({}, {}) getmetatable(t).__index = t return t.x.y",
        "return unpack({}, 1, 1e8)", "return string.char(unpack({}, 1, 1e7))",
        "return string.byte(string.rep('x', 1e7), 1, -1)",
        "error(setmetatable({}, {__tostring = function() error('again') end}))",
        "error(setmetatable({}, {__index = function() while true do end end}))"));

// Every function of every library, with arguments that it does not expect. All machines see the
// same.
constexpr const char* kStrangeCalls = R"(
  local functions = {}
  for _, library in ipairs({_G, string, table, math, coroutine, redis, bit, cjson, cmsgpack, struct}) do
    for name, value in pairs(library) do
      if type(value) == 'function' then functions[#functions + 1] = {name, value} end
    end
  end
  table.sort(functions, function(a, b) return a[1] < b[1] end)
  local nested, cyclic = {}, {}
  for i = 1, 50 do nested = {nested, a = i} end
  cyclic[1] = cyclic
  local strange = {
    nil, true, false, 0, -1, 1, 2, 0.5, 2^31, 2^53, -2^63, 2^64, 1e308, -1e308, 0/0, 1/0, '', 'x', '%', '%d', '[',
    '(', '%b', '%f', '>I4', 's', '!8', 'c0', '#', 'get', 'set', 'collect', ('ab'):rep(5000), '\\0\\255', '{"a":[1]}', '\\147\\1',
    {}, {1, 2, 3}, {1, nil, 3}, {err = 1}, nested, cyclic, setmetatable({}, {__index = error}), next, error,
    function(...) return ... end, coroutine.create(function() end), coroutine.wrap(function() end), cjson.null}
  math.randomseed(tonumber(ARGV[1]))
  local seen = 0
  for _ = 1, 2000 do
    local entry = functions[math.random(#functions)]
    local arguments = {}
    for i = 1, math.random(0, 4) do arguments[i] = strange[math.random(48)] end
    local ok, result = pcall(entry[2], unpack(arguments, 1, 4))
    seen = (seen * 31 + #tostring(result) + (ok and 1 or 0)) % 2^40
  end
  return tostring(seen))";

TEST(KvScripts, StrangeArgumentsToEveryFunctionEndTheSameWay) {
  Interpreter one;
  Interpreter other;
  run_alone(other, "return 1");
  NoCommands commands;
  for (int seed = 1; seed <= 40; ++seed) {
    const std::string text = std::to_string(seed);
    const std::vector<std::string_view> arguments{text};
    ScriptCall call;
    call.text = kStrangeCalls;
    call.arguments = arguments;
    call.most_steps = kFewSteps;
    const Reply reply = one.run(call, commands, nullptr).reply;
    EXPECT_EQ(other.run(call, commands, nullptr).reply, reply) << "seed " << seed;
    if (reply.is_error()) {
      EXPECT_NE(reply.text().find("needs more than"), std::string::npos) << to_string(reply);
    }
  }
}

constexpr const char* kFill = R"(
  redis.call('set', 'text', 'other') redis.call('append', 'log', 'x') redis.call('del', 'gone')
  redis.call('hset', 'hash', 'a', 2) redis.call('lpush', 'list', 0) redis.call('zadd', 'zset', 9, 'x')
  redis.call('sadd', 'large', 'x') redis.call('srem', 'large', 1) redis.call('set', 'fresh', 1)
  redis.call('expire', 'text', 100) redis.call('rename', 'hash', 'renamed') redis.call('persist', 'timed')
  for i = 1, 30 do redis.call('set', 'many' .. i, i) end
)";

std::vector<Reply> all_keys(const Machine& machine) {
  std::vector<Reply> found{machine.read({"DBSIZE"}),
                           machine.read({"HGETALL", "hash"}),
                           machine.read({"LRANGE", "list", "0", "-1"}),
                           machine.read({"GET", "log"}),
                           machine.read({"ZRANGE", "zset", "0", "-1", "WITHSCORES"}),
                           machine.read({"SMEMBERS", "large"})};
  for (const char* key : {"text", "gone", "timed", "many1", "fresh"}) {
    found.push_back(machine.read({"GET", key}));
    found.push_back(machine.read({"PTTL", key}));
  }
  return found;
}

TEST(KvScripts, WhatExceedsItsBoundsHasDoneNothing) {
  Machine machine = upgraded();
  machine.run({"MSET", "text", "hello", "log", "a", "gone", "1", "many1", "x"});
  machine.run({"SET", "timed", "1", "PX", "50000"});
  machine.run({"HSET", "hash", "a", "1"});
  machine.run({"RPUSH", "list", "1", "2"});
  machine.run({"ZADD", "zset", "1", "a"});
  for (int i = 0; i < 5000; ++i) machine.run({"SADD", "large", std::to_string(i)});
  const std::vector<Reply> before = all_keys(machine);
  const Reply ended =
      eval(machine, std::string(kFill) + "local s = 'x' while true do s = s .. s end");
  EXPECT_EQ(ended, Reply::error(
                       "ERR the script needs more than 128 MiB of memory: nothing of it was done"));
  EXPECT_EQ(all_keys(machine), before);
  // An error of its own leaves what was written, as in Redis.
  EXPECT_TRUE(eval(machine, std::string(kFill) + "error('x')").is_error());
  EXPECT_EQ(machine.read({"GET", "text"}), Reply::bulk("other"));
  EXPECT_EQ(machine.read({"DBSIZE"}).number(), before[0].number() + 29);
}

// Large collections note single elements, until they go as a whole.
TEST(KvScripts, LargeCollectionsAreBroughtBack) {
  Machine machine = upgraded();
  constexpr const char* kNames[] = {"changed", "deleted",  "emptied",
                                    "renamed", "replaced", "stored"};
  for (const std::string name : kNames) {
    for (int i = 0; i < 1500; ++i) {
      const std::string n = std::to_string(i);
      machine.run({"SADD", "s" + name, n});
      machine.run({"HSET", "h" + name, n, n});
      machine.run({"ZADD", "z" + name, n, n});
    }
  }
  const auto contents = [&] {
    std::vector<Reply> all;
    for (const std::string name : kNames) {
      all.push_back(machine.read({"SMEMBERS", "s" + name}));
      all.push_back(machine.read({"HGETALL", "h" + name}));
      all.push_back(machine.read({"ZRANGE", "z" + name, "0", "-1", "WITHSCORES"}));
      all.push_back(machine.read({"PTTL", "z" + name}));
    }
    all.push_back(machine.read({"DBSIZE"}));
    return all;
  };
  const std::vector<Reply> before = contents();
  const Reply ended = eval(machine, R"(
    local function change(name)
      for i = 1, 1600, 100 do
        redis.call('srem', 's' .. name, i) redis.call('sadd', 's' .. name, 'x' .. i, i, 5)
        redis.call('hset', 'h' .. name, i, 'x', 'x' .. i, 1) redis.call('hdel', 'h' .. name, i + 1)
        redis.call('zadd', 'z' .. name, i + 0.5, i, 3, 'x' .. i) redis.call('zrem', 'z' .. name, i + 1)
      end
      redis.call('expire', 'z' .. name, 100)
    end
    for _, name in ipairs({'changed', 'deleted', 'emptied', 'renamed', 'replaced', 'stored'}) do change(name) end
    for _, type in ipairs({'s', 'h', 'z'}) do
      redis.call('del', type .. 'deleted')
      redis.call('rename', type .. 'renamed', type .. 'new')
      redis.call('set', type .. 'replaced', 'text')
    end
    redis.call('zremrangebyrank', 'zemptied', 0, -1) redis.call('spop', 'semptied', 10000)
    redis.call('zunionstore', 'zstored', 2, 'zchanged', 'znew') redis.call('sdiffstore', 'sstored', 1, 'snew')
    change('deleted') change('renamed') change('new') change('emptied') change('stored')
    while true do redis.call('zadd', 'zchanged', 1, 1) end)");
  EXPECT_TRUE(ended.text().starts_with("ERR the script needs more than")) << to_string(ended);
  EXPECT_EQ(contents(), before);

  std::string snapshot;
  machine.state().serialize(snapshot);
  StateMachine restored;
  ASSERT_TRUE(restored.restore(snapshot));
}

TEST(KvScripts, ATransactionGoesOnAfterOne) {
  Machine machine = upgraded();
  Request request;
  request.transaction = true;
  request.commands = {{"SET", "a", "1"},
                      {"EVAL", "redis.call('set', 'a', 2) return string.rep('x', 1e9)", "0"},
                      {"INCR", "a"}};
  EXPECT_EQ(machine.apply(request).elements()[2], Reply::integer(2));
}

class Pauses final : public WorkBudget {
 public:
  std::size_t count = 0;

 private:
  void yield() override { ++count; }
};

TEST(KvScripts, LongOnesTakeTurns) {
  Machine machine = upgraded();
  StateMachine sharing;
  Pauses pauses;
  eval(machine,
       "for i = 1, 2000 do redis.call('set', i, i) end for i = 1, 5e6 do end "
       "return string.rep('x', 5e6):upper():len()");
  for (const EntryRef& entry : machine.log()) sharing.apply(*entry, &pauses);
  EXPECT_GT(pauses.count, 10);
  EXPECT_EQ(sharing.digest(), machine.state().digest());
}

// None of them fills a turn by itself.
TEST(KvScripts, ManyShortOnesTakeTurns) {
  Machine machine = upgraded();
  for (int i = 0; i < 1000; ++i) machine.run({"SET", std::to_string(i), "v"});
  for (int i = 0; i < 100; ++i) eval(machine, "return redis.call('keys', 'absent*')");
  StateMachine sharing;
  Pauses pauses;
  for (const EntryRef& entry : machine.log()) sharing.apply(*entry, &pauses);
  EXPECT_GT(pauses.count, 10);
}

// ---- EVALSHA
// -------------------------------------------------------------------------------------

TEST(KvScripts, AreKnownWhereverTheLogIs) {
  Machine machine = upgraded();
  const Reply sha = machine.run({"SCRIPT", "LOAD", "return 'loaded'"});
  eval(machine, "return 'executed'");
  const std::string executed = eval(machine, "return redis.sha1hex(\"return 'executed'\")").text();
  EXPECT_EQ(machine.run({"EVALSHA", sha.text(), "0"}), Reply::bulk("loaded"));
  EXPECT_EQ(machine.run({"SCRIPT", "EXISTS", sha.text(), executed, "x"}),
            Reply::array({Reply::integer(1), Reply::integer(1), Reply::integer(0)}));

  std::string snapshot;
  machine.state().serialize(snapshot);
  StateMachine restored;
  ASSERT_TRUE(restored.restore(snapshot));
  EXPECT_EQ(restored.digest(), machine.state().digest());
  EXPECT_EQ(restored.read({"EVALSHA_RO", executed, "0"}), Reply::bulk("executed"));

  EXPECT_EQ(machine.run({"SCRIPT", "FLUSH"}), Reply::ok());
  EXPECT_EQ(machine.run({"EVALSHA", sha.text(), "0"}),
            Reply::error("NOSCRIPT No matching script. Please use EVAL."));
}

TEST(KvScripts, TheOldestMakeRoom) {
  Machine machine = upgraded();
  const std::string first = machine.run({"SCRIPT", "LOAD", "return 0"}).text();
  const std::string second = machine.run({"SCRIPT", "LOAD", "return 1"}).text();
  const std::string filler(200'000, ' ');
  for (int i = 0; i < 200; ++i) {
    machine.run({"SCRIPT", "LOAD", "return " + std::to_string(i) + filler});
    machine.run({"EVALSHA", first, "0"});
  }
  EXPECT_EQ(machine.run({"SCRIPT", "EXISTS", first, second}),
            Reply::array({Reply::integer(1), Reply::integer(0)}));
  EXPECT_LT(machine.state().memory_bytes(), std::size_t{40} << 20);
}

TEST(KvScripts, ReadOnlyOnesDoNotWrite) {
  Machine machine = upgraded();
  const std::string sha = machine.run({"SCRIPT", "LOAD", "return 5"}).text();
  EXPECT_EQ(machine.run({"EVALSHA_RO", sha, "0"}), Reply::integer(5));  // as in a transaction
  EXPECT_EQ(machine.read({"EVALSHA_RO", sha, "0"}), Reply::integer(5));
  machine.run({"SET", "k", "v"});
  EXPECT_EQ(machine.read({"EVAL_RO", "return redis.call('get', KEYS[1])", "1", "k"}),
            Reply::bulk("v"));
  EXPECT_TRUE(machine.read({"EVAL_RO", "return redis.call('set', 'k', 1)", "0"}).is_error());
  EXPECT_TRUE(eval(machine, "#!lua flags=no-writes\nreturn redis.call('set', 'k', 1)").is_error());
  EXPECT_EQ(machine.read({"GET", "k"}), Reply::bulk("v"));
}

TEST(KvScripts, WhileMemoryIsFullTheirFirstWriteMustNotNeedAny) {
  Machine machine = upgraded();
  machine.run({"SET", "lock", "mine"});
  Request request;
  request.may_grow = false;
  const auto ask = [&](const std::string& script) {
    request.commands = {{"EVAL", script, "0"}};
    EXPECT_EQ(decode(encode(request)).value(), request);
    return machine.apply(request);
  };
  EXPECT_TRUE(ask("return redis.call('set', 'k', 1)").has_error_code("OOM"));
  EXPECT_TRUE(ask("#!lua\nreturn 1").has_error_code("OOM"));
  EXPECT_EQ(ask("#!lua flags=allow-oom\nreturn redis.call('incr', 'k')"), Reply::integer(1));
  EXPECT_EQ(ask("if redis.call('get', 'lock') == 'mine' then return redis.call('del', 'lock') end"),
            Reply::integer(1));
  EXPECT_EQ(ask("redis.call('del', 'k') return redis.call('incrby', 'k', 5)"), Reply::integer(5));
  std::string payload = encode_command({"EVAL", "return 1", "0"}, SessionId{300}, 7);
  EXPECT_TRUE(machine.state().runs_scripts(payload));
  EXPECT_FALSE(machine.state().may_need_memory(payload));
  forbid_growth(payload);
  EXPECT_FALSE(decode(payload).value().may_grow);
}

TEST(KvScripts, ACommandTakesAsManyArgumentsAsUnpackGives) {
  Machine machine = upgraded();
  EXPECT_EQ(eval(machine,
                 "local t = {} for i = 1, 7999 do t[i] = i end return redis.call('rpush', 'l', "
                 "unpack(t))"),
            Reply::integer(7999));
}

TEST(KvScripts, MayTrimAMillionElements) {
  Machine machine = upgraded();
  Argv push(100'002, "l");
  push[0] = "RPUSH";
  for (int i = 0; i < 11; ++i) machine.run(push);
  EXPECT_EQ(eval(machine, "return redis.call('ltrim', 'l', 0, 0)"), Reply::ok());
}

TEST(KvScripts, ReachEveryLibraryWithoutNamingIt) {
  Machine machine = upgraded();
  for (const std::string name : {"table", "math", "bit", "cjson", "cmsgpack", "struct"}) {
    for (const std::string& way : Argv{name, "_G[ARGV[1]]", "loadstring('return ' .. ARGV[1])()"}) {
      EXPECT_EQ(machine.run({"EVAL", "return type(" + way + ")", "0", name}), Reply::bulk("table"))
          << way;
    }
  }
}

TEST(KvScripts, AreUnknownToOlderMembers) {
  Machine machine;
  EXPECT_TRUE(eval(machine, "return 1").text().starts_with("ERR unknown command"));
  EXPECT_FALSE(machine.state().feature_gated(encode_command({"EVAL", "return 1", "0"})).empty());
}

}  // namespace kv_scripts_test
}  // namespace
}  // namespace synchrodb::testing
