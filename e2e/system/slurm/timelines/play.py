"""Plays timelines side by side in the cluster on PATH.

usage: play.py DIR PATIENCE_S

DIR/NAME/input holds a seed and a timeline to repeat. If that is empty, the events are generated.
The result goes to DIR/NAME/output.
"""

import concurrent.futures
import json
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

import answer
import events
from answer import Answer, Timeline
from queries import Queries

HERE = pathlib.Path(__file__).resolve().parent
# Nothing announces that Slurm has finished reacting. It schedules each second, and updates its
# database every five seconds, so an answer is final when it has not changed for this long.
QUIET_S = 6
PASSING_S = 40  # for states that normally pass
CONFIRM_S = 0.5  # for the expected answer
LIMIT_S = 180


def _fire(folder: pathlib.Path, event: str) -> Answer:
    with (folder / "log").open("a") as log:
        log.write(f"event {event}\n")
    done = subprocess.run([HERE / "event.sh", event], cwd=folder, capture_output=True, timeout=600)
    number = (folder / "log").read_text().count("event ")
    return {f"event result {number}": "failed" if done.returncode else "ok"}


def _play(folder: pathlib.Path, event: str, quiet_s: Callable[[Answer], float]) -> Answer:
    """Fires the event, and returns the first answer that lasts for its `quiet_s`."""
    result = _fire(folder, event)
    queries = Queries(folder)
    start = since = time.monotonic()
    brief: Answer = {}
    last: Answer = {}
    while time.monotonic() < start + LIMIT_S:
        before, brief = brief, queries.brief()
        if brief != before:
            last, since = {}, time.monotonic()
        else:
            now = result | brief | queries.rest(brief)
            if event == answer.BILL:
                now |= queries.usage()
            if now != last:
                last, since = now, time.monotonic()
            elif time.monotonic() - since >= quiet_s(now):
                return now
        time.sleep(min(quiet_s(last), QUIET_S) if last else CONFIRM_S)
    raise TimeoutError(f"{folder.name}: the answers keep changing after: {event}")


def _lead(folder: pathlib.Path, seed: int) -> Timeline:
    answers: list[Answer] = []
    timeline = []
    for event in events.generate(seed, answers):
        answers.append(
            _play(folder, event, lambda got: PASSING_S if answer.is_passing(got) else QUIET_S)
        )
        timeline.append((event, answers[-1]))
    return timeline


def _follow(folder: pathlib.Path, expected: Timeline, patience_s: float) -> Timeline:
    timeline: Timeline = []
    known: set[str] = set()

    def quiet_s(got: Answer) -> float:
        if answer.differing(expected[len(timeline)][1], got) <= known:
            return CONFIRM_S
        return max(patience_s, PASSING_S) if answer.is_passing(got) else patience_s

    for event, theirs in expected:
        ours = _play(folder, event, quiet_s)
        timeline.append((event, ours))
        known |= answer.differing(theirs, ours)
        if answer.diverged(theirs, ours):
            break
    return timeline


def main(directory: str, patience_s: str) -> None:
    def run(folder: pathlib.Path) -> None:
        seed, expected = json.loads((folder / "input").read_text())
        timeline = _follow(folder, expected, float(patience_s)) if expected else _lead(folder, seed)
        (folder / "output").write_text(json.dumps(timeline))

    folders = sorted(path.parent for path in pathlib.Path(directory).glob("*/input"))
    for folder in folders:
        (folder / "ids").touch()
        subprocess.run(
            [HERE / "event.sh", "set_up"], cwd=folder, stdout=subprocess.DEVNULL, check=True
        )
    with concurrent.futures.ThreadPoolExecutor(len(folders)) as pool:
        list(pool.map(run, folders))


if __name__ == "__main__":
    main(*sys.argv[1:])
