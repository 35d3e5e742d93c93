// Libraries of functions: the same on every node, kept like keys but not with them, and bounded.
// What they answer is compared with Redis in tests/clients/functions_test.py.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <variant>

#include "engine/connection/session.h"
#include "engine/scripting/catalog/function_libraries.h"
#include "engine/scripting/catalog/script_flags.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_functions_test {

class KvFunctions : public ::testing::Test {
 protected:
  KvFunctions() { machine.upgrade(); }

  Reply load(const std::string& name, const std::string& body) {
    return machine.run({"FUNCTION", "LOAD", "REPLACE", "#!lua name=" + name + "\n" + body});
  }
  // A library with one function of the same name.
  void define(const std::string& name, const std::string& body, const std::string& flags = "") {
    const Reply loaded = load(name, "redis.register_function{function_name = '" + name +
                                        "', callback = function(keys, args) " + body +
                                        " end, flags = {" + flags + "}}");
    ASSERT_EQ(loaded, Reply::bulk(name)) << to_string(loaded);
  }
  Reply stats() const { return machine.read({"FUNCTION", "STATS"}); }
  static Reply stats_of(std::int64_t libraries, std::int64_t functions) {
    return Reply::map(
        {Reply::bulk("running_script"), Reply::nil(), Reply::bulk("engines"),
         Reply::map({Reply::bulk("LUA"),
                     Reply::map({Reply::bulk("libraries_count"), Reply::integer(libraries),
                                 Reply::bulk("functions_count"), Reply::integer(functions)})})});
  }

  Machine machine;
};

// ---- one state ---------------------------------------------------------------------------------

TEST_F(KvFunctions, AreKnownWhereverTheLogIs) {
  define("add", "return redis.call('incrby', keys[1], args[1])");
  define("look", "return redis.call('get', keys[1])", "'no-writes'");
  EXPECT_EQ(machine.run({"FCALL", "ADD", "1", "n", "5"}), Reply::integer(5));

  std::string snapshot;
  machine.state().serialize(snapshot);
  StateMachine restored;
  ASSERT_TRUE(restored.restore(snapshot));
  EXPECT_EQ(restored.digest(), machine.state().digest());
  EXPECT_EQ(restored.read({"FCALL_RO", "look", "1", "n"}), Reply::bulk("5"));
  for (std::size_t size = 0; size < snapshot.size(); ++size) {
    EXPECT_FALSE(StateMachine().restore(std::string_view(snapshot).substr(0, size)));
  }

  StateMachine replayed;
  for (const EntryRef& entry : machine.log()) replayed.apply(*entry);
  EXPECT_EQ(replayed.digest(), machine.state().digest());
}

TEST_F(KvFunctions, OutliveTheKeys) {
  define("f", "return 1");
  machine.run({"FLUSHALL"});
  machine.run({"FLUSHDB"});
  machine.run({"SCRIPT", "FLUSH"});
  EXPECT_EQ(machine.run({"FCALL", "f", "0"}), Reply::integer(1));
  const std::uint64_t before = machine.state().digest();
  EXPECT_EQ(machine.run({"FUNCTION", "FLUSH"}), Reply::ok());
  EXPECT_NE(machine.state().digest(), before);
  EXPECT_EQ(machine.run({"FCALL", "f", "0"}), Reply::error("ERR Function not found"));
}

// Else a node that had called it more often would answer otherwise.
TEST_F(KvFunctions, FindTheirLibraryAsItWasLoaded) {
  load("counter", R"(
    local count = 0
    local seen = {}
    redis.register_function('count', function(keys, args)
      count = count + 1
      seen[#seen + 1] = args[1]
      string.upper = nil
      return count + #seen
    end))");
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(machine.run({"FCALL", "count", "0", "x"}), Reply::integer(2));
  }
  EXPECT_EQ(machine.run({"EVAL", "return string.upper('x')", "0"}), Reply::bulk("X"));
}

TEST_F(KvFunctions, AndScriptsOfTheSameTextAreTwoThings) {
  const std::string body = "\nredis.register_function('f', function() return 'function' end)";
  EXPECT_EQ(machine.run({"FUNCTION", "LOAD", "#!lua name=l" + body}), Reply::bulk("l"));
  EXPECT_TRUE(machine.run({"EVAL", "#!lua" + body, "0"}).is_error());
  EXPECT_TRUE(machine.run({"EVAL", body, "0"}).is_error());
  EXPECT_EQ(machine.run({"FCALL", "f", "0"}), Reply::bulk("function"));
}

// ---- what they may do --------------------------------------------------------------------------

TEST_F(KvFunctions, ThatOnlyReadDoNotWrite) {
  machine.run({"SET", "k", "v"});
  define("reads", "return redis.call('get', 'k')", "'no-writes'");
  define("lies", "return redis.call('set', 'k', 'x')", "'no-writes'");
  define("writes", "return redis.call('set', 'k', 'x')");
  EXPECT_EQ(machine.read({"FCALL_RO", "reads", "0"}), Reply::bulk("v"));
  EXPECT_TRUE(machine.read({"FCALL_RO", "lies", "0"}).is_error());
  EXPECT_TRUE(machine.run({"FCALL", "lies", "0"}).is_error());
  EXPECT_EQ(machine.read({"FCALL_RO", "writes", "0"}),
            Reply::error("ERR Can not execute a script with write flag using *_ro command."));
  EXPECT_EQ(machine.read({"GET", "k"}), Reply::bulk("v"));
  EXPECT_EQ(machine.run({"FCALL", "writes", "0"}), Reply::ok());
}

