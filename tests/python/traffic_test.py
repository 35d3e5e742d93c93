"""What is said on a connection becomes events, however it is split, and without passwords."""

import base64
import pickle
import random
import struct
import sys
import tracemalloc

import pytest
from support.resp import encode
from synchrodb._core import Unsupported
from synchrodb.apps.excerpts import excerpt
from synchrodb.apps.transcript import Event, fold_transactions, history_events
from synchrodb.display.passwords import Passwords
from synchrodb.traffic.log import TrafficLog

SECRET = b"hunter2xyz"
SECOND = 10**9


def feed(script, piece=10**9, known=None):
    """A script's steps are a second apart. Each begins with > if it is sent, or else with <."""
    events = []
    log = TrafficLog(events, "shop", "db", known or Passwords())
    for second, step in enumerate(script):
        for at in range(1, len(step), piece):
            (log.sent if step[:1] == b">" else log.received)(second * SECOND, step[at:at + piece])
    return log, events


def play(*script, known=None):
    """The events of a connection that then breaks. They must not depend on the pieces."""
    whole, split = feed(script, known=known), feed(script, piece=1)
    for log, _ in whole, split:
        log.ended(len(script) * SECOND, "reset")
    assert whole[1] == split[1]
    assert SECRET.decode() not in repr(whole[1])
    return whole[1]


def told(events):
    return [event.text + f" -> {event.reply}" * (event.kind == "command") for event in events]


def request(line, body=b"", headers=b""):
    return b"%b HTTP/1.1\r\nHost: a\r\n%bContent-Length: %d\r\n\r\n%b" % (
        line, headers, len(body), body)


def response(status, body=b"", headers=b""):
    return b"HTTP/1.1 %d X\r\n%bContent-Length: %d\r\n\r\n%b" % (status, headers, len(body), body)


def chunk(data):
    return b"%x\r\n%b\r\n" % (len(data), data)


def pg(kind, body=b""):
    return kind + struct.pack("!I", len(body) + 4) + body


def values(*items):
    return struct.pack("!H", len(items)) + b"".join(
        struct.pack("!I", len(item)) + item for item in items)


def columns(**oids):
    return pg(b"T", struct.pack("!H", len(oids)) + b"".join(
        name.encode() + struct.pack("!7xI8x", oid) for name, oid in oids.items()))


def error(severity, code, text):
    return pg(b"E", b"V%b\0C%b\0M%b\0\0" % (severity, code, text))


def done(tag):
    return pg(b"C", tag + b"\0")


def query(sql, answer=None, status=b"I"):
    return [b">" + pg(b"Q", sql + b"\0"), *([b"<" + answer + pg(b"Z", status)] if answer else [])]


def execute(name, *parameters, binary=0):
    formats = struct.pack("!HH", 1, binary)
    return pg(b"B", b"\0%b\0" % name + formats + values(*parameters) + formats) + pg(b"E", bytes(5))


CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
SSL_REQUEST = b">" + pg(b"", b"\x04\xd2\x16\x2f")
STARTUP = b">" + pg(b"", b"\0\3\0\0user\0al\0database\0shop\0\0")
LOGIN = [STARTUP, b"<" + pg(b"R", b"\0\0\0\3"), b">" + pg(b"p", SECRET + b"\0"),
         b"<" + pg(b"R", bytes(4)) + pg(b"Z", b"I")]
BEGIN = query(b"BEGIN", done(b"BEGIN"), b"T")
SYNC, BOUND, READY = pg(b"S"), pg(b"2"), pg(b"Z", b"I")
PREPARED = [
    *LOGIN, b">" + pg(b"P", b"s\0SELECT * FROM t WHERE id = $1\0\0\0") + pg(b"D", b"Ss\0") + SYNC,
    b"<" + pg(b"1") + pg(b"t", struct.pack("!HI", 1, 23)) + columns(id=21, paid=16) + READY,
    b">" + execute(b"s", b"\0\0\0\7", binary=1) + SYNC,
    b"<" + BOUND + pg(b"D", values(b"\0\7", b"\1")) + done(b"SELECT 1") + READY]
PIPELINE = [
    b">" + request(b"POST /pay", b'{"order": 7}', b"Idempotency-Key: k1\r\n")
    + request(b"HEAD /a") + request(b"GET /b") + request(b"GET /c"),
    b"<" + response(100) + CHUNKED + chunk(b'{"ok": ') + chunk(b"true}") + chunk(b"")
    + response(200, b"four")[:-4] + response(503, b"\x1f\x8b\0") + response(200, b"cut short")[:-1]]


