"""ACL users hold at every node, on every interface, and through restarts and backups."""

import hashlib
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis
import synchrodb as sdb

from support.resp import ReplyError
from support.shards import settle

PASSWORD = "correct-horse"


def connect(node, user=None):
    return redis.Redis(port=node.port, username=user, password=user and PASSWORD, socket_timeout=20,
                       single_connection_client=True)


def set_user(node, name, *rules):
    assert node.call("ACL", "SETUSER", name, "on", ">" + PASSWORD, *rules, timeout=20) == "OK"


def answer(client, words):
    try:
        return client.call(*words)
    except ReplyError as error:
        return str(error)


def denied():
    return pytest.raises((redis.ResponseError, sdb.Error), match="permission|user executing")


def test_rules_hold_at_every_node_and_in_every_group(shared):
    set_user(shared.nodes[2], "app", "+@all", "~app:*")
    shared.nodes[1].call("FUNCTION", "LOAD", "REPLACE", "#!lua name=l\nredis.register_function("
                         "'peek', function(keys, args) return redis.call('GET', args[1]) end)")
    for node in shared.nodes.values():
        client = connect(node, "app")
        for tag in ("{a}", "{b}", "{c}"):
            own, other = "app:" + tag, "other:" + tag
            assert client.set(own, 1) and client.fcall("peek", 1, own, own) == b"1"
            script = "return redis.call('SET', ARGV[1], 1)"
            with denied():
                client.mset({own: 2, other: 2})
            with denied():
                client.fcall("peek", 1, own, other)
            for transaction in (True, False):
                with denied():
                    client.pipeline(transaction).get(own).eval(script, 1, own, other).execute()
            assert node.call("MGET", own, other) == [b"1", None]
        for internal in ("synchrodb.users", "synchrodb.deluser"):
            with pytest.raises(redis.ResponseError, match="unknown command"):
                client.execute_command(internal, "app")
        newest = client.acl_log(1)[0]
        assert (newest["username"], newest["reason"], newest["object"]) == (
            "app", "key", "other:{c}")


def test_open_connections_lose_what_their_user_loses(shared):
    admin, node = shared.nodes[1], shared.nodes[3]
    set_user(admin, "worker", "+@all", "~*", "&*")
    client = connect(node, "worker")
    for command in ("MULTI", "SELECT 0", "INCRBY count 1"):
        client.connection.send_command(*command.split())
        client.connection.read_response()
    events = connect(node, "worker").pubsub()
    events.subscribe("news")
    assert events.get_message(timeout=20)["type"] == "subscribe"
    admin.call("ACL", "SETUSER", "worker", "-incrby", "resetchannels")
    shared.wait(lambda: node.call("PUBSUB", "NUMSUB", "news")[1] == 0, "the subscriber is gone")
    with denied():
        client.execute_command("EXEC")
    assert client.get("count") is None
    assert admin.call("ACL", "DELUSER", "worker") == 1
    shared.wait(lambda: b"user=worker" not in node.call("CLIENT", "LIST"),
                "its connections are closed")


def test_concurrent_changes_of_one_user_all_count(shared):
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda n: set_user(shared.nodes[1 + n % 3], "many", f"~key{n}"), range(18)))
    assert len(shared.nodes[1].call("ACL", "GETUSER", "many")[7].split()) == 18


def test_the_typed_client_is_bound_by_its_user(shared):
    node = shared.nodes[2]
    set_user(node, "typed", "+@all", "~own:*", "%R~public:*")
    with sdb.Client(node.rpc, user="typed", password=PASSWORD) as client:
        watch = client.watch("own:")
        assert client.put("own:1", "v") and client.get("public:1") is None
        assert watch.next(20).key == b"own:1" and len(list(client.scan("own:"))) == 1
        for call in (lambda: client.get("other"), lambda: client.put("public:1", "v"),
                     lambda: list(client.scan("")), lambda: client.watch("o").next(20)):
            with denied():
                call()
        node.call("ACL", "SETUSER", "typed", "resetkeys")
        node.call("SET", "own:2", "v")
        with denied():
            watch.next(20)
        node.call("ACL", "SETUSER", "typed", "allkeys", "off")
        with pytest.raises(sdb.Error, match="NOAUTH"):
            client.get("own:1")
    with pytest.raises(sdb.Error, match="password is wrong"):
        sdb.Client(node.rpc, user="typed", password=PASSWORD).get("own:1")