TEST_F(KvFunctions, WhileMemoryIsFull) {
  define("writes", "return redis.call('incr', 'k')");
  define("allowed", "return redis.call('incr', 'k')", "'allow-oom'");
  define("reads", "return redis.call('get', 'k')", "'no-writes'");
  Request request;
  request.may_grow = false;
  const auto ask = [&](const Argv& argv) {
    request.commands = {argv};
    return machine.apply(request);
  };
  EXPECT_TRUE(ask({"FCALL", "writes", "0"}).has_error_code("OOM"));
  EXPECT_EQ(ask({"FCALL", "allowed", "0"}), Reply::integer(1));
  EXPECT_EQ(ask({"FCALL", "reads", "0"}), Reply::bulk("1"));
  const std::string code = "#!lua name=l\nredis.register_function('f', function() end)";
  EXPECT_TRUE(ask({"FUNCTION", "LOAD", code}).has_error_code("OOM"));
  const Reply dump = ask({"FUNCTION", "DUMP"});
  EXPECT_TRUE(ask({"FUNCTION", "RESTORE", dump.text(), "REPLACE"}).has_error_code("OOM"));
  EXPECT_EQ(ask({"FUNCTION", "DELETE", "reads"}), Reply::ok());
}

TEST_F(KvFunctions, ThatExceedTheirBoundsHaveDoneNothing) {
  define("endless", "redis.call('set', 'k', 1) while true do redis.call('append', 'k', 1) end");
  const Reply ended = machine.run({"FCALL", "endless", "0"});
  EXPECT_TRUE(ended.text().starts_with("ERR the script needs more than")) << to_string(ended);
  EXPECT_EQ(machine.read({"EXISTS", "k"}), Reply::integer(0));
}

TEST_F(KvFunctions, AreCommandsOfTransactions) {
  define("add", "return redis.call('incr', 'n')");
  Session session;
  serve(session, machine, {"MULTI"});
  serve(session, machine, {"FCALL", "add", "0"});
  serve(session, machine, {"FUNCTION", "STATS"});
  serve(session, machine, {"FUNCTION", "FLUSH"});
  serve(session, machine, {"FCALL", "add", "0"});
  EXPECT_EQ(serve(session, machine, {"EXEC"}),
            Reply::array({Reply::integer(1), stats_of(1, 1), Reply::ok(),
                          Reply::error("ERR Function not found")}));
}

// ---- loading -----------------------------------------------------------------------------------

