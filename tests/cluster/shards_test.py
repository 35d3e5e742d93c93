"""Several Raft groups on real servers: slots move under load and faults, and clients do not notice."""

import itertools
import json
import random
import re
import shutil
import socket
import subprocess
import threading
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from client import Client, Refused
from load import Load, pause_between
from redis import Redis
from redis.cluster import ClusterNode, RedisCluster
from redis.crc import key_slot
from synchrodb import InvalidInput
from wire import ServerError, read_resp_reply, resp_request

# One key of each third of the slots.
IN_1, IN_2, IN_3 = "b", "c", "a"


def layout(node):
    return json.loads(node.cli("cluster", "groups", "--json"))


def settle(cluster, groups=3):
    """Until no slot is moving, and every node sees each group led by another node."""
    def settled():
        seen = [layout(node) for node in cluster.running()]
        leaders = {tuple(group["leader"] for group in one["groups"]) for one in seen}
        return (all(one["slots_to_move"] == 0 for one in seen) and len(leaders) == 1
                and len(set(leaders.pop()) - {0}) == min(groups, len(seen)))
    cluster.wait(settled, "the groups have settled", 60)


def connect(node):
    client = Client(timeout=30)
    client.connect(node.port)
    return client


def move(node, key, group):
    node.cli("cluster", "move", node.call("CLUSTER", "KEYSLOT", key), group)


class Listener:
    """A connection whose replies are read later."""

    def __init__(self, node, *words):
        self.socket = socket.create_connection(("127.0.0.1", node.port), 20)
        self.stream = self.socket.makefile("rb")
        self.send(*words)

    def send(self, *words):
        self.socket.sendall(resp_request(*words))

    def next(self):
        return read_resp_reply(self.stream)


@pytest.fixture
def sharded(cluster_of):
    with cluster_of(3, groups=3) as cluster:
        settle(cluster)
        yield cluster


def test_a_running_cluster_is_split_and_its_slots_move_under_faults(cluster_of, seed):
    draw = random.Random(seed)
    with cluster_of(3) as cluster:
        with Load(cluster, seed, clients=1) as load:
            load.run_for(writes=200)
            cluster.nodes[1].cli("cluster", "split", 3)
            assert [group["slots"] for group in layout(cluster.nodes[1])["groups"]] == [
                [[0, 5461]], [[5462, 10922]], [[10923, 16383]]]
            for fault in (cluster.kill, cluster.lose_power, cluster.kill, cluster.lose_power):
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
    "PFMERGE K K", "PERSIST K", "TYPE K", "DUMP K", "DBSIZE", "SWAPDB 0 3", "EVAL return(#KEYS) 1 K",
]


def answer(client, words):
    try:
        return client.call(*words)
    except ServerError as error:
        return str(error)


def test_commands_over_groups_answer_as_one_group_does(sharded, cluster_of, seed):
    draw = random.Random(seed)
    fill = {"K": lambda: f"k{draw.randrange(8)}", "M": lambda: f"m{draw.randrange(5)}",
            "N": lambda: draw.randrange(9)}

    def command(pattern):
        return [fill[word]() if word in fill else word for word in pattern.split()]

    with cluster_of(1) as single:
        ours, theirs = connect(sharded.nodes[2]), connect(single.nodes[1])
        for turn in range(600):
            sent = [command(draw.choice(COMMANDS))]
            if turn % 5 == 0:
                queued = [command(draw.choice(COMMANDS[:-3])) for _ in range(3)]
                sent = [command("WATCH K K"), command("SET K M"), ["MULTI"], *queued, ["EXEC"]]
            if turn % 200 == 199:
                sent = [["FLUSHALL"]]
            for words in sent:
                if turn % 40 == 0:
                    move(sharded.nodes[1], fill["K"](), draw.randint(1, 3))
                expected = answer(theirs, words)
                assert answer(ours, words) == expected, sent
                if isinstance(expected, str) and words == ["EXEC"]:  # the rest of it was not read
                    ours, theirs = connect(sharded.nodes[2]), connect(single.nodes[1])
            if turn % 20 == 0:
                assert sorted(ours.call("KEYS", "*")) == sorted(theirs.call("KEYS", "*"))


