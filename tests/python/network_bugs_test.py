"""Common bugs between services, databases and brokers are found, and their mended twins pass."""

import importlib.util
import re
import runpy
import shutil
from pathlib import Path
from typing import NamedTuple

import pytest
import synchrodb as sdb
from synchrodb.guests import traced

pytestmark = [pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable()),
              pytest.mark.filterwarnings("error::synchrodb.NotRepeatable")]

PROGRAMS = Path(__file__).parent / "programs" / "network"


class Bug(NamedTuple):
    """`told`: what its explanation says. `mend`: replacements that make the twin."""

    needs: str
    cause: str
    told: list[str]
    mend: dict[str, str]
    seeds: int = 100


BUGS = {
    "payments": Bug("flask requests", "AssertionError", ["POST /charges", "it may have run"], {
        'order}, timeout=2)': 'order}, timeout=2, headers={"Idempotency-Key": order})',
        'charges.append(flask.request.json["order"])':
            'charges.extend({flask.request.headers["Idempotency-Key"]} - {*charges})'}),
    "jobs": Bug("psycopg2", "AssertionError", ["UPDATE jobs", "db, transaction"], {
        "LIMIT 1": "LIMIT 1 FOR UPDATE SKIP LOCKED"}),
    "outbox": Bug("psycopg2", "AssertionError", ["INSERT INTO outbox", "COMMIT"], {
        "WHERE id > (SELECT position FROM relay) ORDER BY id": "WHERE NOT sent FOR UPDATE",
        "UPDATE relay SET position = %s": "UPDATE outbox SET sent = true WHERE id = %s",
        "event text UNIQUE": "event text UNIQUE, sent boolean DEFAULT false"}),
    "sensor": Bug("httpx uvicorn", "RemoteProtocolError", ["PUT /readings", "had been idle for"], {
        "httpx.NetworkError, httpx.TimeoutException": "httpx.TransportError"}),
    "guest_list": Bug("etcd3", "AssertionError", ["cut off"], {
        'etcd.put("guests", " ".join([*guests, guest]))':
            'does = etcd.transactions\n'
            '        put = does.put("guests", " ".join([*guests, guest]))\n'
            '        is_held = does.value("lock") == str(lease.id)\n'
            '        if not etcd.transaction([is_held], [put], [])[0]:\n'
            '            return False'}),
    "receipts": Bug("psycopg2", "AssertionError", ["UPDATE 0", "COMMIT"], {
        '    insist("RPUSH", "tasks", order)\n': "",
        '        time.sleep(0.2)': '        insist("RPUSH", "tasks", f"order-{number}")\n'
                                   '        time.sleep(0.2)'}),
    "mailer": Bug("pika", "AssertionError", ["CONNECTION_FORCED"], {
        "            break": "            time.sleep(1)"}, seeds=20),
}


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Gives the test of a program with the default faults."""
    shutil.copytree(PROGRAMS, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)

    def load(name, mend):
        if missing := [each for each in BUGS[name].needs.split()
                       if not importlib.util.find_spec(each)]:
            pytest.skip(f"{missing[0]} is missing")
        text = (file := tmp_path / f"{name}.py").read_text()
        for old, new in mend.items():
            assert text.count(old) == 1, old
            text = text.replace(old, new)
        file.write_text(text)
        return sdb.Test(workload=runpy.run_path(file)["app"], nemesis=sdb.nemesis.app_swarm())

    return load


def names(*light):
    return [pytest.param(name, marks=[] if name in light else [pytest.mark.long]) for name in BUGS]


@pytest.mark.parametrize("name", names("payments"))
def test_the_default_faults_find_the_bug_and_it_is_explained(name, load):
    runs = map(load(name, {}).simulate, range(100))
    failure = next(run for run in runs if not run.ok)
    assert failure.violated and failure.cause.startswith(BUGS[name].cause), failure.detail
    story = failure.explain().text
    assert all(words in story for words in BUGS[name].told), story


@pytest.mark.parametrize("name", names())
def test_the_mended_twin_passes(name, load):
    done = sdb.campaign(load(name, BUGS[name].mend), range(BUGS[name].seeds))
    assert done.verdict == "ok", str(done)


@pytest.mark.long
def test_the_recipe_of_the_manual_finds_its_bug_and_its_cure_passes(tmp_path, monkeypatch):
    pytest.importorskip("psycopg2")
    monkeypatch.chdir(tmp_path)
    page = (Path(__file__).parents[2] / "docs/testbed/services.md").read_text()

    def runs_of(page):
        for text, name in re.findall(r"(?s)```py\n(# (\w+\.py)\n.*?)```", page):
            Path(name).write_text(text)
        return map(runpy.run_path("test_bank.py")["test"].simulate, range(30))

    assert "was booked twice" in next(run for run in runs_of(page) if not run.ok).detail
    cured = page.replace("(name text)", "(name text PRIMARY KEY)").replace(
        "VALUES (%s)", "VALUES (%s) ON CONFLICT DO NOTHING")
    assert all(run.ok for run in runs_of(cured))