TEST_F(KvFunctions, LibrariesThatAreRefusedChangeNothing) {
  define("f", "return 'first'");
  define("g", "return 1");
  const Reply before = machine.run({"FUNCTION", "DUMP"});
  const std::string again = "redis.register_function('x', function() end) ";
  for (const std::string& body :
       {again + "redis.register_function('F', function() end)",  // `f` is of another library
        again + "redis.register_function('X', function() end)", again + "error('x')",
        again + "local t = {} while true do t = {t} end", again + "while true do end",
        again + "local s = 'x' while true do s = s .. s end",
        again + "local s = ('x'):rep(3e6) for i = 1, 1e3 do redis.register_function{"
                "function_name = 'f' .. i, callback = function() end, description = s} end",
        again + "local s = ('x'):rep(2e6) redis.register_function{function_name = 'long', "
                "callback = function() end, description = s}",
        again + std::string(300'000, ' '), std::string("return 1"), std::string("x =")}) {
    const Reply refused = load("g", body);
    EXPECT_TRUE(refused.is_error()) << body.substr(0, 100) << ": " << to_string(refused);
  }
  EXPECT_EQ(stats(), stats_of(2, 2));
  EXPECT_EQ(machine.run({"FCALL", "g", "0"}), Reply::integer(1));
  EXPECT_EQ(machine.run({"FUNCTION", "DUMP"}), before);
  std::string snapshot;
  machine.state().serialize(snapshot);
  EXPECT_TRUE(StateMachine().restore(snapshot)) << "the digest is that of the two";
}

// Whatever is accepted, a snapshot brings back: a node would not start again otherwise.
TEST_F(KvFunctions, TheLongestAreRestored) {
  const std::string mark = "#!lua name=l";
  const std::string body = "\nredis.register_function('f', function() end)";
  const auto library = [&](std::size_t spaces, std::size_t comment) {
    return mark + std::string(spaces, ' ') + body + " --" + std::string(comment, 'x');
  };
  const std::size_t room = kMaxScriptBytes - library(0, 0).size();
  for (const auto& [spaces, comment] : {std::pair(room, std::size_t{0}), {std::size_t{0}, room}}) {
    EXPECT_EQ(machine.run({"FUNCTION", "LOAD", "REPLACE", library(spaces, comment)}),
              Reply::bulk("l"));
    EXPECT_TRUE(
        machine.run({"FUNCTION", "LOAD", "REPLACE", library(spaces + 1, comment)}).is_error());
    const std::string script =
        "#!lua" + std::string(spaces + 1, ' ') + "\nreturn 1 --" + std::string(comment, 'x');
    EXPECT_EQ(machine.run({"EVAL", script, "0"}), Reply::integer(1));
    std::string snapshot;
    machine.state().serialize(snapshot);
    EXPECT_TRUE(StateMachine().restore(snapshot));
  }
  const std::string longer = "#!lua" + std::string(kMaxScriptBytes, ' ') + "\nreturn 1";
  EXPECT_TRUE(machine.run({"EVAL", longer, "0"}).is_error());
}

TEST_F(KvFunctions, HaveRoomForSoManyLibraries) {
  std::size_t loaded = 0;
  const std::string body = "\nredis.register_function('f";
  while (loaded <= FunctionLibraries::kMaxLibraries) {
    const std::string name = std::to_string(loaded);
    const Reply reply = machine.run(
        {"FUNCTION", "LOAD", "#!lua name=l" + name + body + name + "', function() end)"});
    if (reply.is_error()) break;
    ++loaded;
  }
  EXPECT_EQ(loaded, FunctionLibraries::kMaxLibraries);
  EXPECT_EQ(load("l0", "redis.register_function('f0', function() end)"), Reply::bulk("l0"));
}

// ---- FUNCTION DUMP -----------------------------------------------------------------------------

TEST_F(KvFunctions, MoveAsOneString) {
  define("f", "return 'dumped'");
  define("g", "return 1");
  const Reply dump = machine.read({"FUNCTION", "DUMP"});
  define("f", "return 'newer'");
  define("h", "return 1");
  const auto restore = [&](const std::string& policy) {
    return machine.run({"FUNCTION", "RESTORE", dump.text(), policy});
  };
  EXPECT_EQ(restore("append"), Reply::error("ERR Library f already exists"));
  EXPECT_EQ(machine.run({"FCALL", "f", "0"}), Reply::bulk("newer"));
  EXPECT_EQ(restore("replace"), Reply::ok());
  EXPECT_EQ(machine.run({"FCALL", "f", "0"}), Reply::bulk("dumped"));
  EXPECT_EQ(stats(), stats_of(3, 3));
  EXPECT_EQ(restore("flush"), Reply::ok());
  EXPECT_EQ(stats(), stats_of(2, 2));
  load("other", "redis.register_function('x', function() end)");
  machine.run({"FUNCTION", "DELETE", "f"});
  load("other", "redis.register_function('F', function() end)");
  EXPECT_EQ(restore("replace"), Reply::error("ERR Function f already exists"));
  EXPECT_EQ(stats(), stats_of(2, 2));
}

// What Redis 7.0.15 dumped, compressed.
TEST_F(KvFunctions, OfRedisAreRead) {
  constexpr char kDump[] =
      "\365\303@p@\274\037#!lua name=lib\012-- It repeats its\005elf: a\340\016\000\035\012"
      "redis.register_function('f', \340\000\015\000) P\007turn 'of \012 2\005' end)\340\021>\000g"
      "\340\032>\001)\012\012\000\214\026\255 \324\376\352\351";
  const std::string dump(kDump, sizeof kDump - 1);
  EXPECT_EQ(machine.run({"FUNCTION", "RESTORE", dump}), Reply::ok());
  EXPECT_EQ(machine.run({"FCALL", "g", "0"}), Reply::bulk("of redis"));
  for (std::size_t at = 0; at < dump.size(); ++at) {
    std::string damaged = dump;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_EQ(machine.run({"FUNCTION", "RESTORE", damaged, "REPLACE"}),
              Reply::error("ERR DUMP payload version or checksum are wrong"));
  }
}

// ---- the way there -----------------------------------------------------------------------------

TEST_F(KvFunctions, AreToldOfWithoutTheLog) {
  Session session;
  for (const char* name : {"LIST", "dump", "STATS", "HELP", "KILL"}) {
    EXPECT_TRUE(std::holds_alternative<ReadStep>(session.handle({"FUNCTION", name}))) << name;
  }
  for (const char* name : {"LOAD", "delete", "RESTORE"}) {
    EXPECT_TRUE(std::holds_alternative<WriteStep>(session.handle({"FUNCTION", name, "x"}))) << name;
    EXPECT_TRUE(std::holds_alternative<Reply>(session.handle({"FUNCTION", name}))) << name;
  }
}

TEST_F(KvFunctions, AreUnknownToOlderMembers) {
  Machine older;
  EXPECT_TRUE(older.run({"FCALL", "f", "0"}).text().starts_with("ERR unknown command"));
  EXPECT_FALSE(older.state().feature_gated(encode_command({"FUNCTION", "FLUSH"})).empty());
}

}  // namespace kv_functions_test
}  // namespace
}  // namespace synchrodb::testing