def test_pipelines_in_per_slot_order_answer_as_one_group_does_while_slots_move(sharded, cluster_of, seed):
    draw = random.Random(seed)
    keys = [f"k{i}" for i in range(12)]
    patterns = ["INCR K", "APPEND K 1", "GET K", "GETDEL K", "SET K 7 GET", "STRLEN K"] * 4 + ["MGET K K", "DEL K K"]
    sharded.nodes[2].call("CONFIG", "SET", "pipeline-order", "per-slot")

    def replies(node, commands):
        pipeline = Redis(port=node.port).pipeline(transaction=False)
        for words in commands:
            pipeline.execute_command(*words)
        return [str(reply) for reply in pipeline.execute(raise_on_error=False)]

    with cluster_of(1) as single:
        for _ in range(15):
            commands = [[draw.choice(keys) if word == "K" else word for word in draw.choice(patterns).split()]
                        for _ in range(500)]
            mover = threading.Thread(target=move, args=(sharded.nodes[1], draw.choice(keys), draw.randint(1, 3)))
            mover.start()
            ours = replies(sharded.nodes[2], commands)
            mover.join()
            assert ours == replies(single.nodes[1], commands)


def test_pipeline_order_decides_how_many_entries_a_pipeline_takes(sharded):
    node = sharded.nodes[sharded.leader()]
    client = Redis(port=node.port)

    def entries_of_the_first_group(order):
        node.call("CONFIG", "SET", "pipeline-order", order)
        before = client.info("replication")["master_repl_offset"]
        pipeline = client.pipeline(transaction=False)
        for key in [IN_1, IN_2] * 100:
            pipeline.incr(key)
        pipeline.execute()
        return client.info("replication")["master_repl_offset"] - before

    assert entries_of_the_first_group("strict") >= 100
    assert entries_of_the_first_group("per-slot") < 30


def test_reads_over_groups_write_no_entry_and_move_no_value(sharded):
    node = sharded.nodes[sharded.leader()]
    client = Redis(port=node.port)
    large = b"x" * (9 << 20)
    client.set(IN_1, large)
    client.set(IN_3, "small")
    before = client.info("replication")["master_repl_offset"]
    for _ in range(20):
        assert client.exists(IN_3, IN_2, IN_1, IN_3) == 3
        assert client.pipeline().strlen(IN_1).mget(IN_3, IN_2).execute() == [len(large), [b"small", None]]
    assert client.mget(IN_3, IN_2, IN_1) == [b"small", None, large]
    assert client.info("replication")["master_repl_offset"] - before < 10  # locks would take 80


def test_large_values_move_whole_and_do_not_travel_in_transactions(sharded):
    client = connect(sharded.nodes[1])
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
    client = connect(node)
    client.call("SADD", "{bar}set", *range(50_000))  # in the first group, too
    client.call("MSET", *(word for i in range(1000) for word in (f"{{b}}{i}", "v" * 1000)))
    ended = threading.Event()

    def unite():
        own = connect(node)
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
    return next(filter(is_in_group, map(str, itertools.count())))


def test_decisions_do_not_pile_up_where_two_leaders_cannot_reach_each_other(cluster_of):
    with cluster_of(3, groups=18) as cluster:
        cluster.wait(lambda: Counter(group["leader"] for group in cluster.groups()) == {1: 6, 2: 6, 3: 6},
                     "each node leads six groups", 60)
        groups = cluster.groups()
        coordinator = groups[-1]["leader"]
        participant, between = set(cluster.nodes) - {coordinator}
        client = connect(cluster.nodes[between])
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