def first_answer(cluster, node, *words):
    """Of a node that is starting."""
    while True:
        try:
            return node.call(*words, timeout=20)
        except ReplyError as error:
            return str(error)
        except ConnectionRefusedError:
            assert node.alive, cluster.tails()


def test_a_restart_opens_no_door(cluster_of):
    with cluster_of(3) as cluster:
        cluster.kill(3)
        cluster.wait_until_serving()
        set_user(cluster.nodes[1], "admin", "+@all", "~*")
        cluster.nodes[1].call("ACL", "SETUSER", "default", "off")
        late = cluster.nodes[3]
        cluster.launch(3)
        assert "NOAUTH" in first_answer(cluster, late, "SET", "k", "v")
        with pytest.raises(sdb.Error, match="password is wrong"):
            sdb.Client(late.rpc).get("k")
        assert late.cli("--user", "admin", "-a", PASSWORD, "exists", "k").split()[-1] == "0"

        # Alone, it can neither apply its log nor ask anybody.
        saved = late.data / "users"
        cluster.wait(lambda: saved.exists() and b"off" in saved.read_bytes(), "the users are saved")
        cluster.kill(1, 2, 3)
        cluster.launch(3)
        assert "NOAUTH" in first_answer(cluster, late, "CONFIG", "GET", "dir")
        assert connect(late, "admin").ping()

        cluster.kill(3)
        saved.write_bytes(saved.read_bytes().replace(b"off", b"on "))
        done = late.offline("--loglevel", "info")
        assert done.returncode == 1 and "'users' in the data folder is damaged" in done.stderr


def test_a_restarted_node_checks_a_readonly_read_over_groups(cluster_of):
    with cluster_of(3, groups=3) as cluster:
        settle(cluster)
        cluster.kill(3)
        cluster.wait_until_serving()
        cluster.nodes[1].call("ACL", "SETUSER", "default", "resetkeys", timeout=20)
        cluster.launch(3)
        first_answer(cluster, cluster.nodes[3], "PING")
        client = connect(cluster.nodes[3])
        client.readonly()
        with denied():
            client.mget("a", "b", "c", "d")


def test_a_cut_off_node_lets_no_former_administrator_back_in(cluster_of):
    with cluster_of(3, command_timeout_ms=20000) as cluster:
        leader, away = cluster.nodes[cluster.leader()], cluster.nodes[cluster.followers()[0]]
        attempts = {"deleted": "ACL SETUSER spare on nopass +@all", "demoted": "ACL DELUSER kept",
                    "kept": "ACL SETUSER welcome"}
        for name in (*attempts, "rotated"):
            set_user(leader, name, "+@all", "~*")
        clients = {name: away.client() for name in (*attempts, "rotated")}
        for name in attempts:
            clients[name].call("AUTH", name, PASSWORD)
        cluster.isolate(away.id)
        leader.call("ACL", "DELUSER", "deleted")
        leader.call("ACL", "SETUSER", "demoted", "-@admin")
        leader.call("ACL", "SETUSER", "kept", "-flushall")
        leader.call("ACL", "SETUSER", "rotated", "resetpass", ">another")
        cluster.wait(lambda: cluster.leader_seen_by(away) is None, "the node has lost its leader")
        assert clients["rotated"].call("AUTH", "rotated", PASSWORD) == "OK"
        assert "CLUSTERDOWN" in answer(clients["deleted"], "CONFIG SET requirepass mine".split())
        with ThreadPoolExecutor(3) as pool:
            replies = {name: pool.submit(answer, clients[name], command.split())
                       for name, command in attempts.items()}
            time.sleep(1.5)
            cluster.heal()
        assert "NOPERM" in replies["deleted"].result() and "NOPERM" in replies["demoted"].result()
        assert replies["kept"].result() == "OK"
        assert leader.call("ACL", "USERS") == [b"default", b"demoted", b"kept", b"rotated",
                                               b"welcome"]
        assert b"user=rotated" not in away.call("CLIENT", "LIST")
        with pytest.raises(ConnectionError):
            clients["rotated"].call("ACL", "WHOAMI")


