"""Several Raft groups on real servers: slots move under load and faults, and clients do not
notice."""

import hashlib
import random
import re
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from redis import Redis
from redis.crc import key_slot

from support.load import Load, pause_between
from support.resp import ReplyError, encode
from support.shards import IN_1, IN_2, IN_3, answer, layout, move, settle, slow_move


def listen(node, *words):
    """A client that has sent a command, and reads the replies later."""
    client = node.client(timeout=20)
    client.send(encode(*words))
    return client


@pytest.mark.parametrize("rounds", [1, pytest.param(2, marks=pytest.mark.long)])
def test_a_running_cluster_is_split_and_its_slots_move_under_faults(cluster_of, seed, rounds):
    draw = random.Random(seed)
    with cluster_of(3) as cluster:
        with Load(cluster, seed, clients=1) as load:
            load.run_for(writes=200)
            cluster.nodes[1].cli("cluster", "split", 3)
            assert [group["slots"] for group in layout(cluster.nodes[1])["groups"]] == [
                [[0, 5461]], [[5462, 10922]], [[10923, 16383]]]
            for fault in (cluster.kill, cluster.lose_power) * rounds:
                cluster.nodes[1].cli("cluster", "move", "0-16383", draw.randint(1, 3), "--no-wait")
                pause_between(draw, 0, 0.3)
                victim = draw.choice(list(cluster.nodes))
                fault(victim)
                load.run_for(writes=50)
                cluster.restart(victim)
                settle(cluster)
                cluster.nodes[2].cli("cluster", "rebalance")
            cluster.kill(*cluster.nodes)
            cluster.restart(*cluster.nodes)
            load.run_for(writes=50)
        print(load.verify())
        groups = layout(cluster.nodes[3])["groups"]
        assert sum(group["keys"] for group in groups) == cluster.nodes[1].call("DBSIZE")


COMMANDS = [
    "SET K M", "SET K N EX 1000", "MSET K M K M K M", "MSETNX K M K M", "MGET K K K", "DEL K K",
    "EXISTS K K K", "RENAME K K", "RENAMENX K K", "COPY K K REPLACE", "COPY K K DB 3", "MOVE K 3",
    "APPEND K M", "BITOP XOR K K K", "LCS K K", "SADD K N N N", "SMOVE K K N", "SUNIONSTORE K K K",
    "SINTERCARD 2 K K", "RPUSH K N N", "LMOVE K K LEFT RIGHT", "LMPOP 2 K K LEFT", "SORT K STORE K",
    "ZADD K N M N M", "ZUNIONSTORE K 2 K K", "ZDIFF 2 K K WITHSCORES", "HSET K M N", "PFADD K M",
    "PFMERGE K K", "PERSIST K", "TYPE K", "DUMP K", "DBSIZE", "SWAPDB 0 3",
    "EVAL return(#KEYS) 1 K",
]


def test_commands_over_groups_answer_as_one_group_does(shared, cluster_of, seed):
    draw = random.Random(seed)
    fill = {"K": lambda: f"k{draw.randrange(8)}", "M": lambda: f"m{draw.randrange(5)}",
            "N": lambda: draw.randrange(9)}

    def command(pattern):
        return [fill[word]() if word in fill else word for word in pattern.split()]

    with cluster_of(1) as single:
        ours, theirs = shared.nodes[2].client(), single.nodes[1].client()
        for turn in range(600):
            sent = [command(draw.choice(COMMANDS))]
            if turn % 5 == 0:
                queued = [command(draw.choice(COMMANDS[:-3])) for _ in range(3)]
                sent = [command("WATCH K K"), command("SET K M"), ["MULTI"], *queued, ["EXEC"]]
            if turn % 200 == 199:
                sent = [["FLUSHALL"]]
            for words in sent:
                if turn % 40 == 0:
                    move(shared.nodes[1], fill["K"](), draw.randint(1, 3))
                got = answer(ours, words)
                if words == ["EXEC"] and got is None and turn % 40 == 0:
                    # Slots that arrive in its group count as a write to an absent watched key.
                    theirs.call("DISCARD")
                else:
                    assert got == answer(theirs, words), sent
                if isinstance(got, str) and words == ["EXEC"]:  # the rest of it was not read
                    ours, theirs = shared.nodes[2].client(), single.nodes[1].client()
            if turn % 20 == 0:
                assert sorted(ours.call("KEYS", "*")) == sorted(theirs.call("KEYS", "*"))