def test_waiting_and_listening_clients_follow_a_slot(sharded):
    node, client = sharded.nodes[1], connect(sharded.nodes[2])
    node.call("CONFIG", "SET", "notify-keyspace-events", "EAn")
    events = Listener(node, "PSUBSCRIBE", "__keyevent@0__:*")
    events.next()
    popping = Listener(node, "BLPOP", "{b}queue", 0)
    reading = Listener(node, "XREAD", "BLOCK", 0, "STREAMS", "{b}stream", "0")
    sharded.wait(lambda: b"blocked_clients:2" in node.call("INFO", "clients"), "both wait")
    client.call("SET", IN_1, "moves")
    move(node, IN_1, 2)
    client.call("RPUSH", "{b}queue", "job")
    assert popping.next() == [b"{b}queue", b"job"]
    client.call("XADD", "{b}stream", "1-1", "f", "v")
    assert reading.next() == [[b"{b}stream", [[b"1-1", [b"f", b"v"]]]]]
    client.call("RENAME", IN_1, IN_3)
    told = []
    while (b"rename_to", b"a") not in told:
        _, _, channel, key = events.next()
        told += [(channel.split(b":")[1], key)] if len(key) == 1 else []
    assert told == [(b"new", b"b"), (b"set", b"b"), (b"new", b"a"), (b"rename_from", b"b"),
                    (b"rename_to", b"a")]


def test_a_client_that_caches_hears_of_every_group(sharded):
    node = sharded.nodes[1]
    news = Listener(node, "CLIENT", "ID")
    reader = connect(node)
    reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", news.next())
    news.send("SUBSCRIBE", "__redis__:invalidate")
    news.next()
    for key in (IN_2, IN_1, IN_3, IN_1):
        reader.call("GET", key)
        sharded.nodes[3].call("SET", key, "changed")
        assert news.next()[2] == [key.encode()]


def test_scripts_and_functions_are_known_to_every_group(cluster_of):
    library = "#!lua name=lib\nredis.register_function('echo', function(keys) return keys[1] end)"
    with cluster_of(3) as cluster:
        client = connect(cluster.nodes[1])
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
        with pytest.raises(Refused, match="CROSSSLOT .* not a pattern"):
            client.call("SORT", "{a}list", "BY", "{a}weight*")
        assert client.call("GET", IN_3) == b"1"


def test_cluster_clients_find_each_key_once_while_slots_move(cluster_of):
    with cluster_of(4, groups=3, follower_mode="moved") as cluster:
        settle(cluster)
        node = cluster.nodes[1]
        client = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", node.port)])
        assert (len(client.get_primaries()), len(client.get_replicas())) == (3, 1)
        assert len({str(one.call("CLUSTER", "SLOTS")) for one in cluster.running()}) == 1
        client.flushall()
        keys = [f"key{i}" for i in range(300)]
        mover = threading.Thread(target=node.cli, args=("cluster", "move", "2000-12000", 3))
        for turn in range(1, 4):
            assert [client.incr(key) for key in keys] == [turn] * len(keys)
            if turn == 1:
                mover.start()
        mover.join()
        node.cli("cluster", "rebalance")
        settle(cluster)
        assert sorted(client.scan_iter(count=7)) == sorted(key.encode() for key in keys)
        assert sum(one.call("DBSIZE") for one in cluster.running()) == len(keys)

        def run(*words):
            return subprocess.run(list(map(str, words)), capture_output=True, text=True, check=True,
                                  timeout=60).stdout

        assert "All 16384 slots covered" in run("redis-cli", "--cluster", "check", f"127.0.0.1:{node.port}")
        assert [run("redis-cli", "-c", "-p", node.port, "get", key) for key in keys[:6]] == ["3\n"] * 6
        assert "SET" in run("redis-benchmark", "--cluster", "-p", node.port, "-n", 500, "-t", "set", "-q")


