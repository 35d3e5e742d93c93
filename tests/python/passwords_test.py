"""No password reaches the output, the pages or the store, and a pickle is its owner's alone."""

import hashlib
import stat
import threading
import urllib.error
import urllib.request
from pathlib import Path

import pytest
import synchrodb as sdb
from app_deployed_test import write  # noqa: F401 (a fixture)
from support.resp import encode
from synchrodb.__main__ import main
from synchrodb.backends.needs import need, with_arguments
from synchrodb.display.passwords import Passwords, without_passwords
from synchrodb.report.server import StoreServer
from synchrodb.traffic.resp import ConnectionLog

# flake8: noqa: F811
SECRET = "t0p s3cret/" + "x" * 70  # longer than an event shows, and changed by quoting
HASH = hashlib.sha256(b"pw").hexdigest()


def exchanged(command, reply=b"+OK\r\n"):
    events = []
    connection = ConnectionLog(events, "p")
    connection.sent(0, encode(*command.split()), "main", None)
    connection.received(1, reply)
    return events[0]


@pytest.mark.parametrize("command", [
    "AUTH pw", "auth shop pw", "HELLO 3 AUTH shop pw SETNAME n", "HELLO 3 SETNAME n AUTH shop pw",
    "ACL SETUSER shop on >pw <pw #pw !pw allkeys +get",
    "CONFIG SET port 1 requirepass pw masterauth pw",
    "config set cluster-secret pw tls-key-file-pass pw", "MIGRATE db 1 auth 0 5 COPY AUTH pw",
    "MIGRATE db 1 k 0 5 AUTH2 shop pw KEYS a", "SENTINEL SET master auth-pass pw",
    "SENTINEL CONFIG SET sentinel-pass pw"])
def test_a_command_loses_its_passwords_and_nothing_else(command):
    assert exchanged(command).text == command.replace("pw", "(password)")


@pytest.mark.parametrize("command, reply, shown", [
    ("CONFIG GET *", encode("hz", "1", "requirepass", "pw"), "[hz, 1, requirepass, (password)]"),
    ("CONFIG GET *", b"%1\r\n+masterauth\r\n+pw\r\n", "[masterauth, (password)]"),
    ("EXEC", b"*1\r\n" + encode("requirepass", "pw"), "[[requirepass, (password)]]"),
    ("ACL GENPASS", b"$2\r\npw\r\n", "(password)"),
    ("ACL LIST", encode(f"user a on #{HASH}"), "['user a on #(password)']"),
    ("ACL GETUSER a", b"*2\r\n+passwords\r\n" + encode(HASH), "[passwords, [(password)]]"),
    ("ACL SETUSER a <pw", b"-ERR modifier '<pw': no\r\n", "ERR modifier '(password)': no"),
    ("GET url", b"+redis://a:%b@db\r\n" % (b"pw" * 40), "redis://a:(password)@db"),
    ("HGETALL form", encode("secret", "a value"), "[secret, 'a value']")])
def test_a_reply_loses_its_passwords(command, reply, shown):
    assert exchanged(command, reply).reply == shown


@pytest.mark.parametrize("text", [
    "rediss://:pw@db:1/0", "unix:///s?db=0&password=pw", "redis-server --requirepass pw --port 1",
    "x --cluster-secret=pw", "redis-cli -p 1 -a pw ping", "redis-cli('-a', 'pw')",
    "shop('--db-password', 'pw')", "Redis(options={'masterauth': 'pw'})", 'Redis(password="pw")',
    '>>> requirepass "pw"', "PGPASSWORD=pw psql", "psql 'host=db password=pw'", "password=pw user=x",
    "GET /a?token=pw"])
def test_a_text_loses_its_password_once(text):
    assert without_passwords(without_passwords(text)) == text.replace("pw", "(password)")


@pytest.mark.parametrize("text", [
    "redis://db:6379/0 and a@b", "ls -a /", "password=os.environ['P']", "the password 'is' wrong",
    "--tls-auth-clients no", "--requirepass --port", "bypass='x'", "token='fence-1'"])
def test_other_texts_stay(text):
    assert without_passwords(text) == text


def test_the_environment_tells_passwords_that_no_command_carries(monkeypatch):
    monkeypatch.setenv("PAYMENTS_TOKEN", "tok_4711")
    monkeypatch.setenv("DATABASE_URL", "postgres://shop:k%2Fjh44f@db/shop")
    assert Passwords().mask("got tok_4711 and k/jh44f") == "got (password) and (password)"


def test_nothing_that_a_failure_leaves_has_its_password(write, tmp_path, capsys):
    (tmp_path / "key").write_text(SECRET)
    file = write("""
        key = open("key").read()
        print("starting with", key)
        r.set("copy", key)
        r.execute_command("AUTH", "default", "literal-9")
        r.pipeline(False).execute_command("ACL", "SETUSER", "x", ">" + key, "nonsense").execute()
        """)
    assert main(["app", file, "--seed=0", "--faults=none", "--", "--password", "flag-77"]) == 1
    stored = {path.name: path.read_bytes().decode(errors="replace")
              for path in Path("store").rglob("*") if path.is_file() and path.suffix != ".pickle"}
    assert {"explanation.html", "history.jsonl", "plan.json"} <= stored.keys()
    for name, text in {**stored, "output": "".join(capsys.readouterr())}.items():
        assert not any(each in text for each in ("s3cret", "literal-9", "flag-77")), name
    assert "SET copy" in stored["explanation.html"]


def test_the_options_of_servers_are_masked():
    system = sdb.Nats(3, options={"password": "hunter22"})
    for text in (repr(sdb.Test(nodes=3, system=system)),
                 need("application", with_arguments("sell", "redis://:hunter22@db"))):
        assert "(password)" in text and "hunter22" not in text


def test_a_server_that_cannot_start_is_named_without_its_password():
    with pytest.raises(sdb.ClusterError, match="--requirepass") as raised:
        with sdb.LocalCluster(1, options={"requirepass": "hunter 22", "no-such-option": 1}):
            pass
    assert "hunter" not in str(raised.value)


def test_an_entry_with_a_pickle_is_its_owners_alone(tmp_path):
    store = sdb.Store(tmp_path)
    plain = store.save(sdb.Test(nodes=1, time_limit=1).simulate(1))
    entry = store.save(sdb.Test(nodes=1, time_limit=1, workload=sdb.workloads.bank()).simulate(1))
    pickle, = entry.path.glob("*.pickle")
    assert [stat.S_IMODE(path.stat().st_mode) for path in (plain.path, entry.path, pickle)] == [
        0o755, 0o700, 0o600]

    with StoreServer(store, port=0) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        get = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
        files = f"{server.url}{entry.path.relative_to(tmp_path)}/files"
        assert get(f"{files}/plan.json").status == 200
        with pytest.raises(urllib.error.HTTPError, match="404"):
            get(f"{files}/{pickle.name}")
        server.shutdown()