def test_http_pairs_a_pipeline_with_its_replies():
    events = play(*PIPELINE)
    assert told(events) == ['POST /pay Idempotency-Key: k1 {"order": 7} -> 200 {"ok": true}',
                            "HEAD /a -> 200", "GET /b -> 503 (3 bytes)", "GET /c -> None"]
    assert [(each.error, each.note) for each in events[2:]] == [(True, ""), (False, "reset")]
    assert {(each.peer, each.protocol, each.connection) for each in events} == {("db", "http", 1)}
    assert [history_events(events)[0][name] for name in ("f", "key", "value")] == [
        "post", "/pay", '{"order": 7}']


def test_only_a_reply_without_a_length_ends_with_its_connection():
    [event] = play(b">GET / HTTP/1.0\r\n\r\n", b"<HTTP/1.0 200 OK\r\n\r\nhello")
    assert (event.reply, event.note) == ("200 hello", "")
    [event] = play(b">" + request(b"GET /"), b"<" + CHUNKED + chunk(b"hello"))
    assert (event.reply, event.note) == (None, "reset")


@pytest.mark.parametrize("target, expected", [
    (b"/v3/watch", ["GET /v3/watch -> 200", "one", "two"]),
    (b"/log", ["GET /log -> 200 one", "two"])])
def test_a_stream_has_messages(target, expected):
    events = play(b">" + request(b"GET " + target), b"<" + CHUNKED + chunk(b"one\n"),
                  b"<" + chunk(b"two\n"))
    assert told(events) == expected
    assert (events[0].end, events[0].note) == (SECOND, "its stream has ended: reset")


def test_an_upgrade_or_malformed_http_goes_on_as_another_protocol():
    events = play(b">" + request(b"GET /ws"), b"<" + response(101) + b"\x81\x05hello", b">bye\n")
    assert told(events) == ["GET /ws -> 101", "hello (7 bytes)", "bye -> None"]
    _, events = feed([b">" + request(b"GET /"), b"<what?\r\n\r\n"])
    assert told(events) == ["GET / -> what?"]


def test_http_shows_no_credentials_and_learns_them():
    known = Passwords()
    headers = b"Authorization: Basic %b\r\nCookie: a=b; id=session-77\r\n" % base64.b64encode(
        b"al:basic-word")
    events = play(b">" + request(b"POST /in?password=" + SECRET, b"a=1&pwd=" + SECRET, headers),
                  b"<" + response(200, b'{"a": {"access_token": "%b"}}' % SECRET), known=known)
    assert told(events) == ["POST /in?password=(password) a=1&pwd=(password) -> "
                            '200 {"a": {"access_token": "(password)"}}']
    assert known.mask("basic-word session-77 hunter2xyz") == " ".join(["(password)"] * 3)


def test_http_names_its_missing_package(monkeypatch):
    monkeypatch.setitem(sys.modules, "h11", None)
    monkeypatch.delitem(sys.modules, "synchrodb.traffic.http", raising=False)
    with pytest.raises(Unsupported, match="python3-h11"):
        feed([b">" + request(b"GET /")])


def test_a_login_to_postgres_is_routine():
    known = Passwords()
    events = play(SSL_REQUEST, b"<N", *LOGIN, *query(b"SET x = 1", done(b"SET")), known=known)
    assert told(events) == ["SSLRequest -> no", "connect user=al database=shop -> ok",
                            "SET x = 1 -> SET"]
    assert all(event.is_handshake for event in events)
    assert known.mask(SECRET.decode()) == "(password)"
    [refused] = play(STARTUP, b"<" + error(b"FATAL", b"57P03", b"starting up"))
    assert (refused.reply, refused.error) == ("57P03 starting up", True)


def test_tls_is_told_once():
    events = play(SSL_REQUEST, b"<S", b">\x16\3\1\0\5\1name", b"<\x16\3\3abc", b">\x17\3\3abc")
    assert told(events)[1:] == ["TLS: encrypted -> (6 bytes)", "(6 bytes) -> None"]
    assert [event.routine for event in events] == [True, False, True]


def test_statements_carry_the_number_of_their_transaction():
    row = columns(id=23, state=25) + pg(b"D", values(b"7", b"new")) + done(b"SELECT 1")
    events = play(*LOGIN, *BEGIN, *query(b"SELECT * -- all\n  FROM orders", row, b"T"),
                  *query(b"UPDATE orders SET a = 1", error(b"ERROR", b"40001", b"no"), b"E"),
                  *query(b"COMMIT", done(b"ROLLBACK")), *query(b"SELECT f()", row), *BEGIN)[1:]
    assert told(events) == [
        "BEGIN -> BEGIN", "SELECT * FROM orders -> SELECT 1: (7, 'new')",
        "UPDATE orders SET a = 1 -> 40001 no", "COMMIT -> ROLLBACK",
        "SELECT f() -> SELECT 1: (7, 'new')", "BEGIN -> BEGIN",
        "its open transaction is rolled back, since the connection has ended"]
    assert [event.transaction for event in events] == [2, 2, 2, 2, 0, 7, 7]
    assert [event.error for event in events[:5]] == [False, False, True, True, False]
    assert events[2].words[:2] == ("UPDATE", "orders") and not events[1].is_handshake