def test_pipelines_in_per_slot_order_answer_as_one_group_does_while_slots_move(
        shared, cluster_of, seed):
    draw = random.Random(seed)
    keys = [f"k{i}" for i in range(12)]
    patterns = ["INCR K", "APPEND K 1", "GET K", "GETDEL K", "SET K 7 GET", "STRLEN K"] * 4
    patterns += ["MGET K K", "DEL K K"]
    shared.nodes[2].call("CONFIG", "SET", "pipeline-order", "per-slot")

    def replies(node, commands):
        pipeline = Redis(port=node.port).pipeline(transaction=False)
        for words in commands:
            pipeline.execute_command(*words)
        return [str(reply) for reply in pipeline.execute(raise_on_error=False)]

    with cluster_of(1) as single:
        for _ in range(15):
            commands = [[draw.choice(keys) if word == "K" else word
                         for word in draw.choice(patterns).split()]
                        for _ in range(500)]
            mover = threading.Thread(target=move,
                                     args=(shared.nodes[1], draw.choice(keys), draw.randint(1, 3)))
            mover.start()
            ours = replies(shared.nodes[2], commands)
            mover.join()
            assert ours == replies(single.nodes[1], commands)


def test_a_pipeline_over_groups_takes_few_entries_in_either_order(shared):
    node = shared.nodes[shared.leader()]
    client = Redis(port=node.port)

    def entries_of_the_first_group(order, command):
        node.call("CONFIG", "SET", "pipeline-order", order)
        before = client.info("replication")["master_repl_offset"]
        pipeline = client.pipeline(transaction=False)
        for key in [IN_1, IN_2] * 100:
            pipeline.execute_command(command, f"{{{key}}}{command}", 1)
        pipeline.execute()
        return client.info("replication")["master_repl_offset"] - before

    assert entries_of_the_first_group("strict", "RPUSH") < 30  # staged commits
    assert entries_of_the_first_group("strict", "GETSET") < 30  # the same, but not shared
    assert entries_of_the_first_group("per-slot", "RPUSH") < 30


def test_reads_over_groups_write_no_entry_and_move_no_value(shared):
    node = shared.nodes[shared.leader()]
    client = Redis(port=node.port)
    large = b"x" * (9 << 20)
    client.set(IN_1, large)
    client.set(IN_3, "small")
    before = client.info("replication")["master_repl_offset"]
    for _ in range(20):
        assert client.exists(IN_3, IN_2, IN_1, IN_3) == 3
        replies = client.pipeline().strlen(IN_1).mget(IN_3, IN_2).execute()
        assert replies == [len(large), [b"small", None]]
    assert client.mget(IN_3, IN_2, IN_1) == [b"small", None, large]
    assert client.info("replication")["master_repl_offset"] - before < 10  # locks would take 80


def test_a_place_may_be_called_store(shared):
    client = shared.nodes[1].client()
    client.call("GEOADD", IN_3, 13, 38, "store")
    near = "return redis.call('georadiusbymember', KEYS[1], 'store', 100, 'km')"
    assert answer(client, ["EVAL", near, 1, IN_3]) == [b"store"]
    keys = client.call("COMMAND", "GETKEYS", "GEORADIUSBYMEMBER", IN_3, "store", 100, "km")
    assert keys == [IN_3.encode()]


def test_large_values_move_whole_and_do_not_travel_in_transactions(sharded):
    client = sharded.nodes[1].client()
    client.call("SET", "{b}text", random.Random(1).randbytes(9 << 20))
    for at in range(0, 60_000, 10_000):
        names = [f"member {i:040}" for i in range(at, at + 10_000)]
        client.call("RPUSH", "{b}list", *names)
        client.call("ZADD", "{b}scores", *(word for name in names for word in (at, name)))
    client.call("EVAL", "for i = 1, 20000 do redis.call('xadd', KEYS[1], i, 'f', ARGV[1]) end", 1,
                "{b}stream", "v" * 50)
    client.call("XGROUP", "CREATE", "{b}stream", "workers", 0)
    client.call("XREADGROUP", "GROUP", "workers", "one", "STREAMS", "{b}stream", ">")
    client.call("SETRANGE", "{b}long", 34 << 20, "x")  # an element that no request can hold
    client.call("EVAL", "redis.call('rpush', KEYS[1], redis.call('getdel', KEYS[2]))", 2, "{b}list",
                "{b}long")
    keys = ["{b}text", "{b}list", "{b}scores", "{b}stream"]
    before = [client.call("DUMP", key) for key in keys]
    move(sharded.nodes[1], IN_1, 2)
    assert [client.call("DUMP", key) for key in keys] == before
    for words in (["RENAME", "{b}text", IN_3], ["RENAME", "{b}text", "f"]):  # lent, and handed back
        with pytest.raises(Exception, match="CROSSSLOT .* 8 MiB"):
            client.call(*words)
    assert client.call("EXISTS", IN_3, "f") == 0 and client.call("STRLEN", "{b}text") == 9 << 20


