"""WATCH sees a write that is undone, EVAL_RO caches its script, and OBJECT IDLETIME is refused."""

import hashlib

import pytest

from support.resp import ReplyError

# With three groups, these are in three different ones.
KEYS = ("{b}seat", "{c}seat", "{a}seat")


@pytest.mark.parametrize("watched", KEYS)
@pytest.mark.parametrize("written", [KEYS[:1], KEYS[1:2], KEYS])
def test_a_seat_that_is_taken_and_given_back_aborts_a_booking(shared, watched, written):
    with shared.nodes[1].client() as booker, shared.nodes[2].client() as rival:
        def book():
            sets = [("SET", f"{key}:booked", 1) for key in written]
            return booker.pipeline([("MULTI",), *sets, ("EXEC",)])[-1]

        booker.call("WATCH", watched)
        rival.call("SADD", watched, "rival")
        rival.call("SREM", watched, "rival")
        assert book() is None

        booker.call("WATCH", watched)
        rival.pipeline([("SET", watched + ":other", 1), ("DEL", watched + ":other")])
        assert book() == ["OK"] * len(written)


def test_every_node_and_group_finds_the_script_of_a_read_only_call(shared):
    script = "return redis.call('strlen', KEYS[1]) + 40"
    sha = hashlib.sha1(script.encode()).hexdigest()
    for node in shared.nodes.values():
        with node.client() as client:
            assert client.pipeline([("SCRIPT", "FLUSH"), ("EVAL_RO", script, 1, KEYS[1]),
                                    ("EVAL_RO", script, 1, KEYS[1])]) == ["OK", 40, 40]
        for other, key in zip(shared.nodes.values(), KEYS, strict=True):
            assert other.call("EVALSHA_RO", sha, 1, key) == 40
            assert other.call("SCRIPT", "EXISTS", sha) == [1]
        assert node.call("EVALSHA", sha, 1, KEYS[0]) == 40


def test_the_idle_time_of_a_key_is_refused(shared):
    with shared.nodes[1].client() as client:
        assert client.call("OBJECT", "IDLETIME", "k") is None
        client.call("SET", "k", 1)
        with pytest.raises(ReplyError, match="not supported"):
            client.call("OBJECT", "IDLETIME", "k")
