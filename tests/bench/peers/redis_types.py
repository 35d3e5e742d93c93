"""What redis-benchmark asks of Redis' types."""

# Small collections, as many as there are keys. redis-benchmark draws a number for each
# __rand_int__.
# ZRANGE reads what ZADD has written.
COMMANDS = {
    "hset": ["HSET", "hash:__rand_int__", "field:__rand_int__", "{value}"],
    "lpush": ["LPUSH", "list:__rand_int__", "{value}"],
    "zadd": ["ZADD", "zset:__rand_int__", "__rand_int__", "member:__rand_int__"],
    "zrange": ["ZRANGE", "zset:__rand_int__", "0", "9"],
    "xadd": ["XADD", "stream:__rand_int__", "*", "field", "{value}"],
    "eval": ["EVAL", "return redis.call('SET', KEYS[1], ARGV[1])", "1", "key:__rand_int__",
             "{value}"],
}
READS = ("get", "zrange")


def command(operation, value_bytes):
    return [word.format(value="x" * value_bytes) for word in COMMANDS[operation]]