def test_a_commit_without_a_reply_is_not_said_to_be_rolled_back():
    assert told(play(*LOGIN, *BEGIN, *query(b"COMMIT")))[-1] == "COMMIT -> None"


def test_a_prepared_statement_shows_its_binary_values():
    assert told(play(*PREPARED))[-1] == "SELECT * FROM t WHERE id = 7 -> SELECT 1: (7, true)"


def test_an_error_skips_the_rest_of_a_pipeline():
    events = play(*PREPARED, b">" + execute(b"s", b"1") + execute(b"s", b"2") + SYNC,
                  b"<" + BOUND + error(b"ERROR", b"22012", b"zero") + READY,
                  b">" + execute(b"s", b"3") + SYNC,
                  b"<" + BOUND + done(b"SELECT 0") + error(b"ERROR", b"23505", b"twice") + READY)
    assert [(event.reply, event.error) for event in events[-3:]] == [
        ("22012 zero", True), ("skipped after an error", True), ("SELECT 0; 23505 twice", True)]


def test_copy_is_summarised_and_postgres_may_speak_unasked():
    events = play(*LOGIN, *query(b"COPY t FROM STDIN"), b"<" + pg(b"G", bytes(3)),
                  b">" + pg(b"d", b"1\n2\n") + pg(b"c"), b"<" + done(b"COPY 2") + READY,
                  b"<" + pg(b"A", b"\0\0\0\1jobs\0go\0") + error(b"FATAL", b"57P01", b"bye"))
    assert told(events)[1:] == ["COPY t FROM STDIN -> COPY 2 (4 bytes)", "NOTIFY jobs, 'go'",
                                "FATAL 57P01 bye"]


@pytest.mark.parametrize("sql", [
    b"ALTER ROLE al PASSWORD '%b'", b"ALTER ROLE al PASSWORD $x$%b$x$",
    b"ALTER ROLE al PASSWORD E'a\\'%b'", b"INSERT INTO users (password) VALUES ('%b')",
    b"CREATE SUBSCRIPTION s CONNECTION 'host=a password=%b'", b"SELECT f('postgres://a:%b@db')"])
def test_a_statement_shows_no_password(sql):
    assert "(password)" in play(*LOGIN, *query(sql % SECRET))[1].text


def test_parameters_and_columns_show_no_password():
    events = play(*LOGIN, b">" + pg(b"P", b"\0UPDATE u SET password = $1 RETURNING *\0\0\0")
                  + pg(b"D", b"S\0") + execute(b"", SECRET) + SYNC,
                  b"<" + pg(b"1") + columns(password=25) + BOUND + pg(b"D", values(SECRET))
                  + done(b"UPDATE 1") + READY)
    assert told(events)[1:] == [
        "UPDATE u SET password = '(password)' RETURNING * -> UPDATE 1: ('(password)')"]


OTHER = [b"<INFO {}\r\n", b">PUB a 2\r\nhi\r\n", b">\1\0\6orders\0\x09{\"id\": 7}\xce",
         b"<+OK\r\n", b"<\x08\0\0\xce", b">SUB a 1\r\n"]


def test_other_protocols_show_what_is_printable():
    events = play(*OTHER)
    assert told(events) == ["INFO {}", "PUB a 2 -> ", 'orders {"id": 7} (21 bytes) -> +OK',
                            "(4 bytes)", "SUB a 1 -> None"]
    assert [event.text for event in events if event.routine] == ["(4 bytes)"]
    assert [event.text for event in events if event.note] == ["SUB a 1"]


@pytest.mark.parametrize("script", [
    [b">\1\0\0\x05PLAIN\0\0\0\x10\0guest\0%b\x05en_US\xce"], [b">\0\0\0\x10\0al\0%b"],
    [b">\x08AMQPLAIN\0\x05LOGINS\0\2al\x08PASSWORDS\0\x0a%b"], [b">a1 LOGIN al %b\r\n"],
    [b">\x10\x20\0\4MQTT\4\xc2\0<\0\2id\0\2al\0\x0a%b"], [b">PASS %b\r\n"], [b">AU", b">TH %b\r\n"],
    [b">AUTH LOGIN\r\n", b"<334 VXNlcm5hbWU6\r\n", b">YWw=\r\n", b"<334 UGFz\r\n", b">%b\r\n"],
    [b'>CONNECT {"user":"al","pass":"%b"}\r\n'], [b">\0\0\0\6digest\0\0\0\x0dal:%b"],
    [b">\x10saslStart\0\1\0\0\0\5payload\0%b\0"], [b">open amqp://al:%b@mq/\n"],
    [b">set password=%b\n"], [b'<{"password": "%b"}\n'], [b"<Password: ", b">%b\n"]])