def strangers_answers(cluster, node, *commands):
    """Each on a connection of its own, after READONLY and without a password."""
    def ask(command):
        client = node.client()
        answer(client, ["READONLY"])
        return str(answer(client, command.split()))

    first_answer(cluster, node, "PING")
    with ThreadPoolExecutor(len(commands)) as pool:
        return list(pool.map(ask, commands))


SHOW_DATA = ("GET k", "KEYS *", "OBJECT ENCODING k", "DEBUG DIGEST-VALUE k", "SUBSCRIBE news",
             "CLUSTER GETKEYSINSLOT 7629 9", "MONITOR", "CLIENT TRACKING ON BCAST")


def test_a_node_that_has_missed_a_change_of_users_shows_strangers_nothing(cluster_of):
    with cluster_of(3) as cluster:
        cluster.nodes[1].call("SET", "k", "v")
        cluster.wait_until_level()
        cluster.kill(3)
        cluster.wait_until_serving()
        cluster.nodes[1].call("ACL", "SETUSER", "default", "off", timeout=20)
        cluster.launch(3)
        for said in strangers_answers(cluster, cluster.nodes[3], *SHOW_DATA):
            assert "NOAUTH" in said


def test_a_new_node_serves_no_data_until_it_has_reached_its_cluster(cluster_of):
    with cluster_of(3, command_timeout_ms=2500) as cluster:
        node = cluster.nodes[3]
        cluster.kill(1, 2, 3)
        shutil.rmtree(node.data)
        cluster.launch(3)
        for said in strangers_answers(cluster, node, *SHOW_DATA):
            assert "CLUSTERDOWN" in said
        with pytest.raises(sdb.Error, match="timed out|no leader"):
            sdb.Client(node.rpc, timeout=3).get("k", consistency="stale")
        assert node.call("SUBSCRIBE", "+switch-master")[0] == b"subscribe"


def test_a_restarted_node_without_a_leader_serves_by_the_users_that_it_knew(cluster_of):
    with cluster_of(3) as cluster:
        node = cluster.nodes[3]
        node.call("MSET", "own", 1, "other", 2)
        set_user(node, "reader", "+@all", "~own")
        node.call("SAVE", timeout=20)
        cluster.kill(1, 2, 3)
        cluster.launch(3)
        first_answer(cluster, node, "PING")
        client = connect(node, "reader")
        client.readonly()
        assert client.get("own") == b"1"
        with denied():
            client.get("other")


def test_a_restored_node_knows_the_users_before_it_has_loaded_its_state(cluster_of, tmp_path):
    with cluster_of(1) as cluster:
        node = cluster.nodes[1]
        node.call("SET", "k", "v")
        node.call("ACL", "SETUSER", "default", "off")
        node.cli("cluster", "backup", tmp_path / "backup")
        cluster.kill(1)
        shutil.rmtree(node.data)
        assert node.offline("restore", "--from", tmp_path / "backup").returncode == 0
        assert b"off" in (node.data / "users").read_bytes()
        cluster.launch(1)
        for said in strangers_answers(cluster, node, *SHOW_DATA, "CONFIG GET dir"):
            assert "NOAUTH" in said


