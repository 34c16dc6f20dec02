#!/usr/bin/env python3
"""Runs the manual's submit filter, and broken ones, in a site that it starts itself."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

import cases
from checks import await_state, expect, expect_match, submit

PAGE = pathlib.Path("docs/admin/submit-filter.md").absolute()


def install(text: str) -> None:
    path = pathlib.Path(os.environ["SUBMIT_FILTER"])
    new = path.with_suffix(".new")
    new.write_text(text)
    new.chmod(0o755)
    new.replace(path)


def example(folder: pathlib.Path) -> None:
    install(re.findall(r"```python.*?\n(.*?)```", PAGE.read_text(), re.S)[0])
    expect_match(folder, "sbatch -H -t 5 -J brief --wrap true", "^sbatch: moved to queue short$")
    expect(folder, "squeue -h -n brief -o %P", "short")
    expect_match(folder, "xce submit --hold --time 5m -- true", "^xce: moved to queue short$")
    for command in ("sbatch -G 1 --wrap true", "srun --gres gpu:1 true"):
        expect_match(folder, command, "GPU jobs need a comment", code=1)
    expect(folder, "squeue -h | wc -l", "2")
    await_state(folder, submit(folder, "-t 20 --wrap 'srun true'"), "COMPLETED")


def modifications(folder: pathlib.Path) -> None:
    install(
        """#!/bin/sh\nif grep -q '"modify".*"queue"'; then"""
        """ echo '{"reject":true,"message":"stay"}'; fi\n"""
    )
    job = submit(folder, "-H -t 5 --wrap true")
    expect_match(folder, f"scontrol update jobid={job} partition=short", "stay", code=1)
    cases.sh(f"scontrol update jobid={job} comment=fine", folder)
    install(
        """#!/bin/sh\nif grep -q '"modify".*"memory_mb":999'; then"""
        """ echo '{"reject":true,"message":"too much"}'; fi\n"""
    )
    ended = submit(folder, "-H -t 5 --wrap true")
    expect_match(folder, f"scancel {ended}; xce requeue {ended} --memory 999", "too much", code=4)
    await_state(folder, ended, "CANCELLED")


def requeues(folder: pathlib.Path) -> None:
    install("#!/bin/sh\n")
    jobs = [submit(folder, f"-H -t 5 {array} --wrap true") for array in ("", "-a 0-3")]
    cases.sh(f"scancel {' '.join(jobs)}", folder)
    install(
        "#!/usr/bin/env python3\n"
        """print('{"message": "closed today %s", "reject": true}' % ("." * 100000))\n"""
    )
    expect_match(folder, "sbatch -H --wrap true", "closed today", code=1)
    for job in jobs:
        expect_match(folder, f"xce requeue {job}", "closed today", code=4)
    expect(folder, "squeue -h | wc -l", "0")


def failures(folder: pathlib.Path) -> None:
    for body in (
        "exit 3",
        "echo nonsense",
        "exec yes",
        """echo '{"set":{"user":"bob"}}'""",
        "kill -9 $$",
    ):
        install(f"#!/bin/sh\n{body}\n")
        expect_match(folder, "sbatch -H --wrap true", "the site's submit filter failed")
    expect(folder, "squeue -h -o %u | uniq -c | xargs", "5 root")


def hanging(folder: pathlib.Path) -> None:
    install(f"#!/bin/sh\ntouch {folder}/called\nexec sleep 600\n")
    with subprocess.Popen(
        ["sbatch", "-H", "--wrap", "true"], cwd=folder, stdout=subprocess.DEVNULL
    ) as waiting:
        cases.wait_for("the filter", (folder / "called").exists)
        cases.sh("scontrol update partitionname=short priority=2", folder)
        if waiting.poll() is not None:
            raise cases.Failed("another request had to wait for the filter")
    expect(folder, "squeue -h | wc -l", "1")


def main() -> int:
    if "SUBMIT_FILTER" in os.environ:
        each = (example, modifications, requeues, failures, hanging)
        return int(cases.run([(case.__name__, case) for case in each]))
    with tempfile.TemporaryDirectory() as folder:
        os.environ["SUBMIT_FILTER"] = path = f"{folder}/filter"
        site = sys.argv[1] if len(sys.argv) > 1 else "e2e/framework/site"
        return subprocess.call([site, f"--controller-arg=--submit-filter={path}", __file__])


if __name__ == "__main__":
    sys.exit(main())
