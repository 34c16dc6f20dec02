#!/usr/bin/python3 -B
"""Records what a release answers to commands.txt, in e2e/releases/compat/RELEASE/recorded.json."""

import argparse
import json
import tempfile
from pathlib import Path

import cluster
import facts
import history
import session


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", choices=list(history.COMMITS))
    parser.add_argument("built", type=Path, help="the bazel-bin of that release")
    args = parser.parse_args()
    folder = session.HERE / args.release
    folder.mkdir(exist_ok=True)
    rows = []
    with (
        tempfile.TemporaryDirectory() as directory,
        cluster.running(args.built, Path(directory)) as running,
    ):
        for step in session.run(running, args.release):
            print(f"$ {step.line}\n{step.output[:300].rstrip()}")
            rows.append(json.dumps([step.line, facts.strongest(step.observations)]))
    (folder / "recorded.json").write_text("[\n" + ",\n".join(rows) + "\n]\n")


if __name__ == "__main__":
    main()
