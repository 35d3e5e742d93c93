// The operations behind the command table, one function a command. Arity is checked before.
#pragma once

#include "engine/commands/context.h"

namespace synchrodb::commands {

// string_commands.cc
Reply get(const ReadContext&, Args);
Reply mget(const ReadContext&, Args);
Reply strlen(const ReadContext&, Args);
Reply getrange(const ReadContext&, Args);
Reply getdel(WriteContext&, Args);
Reply getset(WriteContext&, Args);
Reply mset(WriteContext&, Args);
Reply msetnx(WriteContext&, Args);
Reply setnx(WriteContext&, Args);
Reply append(WriteContext&, Args);
Reply setrange(WriteContext&, Args);

// set_command.cc
Reply set(WriteContext&, Args);
Reply getex(WriteContext&, Args);
Reply setex(WriteContext&, Args);
Reply psetex(WriteContext&, Args);

// bit_commands.cc
Reply getbit(const ReadContext&, Args);
Reply bitcount(const ReadContext&, Args);
Reply bitpos(const ReadContext&, Args);
Reply setbit(WriteContext&, Args);
Reply bitop(WriteContext&, Args);

// bitfield_command.cc
Reply bitfield_ro(const ReadContext&, Args);
Reply bitfield(WriteContext&, Args);

// counter_commands.cc
Reply incr(WriteContext&, Args);
Reply decr(WriteContext&, Args);
Reply incrby(WriteContext&, Args);
Reply decrby(WriteContext&, Args);
Reply incrbyfloat(WriteContext&, Args);

// types/hash_commands.cc
Reply hget(const ReadContext&, Args);
Reply hmget(const ReadContext&, Args);
Reply hgetall(const ReadContext&, Args);
Reply hkeys(const ReadContext&, Args);
Reply hvals(const ReadContext&, Args);
Reply hlen(const ReadContext&, Args);
Reply hstrlen(const ReadContext&, Args);
Reply hexists(const ReadContext&, Args);
Reply hrandfield(const ReadContext&, Args);
Reply hscan(const ReadContext&, Args);
Reply hset(WriteContext&, Args);
Reply hmset(WriteContext&, Args);
Reply hsetnx(WriteContext&, Args);
Reply hdel(WriteContext&, Args);
Reply hincrby(WriteContext&, Args);
Reply hincrbyfloat(WriteContext&, Args);

// types/set_commands.cc
Reply sismember(const ReadContext&, Args);
Reply smismember(const ReadContext&, Args);
Reply scard(const ReadContext&, Args);
Reply smembers(const ReadContext&, Args);
Reply srandmember(const ReadContext&, Args);
Reply sscan(const ReadContext&, Args);
Reply sadd(WriteContext&, Args);
Reply srem(WriteContext&, Args);
Reply smove(WriteContext&, Args);
Reply spop(WriteContext&, Args);

// types/set_algebra.cc
Reply sinter(const ReadContext&, Args);
Reply sintercard(const ReadContext&, Args);
Reply sunion(const ReadContext&, Args);
Reply sdiff(const ReadContext&, Args);
Reply sinterstore(WriteContext&, Args);
Reply sunionstore(WriteContext&, Args);
Reply sdiffstore(WriteContext&, Args);

// types/list_commands.cc
Reply llen(const ReadContext&, Args);
Reply lindex(const ReadContext&, Args);
Reply lrange(const ReadContext&, Args);
Reply lpos(const ReadContext&, Args);
Reply lpush(WriteContext&, Args);
Reply rpush(WriteContext&, Args);
Reply lpushx(WriteContext&, Args);
Reply rpushx(WriteContext&, Args);
Reply lpop(WriteContext&, Args);
Reply rpop(WriteContext&, Args);
Reply lset(WriteContext&, Args);
Reply linsert(WriteContext&, Args);
Reply lrem(WriteContext&, Args);
Reply ltrim(WriteContext&, Args);

// types/list_moves.cc
Reply lmove(WriteContext&, Args);
Reply rpoplpush(WriteContext&, Args);
Reply lmpop(WriteContext&, Args);
Reply blmove(WriteContext&, Args);
Reply brpoplpush(WriteContext&, Args);
Reply blmpop(WriteContext&, Args);
Reply blpop(WriteContext&, Args);
Reply brpop(WriteContext&, Args);

// types/sorted_set_commands.cc
Reply zcard(const ReadContext&, Args);
Reply zscore(const ReadContext&, Args);
Reply zmscore(const ReadContext&, Args);
Reply zrank(const ReadContext&, Args);
Reply zrevrank(const ReadContext&, Args);
Reply zrandmember(const ReadContext&, Args);
Reply zscan(const ReadContext&, Args);
Reply zadd(WriteContext&, Args);
Reply zincrby(WriteContext&, Args);
Reply zrem(WriteContext&, Args);
Reply zpopmin(WriteContext&, Args);
Reply zpopmax(WriteContext&, Args);
Reply zmpop(WriteContext&, Args);
Reply bzmpop(WriteContext&, Args);
Reply bzpopmin(WriteContext&, Args);
Reply bzpopmax(WriteContext&, Args);

// types/sorted_set_range_commands.cc
Reply zrange(const ReadContext&, Args);
Reply zrevrange(const ReadContext&, Args);
Reply zrangebyscore(const ReadContext&, Args);
Reply zrevrangebyscore(const ReadContext&, Args);
Reply zrangebylex(const ReadContext&, Args);
Reply zrevrangebylex(const ReadContext&, Args);
Reply zcount(const ReadContext&, Args);
Reply zlexcount(const ReadContext&, Args);
Reply zrangestore(WriteContext&, Args);
Reply zremrangebyrank(WriteContext&, Args);
Reply zremrangebyscore(WriteContext&, Args);
Reply zremrangebylex(WriteContext&, Args);

// types/sorted_set_algebra.cc
Reply zunion(const ReadContext&, Args);
Reply zinter(const ReadContext&, Args);
Reply zintercard(const ReadContext&, Args);
Reply zdiff(const ReadContext&, Args);
Reply zunionstore(WriteContext&, Args);
Reply zinterstore(WriteContext&, Args);
Reply zdiffstore(WriteContext&, Args);

// key_commands.cc
Reply exists(const ReadContext&, Args);
Reply type(const ReadContext&, Args);
Reply dbsize(const ReadContext&, Args);
Reply value(const ReadContext&, Args);
Reply versions(const ReadContext&, Args);
Reply require(const ReadContext&, Args);
Reply touch(const ReadContext&, Args);
Reply del(WriteContext&, Args);
Reply rename(WriteContext&, Args);
Reply renamenx(WriteContext&, Args);
Reply copy(WriteContext&, Args);
Reply flushall(WriteContext&, Args);
Reply flushdb(WriteContext&, Args);
Reply move(WriteContext&, Args);
Reply swapdb(WriteContext&, Args);

// compare_commands.cc
Reply delex(WriteContext&, Args);
Reply digest(const ReadContext&, Args);

// scan_commands.cc
Reply keys(const ReadContext&, Args);
Reply scan(const ReadContext&, Args);
Reply scan_range(const ReadContext&, Args);
Reply randomkey(const ReadContext&, Args);

// expiry_commands.cc
Reply ttl(const ReadContext&, Args);
Reply pttl(const ReadContext&, Args);
Reply expiretime(const ReadContext&, Args);
Reply pexpiretime(const ReadContext&, Args);
Reply expire(WriteContext&, Args);
Reply pexpire(WriteContext&, Args);
Reply expireat(WriteContext&, Args);
Reply pexpireat(WriteContext&, Args);
Reply persist(WriteContext&, Args);

// dump_commands.cc
Reply dump(const ReadContext&, Args);
Reply restore(WriteContext&, Args);

// lcs_command.cc
Reply lcs(const ReadContext&, Args);

// sort_command.cc
Reply sort_ro(const ReadContext&, Args);
Reply sort(WriteContext&, Args);

// types/geo_commands.cc
Reply geodist(const ReadContext&, Args);
Reply geohash(const ReadContext&, Args);
Reply geopos(const ReadContext&, Args);
Reply geosearch(const ReadContext&, Args);
Reply georadius_ro(const ReadContext&, Args);
Reply georadiusbymember_ro(const ReadContext&, Args);
Reply geoadd(WriteContext&, Args);
Reply geosearchstore(WriteContext&, Args);
Reply georadius(WriteContext&, Args);
Reply georadiusbymember(WriteContext&, Args);

// hyperloglog_commands.cc
Reply pfcount(const ReadContext&, Args);
Reply pfadd(WriteContext&, Args);
Reply pfmerge(WriteContext&, Args);

// types/stream_commands.cc
Reply xlen(const ReadContext&, Args);
Reply xrange(const ReadContext&, Args);
Reply xrevrange(const ReadContext&, Args);
Reply xread(const ReadContext&, Args);
Reply xadd(WriteContext&, Args);
Reply xdel(WriteContext&, Args);
Reply xtrim(WriteContext&, Args);
Reply xsetid(WriteContext&, Args);

// types/stream_group_commands.cc
Reply xpending(const ReadContext&, Args);
Reply xreadgroup(WriteContext&, Args);
Reply xack(WriteContext&, Args);

// types/stream_claim_commands.cc
Reply xclaim(WriteContext&, Args);
Reply xautoclaim(WriteContext&, Args);

// types/stream_admin_commands.cc
Reply xinfo(const ReadContext&, Args);
Reply xgroup(WriteContext&, Args);

// publish_commands.cc
Reply publish(WriteContext&, Args);
Reply spublish(WriteContext&, Args);

// scripts/script_commands.cc
Reply eval(WriteContext&, Args);
Reply evalsha(WriteContext&, Args);
Reply script(WriteContext&, Args);
Reply eval_ro(const ReadContext&, Args);
Reply evalsha_ro(const ReadContext&, Args);

// scripts/function_commands.cc
Reply fcall(WriteContext&, Args);
Reply function(WriteContext&, Args);
Reply fcall_ro(const ReadContext&, Args);
Reply function_query(const ReadContext&, Args);

// connection_commands.cc
Reply ping(const ReadContext&, Args);
Reply echo(const ReadContext&, Args);
Reply unwatch(const ReadContext&, Args);

}  // namespace synchrodb::commands