def test_nothing_is_shown_after_a_word_that_announces_credentials(script):
    assert play(*(step.replace(b"%b", SECRET) for step in script))


REDIS = [b">" + encode("MULTI") + encode("INCR", "a") + encode("EXEC"),
         b"<+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"]


def test_only_transactions_of_redis_are_folded():
    [row] = fold_transactions(play(*REDIS))
    assert (row.text, row.peer, row.protocol) == ("MULTI; INCR a; EXEC", "db", "redis")
    events = play(b">" + request(b"MULTI /") + request(b"EXEC /"))
    assert fold_transactions(events) == events


@pytest.mark.parametrize("script", [REDIS, PREPARED, [b">" + request(b"GET /"),
                                                      b"<" + response(200)]])
def test_a_known_protocol_tells_whether_more_may_come(script):
    log, _ = feed(script[:-1])
    assert log.owes_replies and log.expects_more and log.awaited.reply is None
    log, _ = feed(script)
    assert not (log.owes_replies or log.expects_more or log.awaited)


def test_an_event_of_an_older_pickle_has_the_new_fields():
    event = pickle.loads(b"csynchrodb.apps.transcript\nEvent\n)\x81(Vkind\nVcommand\n"
                         b"Vwords\n(VHELLO\ntdb.")
    assert type(event) is Event and event.is_handshake
    assert (event.peer, event.protocol, event.routine, event.transaction) == ("", "redis", False, 0)


@pytest.mark.parametrize("script", [
    [b">*1\r\n$2000000000\r\n"], [*LOGIN, b">Q\x7f\xff\xff\xff"], [b">\1"],
    [b">PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 2000000000\r\n\r\n"]])
def test_a_huge_message_is_not_kept(script):
    log, _ = feed(script)
    piece = b"x" * 2**20
    tracemalloc.start()
    for _ in range(8):
        log.sent(0, piece)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < len(piece)


def test_redis_goes_on_after_a_long_value():
    _, events = feed([b">" + encode("SET", "a", "x" * 200_000) + encode("GET", "b")], piece=999)
    assert [event.words[:2] for event in events] == [("SET", "a"), ("GET", "b")]


@pytest.mark.parametrize("script", [PIPELINE, PREPARED + BEGIN, REDIS, OTHER])
def test_mutated_bytes_never_raise(script):
    draw = random.Random(1)
    for _ in range(500):
        steps = [bytearray(step) for step in script + draw.sample(script, 2)]
        for step in draw.choices(steps, k=draw.randint(1, 4)):
            at = draw.randint(1, len(step))
            step[at:at + draw.choice([0, 1, 1, 1, 5])] = draw.randbytes(draw.choice([0, 1, 1, 1]))
        log, events = feed(map(bytes, steps), piece=draw.choice([7, 10**9]))
        log.ended(99 * SECOND, "reset")
        assert all(event.end is not None for event in events if event.kind == "command")
        history_events(fold_transactions(events))


@pytest.mark.parametrize("script, how, after, expected", [
    ([b">" + request(b"GET /"), b"<" + response(200), b">" + request(b"GET /")], "ended", 0,
     "db closed the connection, which had been idle for 1.000 s; it may have run"),
    ([b">" + request(b"GET /")], "reset", 5, "a reset broke the connection to db; it may have run"),
    ([b">" + request(b"GET /"), b"<" + response(200)], "ended", 3,
     "db closed the connection, which had been idle for 3.000 s"),
    ([b">" + request(b"GET /"), b"<" + response(200)], "ended", 0, "GET /"),
    ([], "refused", 0, "db refused the connection")])
def test_a_connection_that_breaks_is_told_unless_it_ends_right_after_a_reply(
        script, how, after, expected):
    log, events = feed(script)
    log.broke((len(script) - 1 + after) * SECOND, how)
    assert (events[-1].note or events[-1].text) == expected


def test_a_late_message_is_not_the_reply_to_an_acknowledgement():
    assert told(feed([b">\1\2\3", b"<next job\n"])[1]) == ["(3 bytes) -> ", "next job"]


def test_an_excerpt_has_the_transactions_that_name_what_the_failure_names():
    def statement(number, text, transaction):
        return Event("command", number, text, "shop", words=(text,), end=number, reply="UPDATE 1",
                     protocol="postgres", transaction=transaction)

    events = [statement(10 * job + step, text, job) for job in range(1, 99) for step, text in
              enumerate(["BEGIN", f"UPDATE 'job-{job}'", f"DELETE 'job-{job}'", "COMMIT"])]
    shown = [row for row in excerpt(events, "job-7 ran 1 time too often") if isinstance(row, Event)]
    assert shown[:-2] == events[23:30] and shown[-2:] == events[-2:]
