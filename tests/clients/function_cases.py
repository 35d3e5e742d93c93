"""Libraries of functions, and what is asked of them; the replies do not depend on the server."""

# What a library that is refused may say, one way or another, or one that is not.
BODIES = [
    "bad script", "return 1", "redis.register_function()", "redis.register_function('f')",
    "redis.register_function('f', 'x')", "redis.register_function(nil, function() end)",
    "redis.register_function('f', function() end, {})", "redis.register_function{}",
    "redis.register_function('f', function() end) redis.register_function('f', function() end)",
    "redis.register_function('a b', function() end)", "redis.register_function('', function() end)",
    "redis.register_function(12, function() end)", "redis.register_function{function_name = 'f'}",
    "redis.register_function{callback = function() end}", "redis.register_function{[1] = 'f'}",
    "redis.register_function{[true] = 'f'}", "redis.register_function{nosuch = 'f'}",
    "redis.register_function{function_name = {}, callback = function() end}",
    "redis.register_function{function_name = 'f', callback = 1}",
    "redis.register_function{function_name = 'f', callback = function() end, description = {}}",
    "redis.register_function{function_name = 'f', callback = function() end, flags = 1}",
    "redis.register_function{function_name = 'f', callback = function() end, flags = {'x'}}",
    "redis.register_function{function_name = 'f', callback = function() end, flags = {{}}}",
    "redis.register_function{function_name = 'f', callback = function() end, flags = {a = 1}}",
    "redis.register_function{FUNCTION_name = 5, callback = function() end, description = 5, "
    "flags = {'NO-writes'}}",
    "redis.register_function{function_name = 'f', callback = function() end, description = '', "
    "flags = {'no-cluster', 'allow-oom', 'no-writes', 'allow-stale', 'allow-cross-slot-keys', "
    "'no-writes'}}",
    "\n\nerror('x')", "math.random()", "redis.call('ping')", "redis.setresp(3)", "return _G.x",
    "return getmetatable(_G)", "x = 1", "redis.x = 1", "redis.log(1)", "redis.log(9, 'x')",
    "redis.log('x', 'y')", "redis.log(3, 'x')",
    "return redis.LOG_DEBUG .. redis.REDIS_VERSION .. redis.sha1hex", "local t = nil; t.x = 1",
    "while true do end",
    "local name = ('x'):rep(3) redis.register_function(name, function() return name end)",
]

# Whatever the first line says, `f` is a function of the library.
HEADERS = [
    "#!lua name=lib", "#!LUA   Name=lib  ", "#!lua\tname=lib", "#!lua name=\"lib\"",
    "#!lua \"name=l\\x69b\"", "#!'lua' name=lib",
    "#!lua name=lib\r", "#!lua name=l\"ib\"", "#!lua name=lib name=a", "#!lua name=\"lib",
    "#!lua name='l\\x62'", "#!lua name=lib x",
    "#!lua name=", "#!lua name=a-b", "#!lua name=a\0b", "#!lua", "#!", "#! name=lib",
    "#!python name=lib", "lua name=lib", "",
]

