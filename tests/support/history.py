"""Judges what clients of real servers recorded, with the product's `History` and checker."""

import subprocess

from synchrodb import History


def judge(sim, model, events, path):
    """(verdict, words): "valid", "invalid" or "unknown", and what `synchrodb-sim check` says.

    `events` are those of `History`, each with its `time`; they are written to `path`. Unlike
    `checkers.linearizable`, the command also judges an event's `result`.
    """
    history = History.from_events(sorted(events, key=lambda event: event["time"]), order="lines")
    path.write_text(history.to_json_lines(), encoding="utf-8")
    command = [sim, "check", "--model", model, "--dialect", "jepsen-log", "--initial", "nil",
               str(path)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
    verdicts = {0: "valid", 1: "invalid", 3: "unknown"}
    if done.returncode not in verdicts:
        raise ValueError(f"{path}: the checker cannot read it: {done.stdout}{done.stderr}")
    return verdicts[done.returncode], f"{done.stdout}judge it again: {' '.join(command)}"
