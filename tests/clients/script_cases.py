"""Scripts, and what they are called with: (text, keys, arguments). Their replies do not depend on
the server.

Those of applications are theirs to the letter, but for what they need of streams.
"""

from pathlib import Path

# What scripts find in the keys.
SETUP = [
    ["MSET", "text", "hello", "number", "10", "big", "x" * 5000],
    ["HSET", "hash", "a", "1", "b", "2.5", "c", "x"],
    ["SADD", "set", "1", "2", "3"],
    ["RPUSH", "list", "a", "b", "c", "a", "1"],
    ["ZADD", "zset", "1", "a", "2", "b", "2", "c", "3.5", "d"],
]

ONE_LINERS = [(line, [], [])
              for line in Path(__file__).with_name("scripts.txt").read_text("utf-8").splitlines()
              if line and not line.startswith("--")]

LONGER = [
    ("\n\nerror('third line')", [], []),
    ("local function f() error('inner', 2) end\nf()", [], []),
    ("""
        local c = coroutine.create(function(a) local b = coroutine.yield(a + 1) return b * 2 end)
        return {select(2, coroutine.resume(c, 1)), select(2, coroutine.resume(c, 10)),
                coroutine.status(c)}
    """, [], []),
]

UNLOCK = ("if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) "
          "else return 0 end")

LOCKS = [
    (UNLOCK, ["text"], ["hello"]),
    (UNLOCK, ["text"], ["other"]),
    # redis-py's Lock: release, extend
    ("""
        local token = redis.call('get', KEYS[1])
        if not token or token ~= ARGV[1] then
            return 0
        end
        redis.call('del', KEYS[1])
        return 1
    """, ["text"], ["hello"]),
    ("""
        local token = redis.call('get', KEYS[1])
        if not token or token ~= ARGV[1] then
            return 0
        end
        local expiration = redis.call('pttl', KEYS[1])
        if not expiration then
            expiration = 0
        end
        if expiration < 0 then
            return 0
        end

        local newttl = ARGV[2]
        if ARGV[3] == "0" then
            newttl = ARGV[2] + expiration
        end
        redis.call('pexpire', KEYS[1], newttl)
        return 1
    """, ["text"], ["hello", "1000", "0"]),
    # redlock of Node: acquire
    ("""
      -- Return 0 if an entry already exists.
      for i, key in ipairs(KEYS) do
        if redis.call("exists", key) == 1 then
          return 0
        end
      end

      -- Create an entry for each provided key.
      for i, key in ipairs(KEYS) do
        redis.call("set", key, ARGV[1], "PX", ARGV[2])
      end

      -- Return the number of entries added.
      return #KEYS
    """, ["lock1", "lock2"], ["value", "100000"]),
]

APPLICATIONS = [
    # rate-limiter-flexible
    ("redis.call('set', KEYS[1], 0, 'EX', ARGV[2], 'NX') local consumed = redis.call('incrby', "
     "KEYS[1], ARGV[1]) local ttl = redis.call('pttl', KEYS[1]) "
     "if ttl == -1 then redis.call('expire', KEYS[1], ARGV[2]) ttl = 1000 * ARGV[2] end "
     "return {consumed, ttl > 0}", ["rlflx:1"], ["2", "100"]),
    # Sidekiq: the next of the scheduled jobs
    ("""
        local key, now = KEYS[1], ARGV[1]
        local jobs = redis.call("zrange", key, "-inf", now, "byscore", "limit", 0, 1)
        if jobs[1] then
          redis.call("zrem", key, jobs[1])
          return jobs[1]
        end
    """, ["zset"], ["2.5"]),
    # A sliding window in a sorted set
    ("""
        local now = tonumber(ARGV[1])
        redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, now - tonumber(ARGV[2]))
        local amount = redis.call('ZCARD', KEYS[1])
        if amount < tonumber(ARGV[3]) then
            redis.call('ZADD', KEYS[1], now, ARGV[4])
            redis.call('PEXPIRE', KEYS[1], ARGV[2])
        end
        return amount
    """, ["window"], ["1000", "100000", "5", "id"]),
    # BullMQ: options in MessagePack, jobs in hashes, ids in lists
    ("""
        local rcall = redis.call
        local args = cmsgpack.unpack(ARGV[1])
        local opts = cmsgpack.unpack(ARGV[3])
        local jobId = args[2]
        if jobId == '' then jobId = rcall("INCR", KEYS[1]) end
        local jobIdKey = args[1] .. jobId
        if rcall("EXISTS", jobIdKey) == 1 then return jobId .. "" end
        local jsonOpts = cjson.encode(opts)
        rcall("HMSET", jobIdKey, "name", args[3], "data", ARGV[2], "opts", jsonOpts, \
"timestamp", args[4],
              "delay", opts['delay'] or 0, "priority", opts['priority'] or 0)
        rcall("LPUSH", KEYS[2], jobId)
        local pushed = rcall("RPOPLPUSH", KEYS[2], KEYS[3])
        return {jobId .. "", pushed, rcall("HGETALL", jobIdKey)}
    """, ["bull:id", "bull:wait", "bull:active"],
     [b"\x94\xa6bull:q\xa0\xa4send\xcf\x00\x00\x01\x8b\xcf\xe5\x68\x00", '{"to":"a@b.c"}',
      b"\x82\xa5delay\x00\xa8attempts\x03"]),
    ("local t = redis.call('TIME') return {#t, type(t[1]), tonumber(t[1]) > 1600000000}", [], []),
    ("return {KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3] == nil}", ["a", "b"], ["1", "2"]),
]

ALL = [*ONE_LINERS, *LONGER, *LOCKS, *APPLICATIONS]
