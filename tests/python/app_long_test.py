"""Applications over many seeds."""

import pytest
import redis
import synchrodb as sdb
from app_test import digests_in_a_fresh_interpreter
from classic_bugs import BUGS, PROGRAMS

SEEDS = 1_000


@pytest.mark.parametrize("make", [make for make, _, _ in BUGS])
def test_a_corrected_program_passes(make):
    assert sdb.campaign(make(fixed=True), range(SEEDS)).causes == {}


def test_redis_py_swaps_replies_in_version_4_4_2_and_not_in_debians():
    app = sdb.App(processes=[PROGRAMS / "swapped_reply.py"])
    done = sdb.campaign(sdb.Test(workload=app, nemesis=sdb.nemesis.app_swarm()), range(100))
    swaps = redis.VERSION == (4, 4, 2)
    assert list(done.causes) == ["AssertionError at swapped_reply.py:17"] * swaps


def test_runs_repeat_in_fresh_interpreters():
    one, other = (digests_in_a_fresh_interpreter(SEEDS, hash_seed) for hash_seed in (1, 2))
    assert one == other and len(set(one)) == SEEDS
