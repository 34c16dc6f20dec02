"""A one-host cluster of any release, started with the daemon flags that release 0.1 had."""

import contextlib
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import history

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


def _wait_until(what: str, done: Callable[[], bool], directory: Path) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not done():
        if time.monotonic() > deadline:
            logs = "".join(f"\n{log.name}:\n{log.read_text()}" for log in directory.glob("*.log"))
            raise TimeoutError(f"{what} did not start{logs}")
        time.sleep(0.02)


def _link_programs(built: Path, folder: Path) -> None:
    """Fills a folder for PATH. Daemons are run in place: they find their helpers beside them."""
    folder.mkdir()
    slurm = built / "slurm/xce-slurm"
    if slurm.exists():
        for name in subprocess.check_output([slurm, "--list"], text=True).split():
            (folder / name).symlink_to(slurm)
    for program in PROGRAMS:
        (folder / Path(program).name).symlink_to(built / program)


def _stop(daemon: subprocess.Popen[bytes]) -> None:
    daemon.terminate()
    try:
        daemon.wait(TIMEOUT_S)
    except subprocess.TimeoutExpired:
        daemon.kill()
        raise


@contextlib.contextmanager
def running(built: Path, directory: Path) -> Iterator[Cluster]:
    """Runs the programs under `built` (laid out like bazel-bin) in the empty `directory`.

    The examples of all releases are copied to examples/ there; the oldest copy of a file wins.
    """
    built = built.absolute()
    _link_programs(built, directory / "bin")
    (directory / ".curlrc").write_text(CURLRC)
    for release in reversed(history.COMMITS):
        history.unpack(release, directory, "examples")
    env = {"PATH": f"{directory}/bin:/usr/bin:/bin", "HOME": str(directory), "LANG": "C.UTF-8"}
    cluster = Cluster(directory, env)

    with contextlib.ExitStack() as stack:

        def start(program: str, *args: str) -> None:
            with (directory / f"{Path(program).name}.log").open("w") as log:
                argv = [str(built / program), *args]
                daemon = subprocess.Popen(argv, cwd=directory, env=env, stdout=log, stderr=log)
            stack.callback(_stop, daemon)

        def serve(program: str, *args: str) -> str:
            port = directory / f"{Path(program).name}.port"
            start(program, "--listen", "127.0.0.1:0", "--port-file", str(port), *args)
            _wait_until(program, lambda: port.exists() and port.stat().st_size > 0, directory)
            return f"127.0.0.1:{int(port.read_text())}"

        def succeeds(line: str) -> Callable[[], bool]:
            return lambda: cluster.shell(line).returncode == 0

        env["XCE_MASTERS"] = serve(
            "controller/xce_controller", "--single", "--data-dir", f"{directory}/controller"
        )
        start("scheduler/xce_scheduler")
        worker = ["--name", "n1", "--cpus", "4", "--memory-mb", "4096", "--gres", "gpu:2"]
        if os.geteuid() == 0 and "--jobs-as-root" in cluster.shell("xcecd --help").stdout:
            worker.append("--jobs-as-root")  # required since 0.2
        start("worker/xcecd", "--data-dir", f"{directory}/worker", *worker)
        env["SERVER"] = f"http://{serve('apiserver/xce_apiserver')}"
        env["API"] = f"{env['SERVER']}/api/v1"
        _wait_until("the worker", succeeds("xce hosts --json | grep -q UP"), directory)
        _wait_until("the API server", succeeds("curl -f $SERVER/readyz"), directory)
        yield cluster