@pytest.mark.parametrize("rule", ["alldbs", "(alldbs)", "-hgetdel", "-@array", "+@array", "+vadd",
                                  "-cluster|flushslots", "+json.get", "-@of-a-later-server"])
def test_a_rule_of_a_newer_server_changes_no_right(shared, rule):
    node = shared.nodes[1]
    set_user(node, "newer", "resetkeys", "-@all", "+get", "~*", rule)
    client = connect(shared.nodes[2], "newer")
    assert client.get("k") is None
    with denied():
        client.set("k", "v")


@pytest.mark.parametrize("rule", ["db=0", "resetdbs", "(db=0)", "+nosuch", "-flushal", "-flsuhall",
                                  "-@dangerus", "-@al", "-config|sett", "-", "-get|"])
def test_a_rule_that_would_not_restrict_as_meant_is_refused(shared, rule):
    with pytest.raises(ReplyError, match="Error in ACL SETUSER modifier"):
        set_user(shared.nodes[1], "refused", "+@all", rule)


def test_a_condition_that_is_denied_behind_auth_discards_its_transaction(shared):
    set_user(shared.nodes[1], "writer", "+@all", "~own")
    client = shared.nodes[2].client()
    for command in ("MULTI", f"HELLO 2 AUTH writer {PASSWORD}", "SYNCHRODB.REQUIRE pin VALUE 1",
                    "SET own 1"):
        client.call(*command.split())
    assert "EXECABORT" in answer(client, ["EXEC"])
    assert client.call("GET", "own") is None


@pytest.mark.parametrize("rules, command", [
    ("&* +publish", "PUBLISH +switch-master m"), ("%W~* +@all", "DELEX pin IFEQ 1"),
    ("~* +@transaction", "SYNCHRODB.REQUIRE pin VALUE 1"),
    ("~* +@read -@keyspace", "SYNCHRODB.SCAN 0 a z 9")])
def test_rules_copied_from_redis_cover_what_it_lacks(shared, rules, command):
    set_user(shared.nodes[1], "copied", "resetkeys", "-@all", *rules.split())
    with denied():
        connect(shared.nodes[1], "copied").execute_command(*command.split())


def test_backups_and_logs_hold_only_hashes(sharded, cluster_of, tmp_path):
    node, backup = sharded.nodes[1], tmp_path / "backup"
    node.call("CONFIG", "SET", "slowlog-log-slower-than", 0, "loglevel", "trace")
    set_user(node, "reader", "+@read", "~*")
    connect(node, "reader")
    node.cli("cluster", "backup", backup)
    assert hashlib.sha256(PASSWORD.encode()).hexdigest().encode() in backup.read_bytes()
    assert PASSWORD not in str(node.call("SLOWLOG", "GET", 100))
    sharded.kill(1)
    for file in (backup, *node.folder.rglob("*")):
        assert file.is_dir() or PASSWORD.encode() not in file.read_bytes(), file

    restored = cluster_of(1)
    assert restored.nodes[1].offline("restore", "--from", backup).returncode == 0
    with restored, denied():
        connect(restored.nodes[1], "reader").set("k", "v")


def test_requirepass_is_the_default_users_password_until_it_has_others(cluster_of):
    with cluster_of(1, requirepass="first") as cluster:
        def accepted():
            return [password for password in ("first", "second", "third")
                    if first_answer(cluster, cluster.nodes[1], "AUTH", password) == "OK"]

        admin = redis.Redis(port=cluster.nodes[1].port, password="first",
                            single_connection_client=True)
        admin.execute_command("ACL SETUSER default -flushall")
        admin.config_set("requirepass", "second")
        assert accepted() == ["second"]
        admin.execute_command("ACL SETUSER default >third")
        assert accepted() == ["second", "third"]
        admin.execute_command("ACL SETUSER default <second")
        assert accepted() == ["third"]
        with pytest.raises(redis.ResponseError, match="would have no effect"):
            admin.config_set("requirepass", "first")
