"""Applications over many seeds."""

import pytest
import synchrodb as sdb
from app_test import digests_in_a_fresh_interpreter
from classic_bugs import BUGS

SEEDS = 1_000


@pytest.mark.parametrize("make", [make for make, _, _ in BUGS])
def test_a_corrected_program_passes(make):
    assert sdb.campaign(make(fixed=True), range(SEEDS)).causes == {}


def test_runs_repeat_in_fresh_interpreters():
    one, other = (digests_in_a_fresh_interpreter(SEEDS, hash_seed) for hash_seed in (1, 2))
    assert one == other and len(set(one)) == SEEDS