def test_plain_and_cluster_clients_use_one_cluster_at_once(cluster_of):
    cluster = cluster_of(3, groups=3)
    with socket.create_server(("127.0.0.1", 0)) as free:
        forward_port = free.getsockname()[1]
    cluster.nodes[1].own_options["forward-port"] = forward_port
    with cluster:
        settle(cluster)
        for node in cluster.running():
            node.call("CONFIG", "SET", "follower-mode", "moved")
        routing = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", cluster.nodes[2].port)])
        plain = Redis(port=forward_port)
        keys = [f"key{i}" for i in range(100)]
        plain.flushall()
        cluster.move_slots(2000, 9000, 3, wait=False)
        for turn in range(2):
            assert [(routing.incr(key), plain.incr(key)) for key in keys] == [(2 * turn + 1, 2 * turn + 2)] * 100
        settle(cluster)
        assert plain.mget(keys) == [b"4"] * len(keys)
        assert plain.dbsize() == routing.dbsize(target_nodes="primaries") == len(keys)
        assert len(list(plain.scan_iter())) == len(list(routing.scan_iter())) == len(keys)
        answers = [answer(cluster.nodes[1], ["GET", key]) for key in keys]
        assert any("MOVED" in str(one) for one in answers)


def slot_counts(cluster):
    return [sum(last - first + 1 for first, last in group["slots"]) for group in cluster.groups()]


@pytest.fixture(params=["redis-cli", "valkey-cli"])
def cli(request, binaries):
    fetched = Path(binaries.server).parents[1] / "clients/valkey/bin"
    path = shutil.which(request.param) or shutil.which(request.param, path=fetched)
    if path is None and request.param == "valkey-cli":
        pytest.skip("valkey-cli is not installed, nor micromamba to fetch it")
    return path


