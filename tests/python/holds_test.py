"""Holds bring out the races of unmodified programs, and convict no correct one."""

import pytest
import synchrodb as sdb
from racy_servers import COMPILERS, compiled, racing
from synchrodb.guests import traced

pytestmark = pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())
RACES = [pytest.param(language, race, seconds, marks=[pytest.mark.long] * (seconds > 6))
         for seconds, languages in ((6, ("c", "go")), (30, COMPILERS)) for language in languages
         for race in ("lost-update", "check-then-act")]


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("races")
    return lambda language: compiled(language, folder)


def first_failure(test):
    return next(run for seed in range(30) if (run := test.simulate(seed)).verdict == "violation")


@pytest.mark.parametrize("language, race, seconds", RACES)
def test_a_race_is_found_shrunk_and_named(programs, language, race, seconds):
    run = first_failure(racing(programs(language), race, seconds=seconds))
    shrunk = run.shrink(max_runs=25)
    assert 1 <= len(shrunk.plan.faults) <= 3
    assert {action.fault for action in shrunk.plan.faults} == {"hold-at"}
    told = [line for line in shrunk.explain().text.splitlines() if "a thread is held" in line]
    assert told and all(" ms in " in line for line in told), told
    if race == "lost-update":
        assert any("add" in line and f"server.{language}:" in line for line in told), told
    assert shrunk.run.without("hold-at").ok


@pytest.mark.parametrize("language, race, seconds", RACES)
def test_a_corrected_twin_passes(programs, language, race, seconds):
    test = racing(programs(language), race, is_corrected=True, seconds=seconds)
    for seed in range(200 if seconds > 6 else 2):
        run = test.simulate(seed)
        assert run.ok and run.faults["hold-at-random"]["effective"] > 0, run.detail


def test_the_holds_that_have_struck_give_the_same_history(programs):
    run = racing(programs("go"), "check-then-act", is_corrected=True, seconds=4).simulate(1)
    listed = run.test.simulate(plan=run.plan.replace(faults=run.details.holds))
    assert listed.faults["hold-at"]["effective"] == len(run.details.holds) > 10
    assert listed.history == run.history and run.again().digest == run.digest


def test_holds_end_with_their_fault(programs):
    nemesis = sdb.nemesis.holds(at=1, lasting=1, per_second=200, hold_us=1_000)
    run = racing(programs("c"), "lost-update", True, seconds=4, nemesis=nemesis).simulate(1)
    times = [action.at for action in run.details.holds]
    assert 10 < len(times) <= 300 and 0.999 < min(times) and max(times) < 2


@pytest.mark.parametrize("site", ["server-c+0x1", "server-c+0x" + "f" * 20, "server-c", "+0x"])
def test_a_site_that_the_program_lacks_never_strikes(programs, site):
    test = racing(programs("c"), "lost-update", seconds=2)
    hold = sdb.FaultAction(fault="hold-at", nodes=[0], action=site)
    run = test.simulate(plan=test.plan(1).replace(faults=[hold]))
    assert run.ok and run.faults["hold-at"]["effective"] == 0


def test_a_machine_of_an_application_is_held(programs):
    server = sdb.Machine([programs("c"), "7000", "lost-update"], name="db")
    app = sdb.App(processes=[add_ones] * 3, machines=[server], check=expect_sum)
    nemesis = sdb.nemesis.holds(targets="db", per_second=200)
    test = sdb.Test(workload=app, time_limit=20, nemesis=nemesis, system=sdb.Redis())
    shrunk = first_failure(test).shrink(max_runs=12)
    assert "in db, a thread is held for 20 ms in add at server.c:" in shrunk.explain().text


def add_ones():
    import time

    from racy_servers import CounterClient

    client = CounterClient("db:7000", 5)
    for _ in range(20):
        client.increment("", 1)
        time.sleep(0.01)


def expect_sum():
    from racy_servers import CounterClient

    assert CounterClient("db:7000", 5).read("", "") == "60"


def test_programs_see_the_cores_of_the_plan():
    script = ("test $(nproc)$(getconf _NPROCESSORS_ONLN)$(grep -c ^processor /proc/cpuinfo) = 222"
              ' && redis-cli -u "$REDIS_URL" ping')
    test = sdb.Test(workload=sdb.App(processes=[sdb.Program("sh", "-c", script)]), time_limit=5,
                    system=sdb.Redis())
    assert test.simulate(plan=test.plan(0).replace(options={"cores": 2})).ok
    assert test.simulate(0).verdict == "violation"


def test_the_stores_own_nodes_refuse_holds():
    with pytest.raises(sdb.Error, match="hold-at-random"):
        sdb.Test(nemesis=sdb.nemesis.holds()).simulate(0)
