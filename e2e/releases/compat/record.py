#!/usr/bin/python3 -B
"""Records what the last release answers to commands.txt, in recorded.json."""

import argparse
import json
import tempfile
from pathlib import Path

import cluster
import facts
import session


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("built", type=Path, help="the bazel-bin of that release")
    args = parser.parse_args()
    rows = []
    with (
        tempfile.TemporaryDirectory() as directory,
        cluster.running(args.built, Path(directory)) as running,
    ):
        for step in session.run(running):
            print(f"$ {step.line}\n{step.output[:300].rstrip()}")
            rows.append(json.dumps([step.line, facts.strongest(step.observations)]))
    (session.HERE / "recorded.json").write_text("[\n" + ",\n".join(rows) + "\n]\n")


if __name__ == "__main__":
    main()