def test_redis_cli_reshards_and_rebalances(cli, sharded):
    node = sharded.nodes[1]
    assert node.call("CONFIG", "GET", "cluster-databases") == [b"cluster-databases", b"16"]  # valkey-cli asks
    keys = [f"key{i}" for i in range(5000)]
    connect(node).call("MSET", *(word for key in keys for word in (key, key)))
    names = [sharded.nodes[group["leader"]].call("CLUSTER", "MYID").decode() for group in sharded.groups()]

    def manage(word, *flags):
        done = subprocess.run([cli, "--cluster", word, f"127.0.0.1:{node.port}", *flags],
                              capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0 and "[ERR]" not in done.stdout, done.stdout + done.stderr

    manage("reshard", "--cluster-from", names[0], "--cluster-to", names[2], "--cluster-slots", "12",
           "--cluster-yes")
    assert slot_counts(sharded) == [5450, 5461, 5473]
    manage("rebalance", "--cluster-threshold", "0.01")
    assert sorted(slot_counts(sharded)) == [5461, 5461, 5462]
    manage("check")
    assert connect(node).call("MGET", *keys) == [key.encode() for key in keys]
    for words, said in [([16384, "STABLE"], "out of range slot"), ([1, "NODE", "f" * 40], "Unknown node"),
                        ([1, "NODE"], "number of arguments"), ([1, "OTHER", names[0]], "action")]:
        assert said in answer(node, ["CLUSTER", "SETSLOT", *words])


def test_slots_are_evened_out_once_auto_rebalance_is_on(sharded):
    sharded.move_slots(0, 999, 2)
    for node in sharded.running():
        assert node.call("CONFIG", "GET", "auto-rebalance") == [b"auto-rebalance", b"no"]
        node.call("CONFIG", "SET", "auto-rebalance", "yes")
    assert slot_counts(sharded) == [4462, 6461, 5461]
    sharded.wait(lambda: sorted(slot_counts(sharded)) == [5461, 5461, 5462], "the slots are even")


def test_cluster_clients_of_node_count_on_through_moves_and_a_fail_over(sharded, binaries):
    program = Path(binaries.server).parents[1] / "clients/node/sharded_counters.mjs"
    for node in sharded.running():
        node.call("CONFIG", "SET", "follower-mode", "moved")
    with subprocess.Popen(["timeout", "120", "node", program, *(str(node.port) for node in sharded.running())],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as counters:
        turns = itertools.count(1)

        def count(how=""):
            print(how, file=counters.stdin, flush=True)
            assert counters.stdout.readline() == f"{400 * next(turns)}\n"

        for words in (["move", "0-9000", 3], ["rebalance"]):
            count()
            sharded.nodes[1].cli("cluster", *words, "--no-wait")
            while layout(sharded.nodes[1])["slots_to_move"] > 0:
                count()
        sharded.kill(2)
        settle(sharded)
        sharded.launch(2)
        count("patiently")


def test_all_groups_follow_a_change_of_members(sharded, seed):
    with Load(sharded, seed, clients=1) as load:
        fourth = sharded.new_node(4, via=1)
        sharded.nodes[1].cli("cluster", "add", 4, fourth.rpc)
        sharded.wait_until_serving(4)
        leaver = next(group["leader"] for group in layout(fourth)["groups"][1:] if group["leader"] != 4)
        fourth.cli("cluster", "remove", leaver)
        sharded.forget(leaver)
        assert [group["voters"] for group in layout(fourth)["groups"]] == [sorted(sharded.nodes)] * 3
        victim = next(i for i in sharded.nodes if i != 4)
        sharded.kill(victim)
        load.run_for(writes=100)
        sharded.restart(victim)
    print(load.verify())


def test_watch_names_the_group_of_each_change_and_cannot_resume_from_one_index(sharded):
    node, stop = sharded.nodes[1], threading.Event()
    client = connect(node)

    def write():
        while not stop.wait(0.05):
            client.call("MSET", "k{b}", "x", "k{c}", "x", "k{a}", "x")

    writer = threading.Thread(target=write)
    writer.start()
    try:
        with pytest.raises(subprocess.TimeoutExpired) as ended:
            node.cli("watch", "k", "--from", 1, timeout=4)
    finally:
        stop.set()
        writer.join()
    assert b"not remembered" in ended.value.stderr
    told = re.findall(rb"^(\d):\d+ put \W?(k\{.\})", ended.value.stdout, re.MULTILINE)
    assert set(told) == {(b"1", b"k{b}"), (b"2", b"k{c}"), (b"3", b"k{a}")}


def test_the_keys_of_a_slot_are_those_of_the_selected_database(sharded):
    client = connect(sharded.nodes[1])
    client.call("SET", "{a}first", 1)
    client.call("SELECT", 1)
    client.call("SET", "{a}second", 1)
    slot = client.call("CLUSTER", "KEYSLOT", "a")
    sharded.wait(lambda: client.call("CLUSTER", "GETKEYSINSLOT", slot, 9) == [b"{a}second"],
                 "the node has the key", 10)


def test_moves_leave_no_sessions_behind(cluster_of):
    with cluster_of(1, groups=2) as cluster:
        def move_back_and_forth(times):
            for group in [2, 1] * times:
                cluster.move_slots(0, 0, group)
            return cluster.groups()[0]["memory_bytes"]
        cluster.wait_for_slots()
        before = move_back_and_forth(2)
        assert move_back_and_forth(15) < before + 1000


def test_metrics_have_one_family_for_all_groups(sharded):
    with urllib.request.urlopen(f"http://127.0.0.1:{sharded.nodes[1].http_port}/metrics", timeout=5) as answer:
        page = answer.read().decode()
    assert set(Counter(re.findall(r"^# TYPE (\S+)", page, re.M)).values()) == {1}
    assert re.search(r'(synchrodb_group_slots{group="\d"} 546\d\n){3}', page)


def test_only_slots_that_change_their_group_are_listed_and_counted(sharded):
    node = sharded.nodes[1]
    planned = json.loads(node.cli("cluster", "move", "0-5,3-8,0-5", 2, "--dry-run", "--json"))
    assert [one["slots"] for one in planned["moves"]] == [[0, 8]]
    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=300)  # the first move takes seconds
    node.cli("cluster", "move", "5000-11000,5000-11000", 2, "--no-wait")  # group 2 has 5462-10922
    assert layout(node)["slots_to_move"] == 540
    assert "synchrodb_slots_to_move 540" in node.cli("cluster", "metrics")


def test_a_move_that_is_cancelled_fails(sharded):
    node = sharded.nodes[1]
    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=50)
    with ThreadPoolExecutor() as pool:
        moved = pool.submit(node.cli, "cluster", "move", "0-16383", 3, check=False)
        sharded.wait(lambda: layout(node)["slots_to_move"] > 0, "slots are moving")
        sharded.nodes[2].cli("cluster", "cancel-moves")
    astray = 16384 - slot_counts(sharded)[2]
    assert moved.result().returncode == 1
    assert f"{astray} slots are not where they were to go" in moved.result().stderr


