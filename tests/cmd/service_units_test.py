"""The systemd units agree with the configuration's examples, and never give up on a service."""

import configparser
import re
from pathlib import Path, PurePath

import pytest

ROOT = Path(__file__).resolve().parents[2]


def unit(name: str) -> configparser.ConfigParser:
    parser = configparser.ConfigParser(interpolation=None)
    parser.read_string((ROOT / f"packaging/{name}.service.in").read_text())
    return parser


def test_the_examples_of_files_that_a_node_writes_are_in_folders_that_systemd_makes() -> None:
    service = unit("synchrodb")["Service"]
    writable = {PurePath("/run", service["RuntimeDirectory"]),
                PurePath("/var/log", service["LogsDirectory"])}
    examples = dict(re.findall(r'^# +([\w-]+) = "(/(?:run|tmp|var/log)/.*)"$',
                               (ROOT / "cmd/server/synchrodb.toml").read_text(), re.MULTILINE))
    assert examples.keys() >= {"unixsocket", "logfile"}
    assert {PurePath(path).parent for path in examples.values()} <= writable


@pytest.mark.parametrize("name", ["synchrodb", "synchrodb-grpc"])
def test_a_service_that_keeps_failing_is_started_again_after_a_pause(name: str) -> None:
    found = unit(name)
    assert found["Unit"]["StartLimitIntervalSec"] == "0"
    assert found["Service"]["Restart"] == "on-failure"
    assert found["Service"].getint("RestartSec") >= 1
