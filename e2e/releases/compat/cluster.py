"""A one-host cluster of this build or of the last release."""

import contextlib
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import history
from accepted_differences import TIME_UNIT

sys.path.append(str(Path(__file__).resolve().parents[3] / "e2e/framework"))
from launcher import Launcher
from waiting import Waiter

TIMEOUT_S = 60  # of one command, and of one daemon's start
PROGRAMS = [
    "apiserver/xce_apiserver",
    "cli/xce",
    "cli/xce_test",
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "worker/xcecd",
]
# Makes curl report each response's status and content type on standard error.
CURLRC = r"""silent
write-out = "%{stderr}HTTP status %{http_code}\nHTTP type %{content_type}\n"
"""


@dataclass(frozen=True)
class Cluster:
    """A running cluster, and the directory and environment of a user's shell."""

    directory: Path
    env: dict[str, str]

    def shell(self, line: str) -> subprocess.CompletedProcess[str]:
        """Runs a bash command line. Raises TimeoutExpired after TIMEOUT_S."""
        return subprocess.run(
            ["bash", "-c", line],
            cwd=self.directory,
            env=self.env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )


def _link_programs(built: Path, folder: Path) -> None:
    """Fills a folder for PATH. Daemons are run in place: they find their helpers beside them."""
    folder.mkdir()
    slurm = built / "slurm/xce-slurm"
    for name in subprocess.check_output([slurm, "--list"], text=True).split():
        (folder / name).symlink_to(slurm)
    for program in PROGRAMS:
        (folder / Path(program).name).symlink_to(built / program)


@contextlib.contextmanager
def running(built: Path, directory: Path) -> Iterator[Cluster]:
    """Runs the programs under `built` (laid out like bazel-bin) in the empty `directory`.

    The last release's examples are copied to examples/ there.
    """
    built = built.absolute()
    _link_programs(built, directory / "bin")
    (directory / ".curlrc").write_text(CURLRC)
    history.unpack(history.LAST, directory, "examples")
    overtime = directory / "examples/overtime.sh"
    overtime.write_text(TIME_UNIT.apply(overtime.read_text()))
    env = {"PATH": f"{directory}/bin:/usr/bin:/bin", "HOME": str(directory), "LANG": "C.UTF-8"}
    launcher = Launcher(directory, built, env)
    launcher.env["XCE_MASTERS"] = launcher.masters
    cluster = Cluster(directory, launcher.env)

    def with_logs(what: str) -> Exception:
        return TimeoutError("\n".join([what, *map(launcher.log, launcher.daemons)]))

    def succeeds(line: str) -> Callable[[], bool]:
        return lambda: cluster.shell(line).returncode == 0

    with contextlib.ExitStack() as stack:
        stack.callback(launcher.close)
        stack.callback(launcher.stop_all)
        launcher.start_controller("c1")
        launcher.start_scheduler("scheduler")
        worker = ["--cpus", "4", "--memory-mb", "4096", "--gres", "gpu:2"]
        worker += ["--jobs-as-root"] * (os.geteuid() == 0)
        launcher.start_worker("n1", *worker)
        server = f"http://{launcher.start_api_server('apiserver')}"
        launcher.env |= {"SERVER": server, "API": f"{server}/api/v1"}
        wait_until = Waiter(TIMEOUT_S, with_logs)
        wait_until("the worker starts", succeeds("xce hosts --json | grep -q UP"))
        wait_until("the API server starts", succeeds("curl -f $SERVER/readyz"))
        yield cluster