def test_a_move_and_a_backup_end_although_long_commands_leave_no_gap(sharded):
    node = sharded.nodes[sharded.groups()[0]["leader"]]
    client = node.client()
    client.call("SADD", "{bar}set", *range(50_000))  # in the first group, too
    client.call("MSET", *(word for i in range(1000) for word in (f"{{b}}{i}", "v" * 1000)))
    ended = threading.Event()

    def unite():
        own = node.client()
        while not ended.is_set():
            own.call("SUNIONSTORE", "{bar}copy", "{bar}set", "{bar}set")

    with ThreadPoolExecutor() as pool:
        loads = [pool.submit(unite) for _ in range(3)]
        try:
            sharded.wait(lambda: client.call("EXISTS", "{bar}copy"), "the long commands have begun")
            move(node, IN_1, 2)
            node.cli("cluster", "backup", sharded.folder / "backup")
        finally:
            ended.set()
    assert [load.result() for load in loads] == [None] * 3
    assert sharded.groups()[1]["keys"] == 1000


def key_of(group):
    def is_in_group(key):
        return any(first <= key_slot(key.encode()) <= last for first, last in group["slots"])
    return next(filter(is_in_group, map(str, range(100_000))))


def test_decisions_do_not_pile_up_under_many_clients(cluster_of):
    keys = [f"key{number}" for number in range(400)]
    lower, upper = ([key for key in keys if (key_slot(key.encode()) < 8192) == low]
                    for low in (True, False))
    with cluster_of(3, groups=2, maxmemory="24mb") as cluster, ThreadPoolExecutor(100) as pool:
        settle(cluster, 2)

        def write(number):
            client = cluster.nodes[number % 3 + 1].client()
            return [answer(client, ["MSET", lower[number], "v" * 20_000, upper[number], 1])
                    for _ in range(40)]
        # 2 MB of data, and 80 MB of decisions.
        assert {reply for replies in pool.map(write, range(100)) for reply in replies} == {"OK"}


@pytest.mark.long  # eighteen groups get their leaders one after the other
def test_decisions_do_not_pile_up_where_two_leaders_cannot_reach_each_other(cluster_of):
    with cluster_of(3, groups=18) as cluster:
        cluster.wait_for_slots()
        cluster.wait(
            lambda: Counter(group["leader"] for group in cluster.groups()) == {1: 6, 2: 6, 3: 6},
            "each node leads six groups", 60)
        groups = cluster.groups()
        coordinator = groups[-1]["leader"]
        participant, between = set(cluster.nodes) - {coordinator}
        client = cluster.nodes[between].client()
        cluster.cut(participant, coordinator)
        cluster.cut(coordinator, participant)

        def held():
            return int(re.search(rb"used_memory_dataset:(\d+)", client.call("INFO", "memory"))[1])

        def has_piled_up():
            for group in groups:
                if group["leader"] == participant:
                    client.call("MSET", key_of(group), "v" * 100_000, key_of(groups[-1]), 1)
            return held() > before + 2_000_000
        before = held()
        cluster.wait(has_piled_up, "decisions count as memory")
        # It takes one timeout of five seconds, not one for each group.
        cluster.wait(lambda: held() < before + 1_000_000, "the decisions are forgotten", 25)


def test_waiting_and_listening_clients_follow_a_slot(shared):
    node, client = shared.nodes[1], shared.nodes[2].client()
    node.call("CONFIG", "SET", "notify-keyspace-events", "EAn")
    events = listen(node, "PSUBSCRIBE", "__keyevent@0__:*")
    events.reply()
    popping = listen(node, "BLPOP", "{b}queue", 0)
    reading = listen(node, "XREAD", "BLOCK", 0, "STREAMS", "{b}stream", "0")
    shared.wait(lambda: b"blocked_clients:2" in node.call("INFO", "clients"), "both wait")
    client.call("SET", IN_1, "moves")
    move(node, IN_1, 2)
    client.call("RPUSH", "{b}queue", "job")
    assert popping.reply() == [b"{b}queue", b"job"]
    client.call("XADD", "{b}stream", "1-1", "f", "v")
    assert reading.reply() == [[b"{b}stream", [[b"1-1", [b"f", b"v"]]]]]
    client.call("RENAME", IN_1, IN_3)
    told = []
    while (b"rename_to", b"a") not in told:
        _, _, channel, key = events.reply()
        told += [(channel.split(b":")[1], key)] if len(key) == 1 else []
    assert told == [(b"new", b"b"), (b"set", b"b"), (b"new", b"a"), (b"rename_from", b"b"),
                    (b"rename_to", b"a")]