LIBRARY = """#!lua name=lib
local function own(x) return x end
local version = redis.REDIS_VERSION
redis.register_function('arguments', function(keys, args) return {keys, args, #keys, #args} end)
redis.register_function('own', function(keys, args) return {own(args[1]), version} end)
redis.register_function('set', function(keys, args) return redis.call('set', keys[1], args[1]) end)
redis.register_function('get', function(keys) return redis.call('get', keys[1]) end)
redis.register_function('raise', function()
  error('x') end)
redis.register_function('raise_table', function() error({err = 'MY x'}) end)
redis.register_function('raise_deeper', function() own(redis.call('nosuch')) end)
redis.register_function('reply_error', function() return redis.error_reply('MY x') end)
redis.register_function('global', function() x = 1 end)
redis.register_function('unknown', function() return nosuch end)
redis.register_function('keys_of_scripts', function() return KEYS end)
redis.register_function('late', function() redis.register_function('x', own) end)
redis.register_function('globals', function()
  local names = {}
  for name, value in pairs(_G) do
    if name ~= 'server' or value ~= redis then names[#names + 1] = name end
  end
  for name in pairs(redis) do names[#names + 1] = 'redis.' .. name end
  table.sort(names)
  return names
end)
redis.register_function('protected', function() _G.x = 1 end)
redis.register_function('protected_redis', function() redis.x = 1 end)
redis.register_function('around', function() rawset(_G, 'x', 1) end)
redis.register_function('trick', function() getmetatable(_G).__index.redis = 1 end)
redis.register_function('loaded', function() \
return loadstring('return {type(redis), type(math)}')() end)
redis.register_function('loaded_global', function() return loadstring('x = 1')() end)
redis.register_function('nested', function() return redis.call('fcall', 'own', 0) end)
redis.register_function('list', function() return redis.call('function', 'list') end)
redis.register_function('maps', function() \
redis.setresp(3) return redis.call('hgetall', 'hash') end)
redis.register_function{function_name = 'reads', flags = {'no-writes'}, callback = function(keys)
  return {double = tonumber(redis.call('get', keys[1])) + 0.5} end}
redis.register_function{function_name = 'lies', flags = {'no-writes'}, callback = function(keys)
  return redis.call('set', keys[1], 'x') end}
local hidden = redis
redis.register_function('hidden', function() hidden.register_function('x', own) end)
redis.register_function('hidden_write', function() hidden.x = redis end)
"""
FUNCTIONS = [line.split("'")[1] for line in LIBRARY.splitlines()
             if line.startswith("redis.register_function")]

# How FUNCTION and FCALL are used, or are not.
COMMANDS = [
    ["FUNCTION"], ["FUNCTION", "NOSUCH"], ["FUNCTION", "LOAD"], ["FUNCTION", "LOAD", "replace"],
    ["FUNCTION", "LOAD", "a", "b"], ["FUNCTION", "LOAD", "replace", "replace", "x"],
    ["FUNCTION", "LOAD", LIBRARY],
    ["FUNCTION", "LOAD", "#!lua name=other\nredis.register_function('SET', function() end)"],
    ["FUNCTION", "DELETE"], ["FUNCTION", "DELETE", "LIB"], ["FUNCTION", "DELETE", "a", "b"],
    ["FUNCTION", "DUMP", "x"], ["FUNCTION", "RESTORE"], ["FUNCTION", "RESTORE", "a"],
    ["FUNCTION", "RESTORE", "a", "b"], ["FUNCTION", "restore", "a", "b", "c"],
    ["FUNCTION", "STATS"], ["FUNCTION", "STATS", "x"], ["FUNCTION", "KILL"],
    ["FUNCTION", "KILL", "x"], ["FUNCTION", "HELP", "x"],
    ["FUNCTION", "LIST", "LIBRARYNAME", "nosuch*"], ["FUNCTION", "LIST", "LIBRARYNAME"],
    ["FUNCTION", "LIST", "WITHCODE", "WITHCODE"], ["FUNCTION", "LIST", "x"], ["FCALL"],
    ["FCALL", "own"], ["FCALL", "nosuch", "x"], ["FCALL", "own", "x"], ["FCALL", "own", "-1"],
    ["FCALL", "own", "1"], ["FCALL", "OWN", "0", "y"], ["FCALL_RO", "own"],
    ["FCALL_RO", "nosuch", "0"], ["FCALL_RO", "own", "0"], ["FCALL_RO", "own", "x"],
    ["FCALL_RO", "reads", "1", "number"], ["FCALL_RO", "lies", "1", "number"],
    ["EVAL", "return redis.call('fcall', 'own', 0)", "0"],
    ["COMMAND", "GETKEYS", "FCALL", "own", "2", "a", "b", "c"],
    ["COMMAND", "GETKEYS", "FCALL_RO", "own", "1", "a", "c"], ["MULTI"], ["FCALL", "own", "0", "x"],
    ["FUNCTION", "STATS"], ["FUNCTION", "NOSUCH"], ["EXEC"], ["MULTI"], ["FCALL", "own", "0", "x"],
    ["FUNCTION", "STATS"], ["FUNCTION", "DELETE", "lib"], ["FCALL", "own", "0"], ["EXEC"],
    ["FUNCTION", "LIST"], ["FUNCTION", "FLUSH", "x"], ["FUNCTION", "flush", "x", "y"],
    ["FUNCTION", "FLUSH", "ASYNC"],
]
