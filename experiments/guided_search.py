"""Does a search that learns from coverage find bugs sooner than the swarm?

`synchrodb-sim search` keeps each plan that reaches a new mark, or a new combination of roles, terms
and log shapes, and spends half of its runs on variations of those. `synchrodb-sim campaign` draws
every plan afresh. Both get the same seeds, and the same number of runs for each deliberate defect.

The defects need several things to come together. The search was tuned on none of them.

Needs the binary with the defects: `make defects-build`.
"""

from __future__ import annotations

import json
import subprocess
import tempfile
from typing import Any

from common import Findings, Progress, Settings, Table, leave, play
from detection_power import chosen_defects, defects_command_line

FIRST_SEED, RUNS, MEDIUM_RUNS, QUICK_RUNS = 100_000, 256, 64, 32
BLOCK = 32
DEFECTS = (
    "membership-without-own-term", "lease-ignores-clock-drift", "older-snapshot-overwrites-log",
    "joint-elects-across-halves", "old-write-vouches-for-new", "truncated-configuration-kept")

#: Runs to the first conviction, by the swarm and by the search; None: there was none.
Race = tuple[int | None, int | None]


def simulate(settings: Settings, command: str, defect: str, seeds: range) -> list[dict[str, Any]]:
    """The JSON lines of one command."""
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            [settings.more.binary, command, "--json", "--quiet", "--jobs", str(settings.jobs),
             "--seeds", f"{seeds.start}..{seeds.stop}", "--defect", defect,
             *(("--out", f"{folder}/plan.json") if command == "search" else ())],
            capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1, 3):
        raise RuntimeError(f"synchrodb-sim {command} --defect {defect}: {done.stderr}")
    return [json.loads(line) for line in done.stdout.splitlines()]


def by_swarm(settings: Settings, defect: str, seeds: range) -> int | None:
    """Runs to the first conviction."""
    for begin in range(0, len(seeds), BLOCK):
        rows = simulate(settings, "campaign", defect, seeds[begin:begin + BLOCK])
        failing = [row["seed"] for row in rows if "seed" in row and row["verdict"] == "violation"]
        if failing:
            return min(failing) - seeds.start + 1
    return None


def by_search(settings: Settings, defect: str, seeds: range) -> int | None:
    """Runs to the first conviction."""
    [report] = simulate(settings, "search", defect, seeds)
    return report["runs"] if report["verdict"] == "violation" else None


def draw(figure: Any, races: dict[str, Race], most: int) -> None:
    """Runs to a conviction, a row a defect."""
    from synchrodb.plot import COLOURS

    axes = figure.subplots()
    for way, (label, colour) in enumerate((("swarm", "blue"), ("guided", "orange"))):
        runs = [race[way] for race in races.values()]
        bars = axes.barh([place + 0.4 * way - 0.2 for place in range(len(runs))],
                         [count or most for count in runs], 0.38, color=COLOURS[colour],
                         label=label)
        axes.bar_label(bars, [str(count or "not found") for count in runs], padding=3, fontsize=8)
    axes.set_yticks(range(len(races)), list(races))
    axes.invert_yaxis()
    axes.grid(False, axis="y")
    axes.set_xlim(0, 1.2 * most)
    axes.set_xlabel("runs to the first conviction")
    axes.legend(loc="upper left", bbox_to_anchor=(1.0, 1.0))


def answer(races: dict[str, Race], most: int) -> str:
    """How many defects each way finds, and how often it is the first."""
    runs = [(swarm or most + 1, guided or most + 1) for swarm, guided in races.values()]
    return (f"Of {len(runs)} defects, within {most} runs each, the swarm finds "
            f"{sum(swarm <= most for swarm, _ in runs)} and the guided search "
            f"{sum(guided <= most for _, guided in runs)}; the swarm is first for "
            f"{sum(swarm < guided for swarm, guided in runs)}, the guided search for "
            f"{sum(guided < swarm for swarm, guided in runs)}.")


def experiment(settings: Settings) -> Findings:
    """Each defect, both ways."""
    defects = chosen_defects(settings, DEFECTS)
    seeds = range(FIRST_SEED, FIRST_SEED + settings.sized(QUICK_RUNS, MEDIUM_RUNS, RUNS))
    races: dict[str, Race] = {}
    table = Table(("defect", "swarm", "guided"), title="Runs to the first conviction")
    with Progress("defects", len(defects)) as progress:
        for defect in defects:
            races[defect] = by_swarm(settings, defect, seeds), by_search(settings, defect, seeds)
            table.add(defect, *races[defect])
            progress.show(len(races))
    return Findings({"guided_search": table}, answer(races, len(seeds)),
                    lambda figure: draw(figure, races, len(seeds)), (9.0, 1.4 + 0.45 * len(races)))


def main() -> Any:
    return play("guided_search", __doc__, experiment, defects_command_line(__doc__))


if __name__ == "__main__":
    leave(main())