def test_a_flush_invalidates_once_for_each_group(shared):
    node = shared.nodes[1]
    news = listen(node, "CLIENT", "ID")
    client, reader = node.client(), node.client()
    reader.call("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", news.reply())
    for database in range(4):
        client.call("SELECT", database)
        client.call("MSET", IN_1, 1, IN_2, 1, IN_3, 1)
    news.send(encode("SUBSCRIBE", "__redis__:invalidate"))
    news.reply()
    client.call("FLUSHALL")
    unseen, flushes = {b"{a}end", b"{b}end", b"{c}end"}, 0
    for key in unseen:
        client.call("SET", key, 1)
    while unseen:
        keys = news.reply()[2]
        flushes += keys is None
        unseen -= set(keys or [])
    assert flushes == 3


def test_a_client_that_caches_hears_of_every_group(shared):
    node = shared.nodes[1]
    news = listen(node, "CLIENT", "ID")
    reader = node.client()
    reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", news.reply())
    news.send(encode("SUBSCRIBE", "__redis__:invalidate"))
    news.reply()
    for key in (IN_2, IN_1, IN_3, IN_1):
        reader.call("GET", key)
        shared.nodes[3].call("SET", key, "changed")
        assert news.reply()[2] == [key.encode()]


def test_a_client_that_caches_is_told_to_forget_whenever_another_group_falls_silent(sharded):
    home, *others = (sharded.leader_of(group) for group in (1, 2, 3))
    news = listen(sharded.nodes[home], "CLIENT", "ID")
    reader = sharded.nodes[home].client()
    reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", news.reply())
    news.send(encode("SUBSCRIBE", "__redis__:invalidate"))
    news.reply()
    for other in others:
        sharded.cut(home, other)
        sharded.cut(other, home)
        assert news.reply()[2] is None


def test_scripts_follow_their_slots(cluster_of):
    script = "return redis.call('incr', KEYS[1])"
    with cluster_of(3) as cluster:
        client = cluster.nodes[1].client()
        sha = client.call("SCRIPT", "LOAD", script)
        cluster.nodes[2].cli("cluster", "split", 3)
        assert [answer(client, ["EVALSHA", sha, 1, key]) for key in (IN_1, IN_2, IN_3)] == [1, 1, 1]
        client.call("SCRIPT", "FLUSH")
        client.call("EVAL", script, 1, IN_3)
        move(cluster.nodes[1], IN_3, 2)
        assert answer(client, ["EVALSHA", sha, 1, IN_3]) == 3


def test_scripts_that_are_new_amid_a_move_follow_too(sharded):
    client = Redis(port=sharded.nodes[1].port)
    scripts = [f"return {number}" for number in range(20)]  # more than are sent after the seal
    client.mset({f"{{{IN_1}}}{i}": "x" * 100_000 for i in range(60)})
    with slow_move(sharded, key_slot(IN_1.encode()), 2) as moved:
        sharded.wait(lambda: client.info("groups")["group2"]["memory_bytes"] > 200_000,
                     "keys arrive")
        transaction = client.pipeline()
        for script in scripts:
            transaction.eval(script, 1, IN_1)
        transaction.execute()
        assert layout(sharded.nodes[1])["slots_to_move"] == 1
    assert moved.result().returncode == 0
    for node in sharded.nodes:
        sharded.disk(node)
    shas = [hashlib.sha1(one.encode()).hexdigest() for one in scripts]
    assert [client.evalsha(sha, 1, IN_1) for sha in shas] == list(range(20))


def test_scripts_and_functions_are_known_to_every_group(cluster_of):
    library = "#!lua name=lib\nredis.register_function('echo', function(keys) return keys[1] end)"
    with cluster_of(3) as cluster:
        client = cluster.nodes[1].client()
        client.call("FUNCTION", "LOAD", library)
        cluster.nodes[2].cli("cluster", "split", 3)
        sha = client.call("SCRIPT", "LOAD", "return redis.call('incr', KEYS[1])")
        for key in (IN_1, IN_2, IN_3):
            assert client.call("FCALL", "echo", 1, key) == key.encode()
            assert client.call("EVALSHA", sha, 1, key) == 1
        client.call("FUNCTION", "DELETE", "lib")
        assert "Function not found" in answer(client, ["FCALL", "echo", 1, IN_3])
        assert "CROSSSLOT" in answer(client, ["EVALSHA", sha, 2, IN_1, IN_2])
        assert "CROSSSLOT" in answer(client, ["BLPOP", "{b}x", "{c}x", 1])
        assert "non local key" in answer(client, ["EVAL", "redis.call('del', 'a')", 1, IN_1])
        assert "needs all of them" in answer(client, ["EVAL", "redis.call('dbsize')", 0])
        with pytest.raises(ReplyError, match="CROSSSLOT .* not a pattern.* nothing was executed$"):
            client.call("SORT", "{a}list", "BY", "{a}weight*")
        assert client.call("GET", IN_3) == b"1"