def test_a_node_without_a_leader_says_that_its_groups_may_be_stale(sharded):
    assert not layout(sharded.nodes[1])["may_be_stale"]
    assert "out of date" not in sharded.nodes[1].cli("cluster", "groups")
    stranger = sharded.new_node(4, via=1)
    sharded.wait(lambda: stranger.cli("cluster", "groups", check=False).returncode == 0, "node 4 answers")
    assert "out of date" in stranger.cli("cluster", "groups")
    sharded.forget(4)

    cut_off, removed = sharded.followers()
    sharded.isolate(cut_off)
    sharded.wait(lambda: layout(sharded.nodes[cut_off])["may_be_stale"], "the node misses its leader", 10)
    sharded.heal()
    settle(sharded)
    sharded.remove(removed, via=cut_off)
    sharded.wait(lambda: layout(sharded.nodes[removed])["may_be_stale"], "the removed node has no leader", 10)


def test_a_command_without_an_answer_says_whether_slots_move(sharded):
    node = sharded.nodes[1]
    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=50)
    with ThreadPoolExecutor() as pool:
        moved = pool.submit(node.cli, "cluster", "move", "0-4095", 3, check=False)
        sharded.wait(lambda: 0 < layout(node)["slots_to_move"] <= 3072, "some slots have moved")
        sharded.kill(1)
    assert moved.result().returncode == 3 and "the moves go on" in moved.result().stderr
    sharded.wait_for_slots()
    assert layout(sharded.nodes[2])["groups"][2]["slots"][0] == [0, 4095]

    sharded.kill(2)
    for flags, said in ((["--dry-run"], "nothing was changed"), ([], "may have taken effect")):
        done = sharded.nodes[3].cli("cluster", "rebalance", "--timeout", 0.3, *flags, check=False)
        assert done.returncode == 3 and said in done.stderr, done.stderr


def test_what_cannot_be_done_is_refused_in_words(sharded):
    node = sharded.nodes[1]
    before = [group["slots"] for group in layout(node)["groups"]]
    for words, said in [
        (["move", "0-9", 4], "there is no group 4"),
        (["move", "9-0", 2], "are not slots"),
        (["move", "16384", 2], "are not slots"),
        (["move", "1,,2", 2], "are not slots"),
        (["split", 2], "none is ever removed"),
        (["remove", 1], "ask another node"),
    ]:
        done = node.cli("cluster", *words, check=False)
        assert done.returncode != 0 and said in done.stderr, words
    for first, last, group, said in [(0, 99_999, 2, "slots are 0 to"), (-1, 1, 2, "slots are 0 to"),
                                     (0, 9, -1, "no group -1")]:
        with pytest.raises(InvalidInput, match=said):
            sharded.move_slots(first, last, group)
    assert "no slot has to move" in node.cli("cluster", "move", "0-9", 1)
    assert "0-9    1     2" in node.cli("cluster", "move", "0-9", 2, "--dry-run")
    assert "cannot be removed" in node.cli("cluster", "split", "--help")
    client = connect(node)
    client.call("MULTI")
    client.call("DBSIZE")
    with pytest.raises(Refused, match="CROSSSLOT .* a transaction cannot hold a command that needs all"):
        client.call("EXEC")
    assert [group["slots"] for group in layout(node)["groups"]] == before

    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=20)
    node.cli("cluster", "move", "0-16383", 2, "--no-wait")
    assert "are being moved" in node.cli("cluster", "move", "0-16383", 1, check=False).stderr
    node.cli("cluster", "cancel-moves")
    owned = [sum(last - first + 1 for first, last in group["slots"]) for group in layout(node)["groups"]]
    assert sum(owned) == 16384 and owned[2] > 0
