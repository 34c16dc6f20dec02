"""Runs a command in the site of e2e/framework/site.cc, with the programs of the last release.

That program starts only the daemons of its own release. This one needs root, and a mount namespace
of its own.
"""

import argparse
import json
import os
import shlex
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[4]))
sys.path.append(str(Path(__file__).resolve().parents[4] / "e2e/framework"))
import descendants
from launcher import Launcher
from waiting import Waiter

from e2e.system.slurm.last_release.programs import AS_SLURM

_HOSTS = {"n1": "small", "n2": "small", "n3": "small", "n4": "big"}  # with their features
_WORKER_FLAGS = "--cpus 16 --memory-mb 64000 --jobs-as-root --no-limit-memory"
_OWN_NAME = ("unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"')
_SETUP = (
    "queue add normal --default --default-time 1h --max-time 24h --memory-per-cpu 100",
    "queue add short --hosts n[1-2] --max-time 10m --memory-per-cpu 100",
    "queue remove default",
    "qos add normal",
    "cluster slurm-release 24.11",  # for steps that do not inherit AS_SLURM
    "account add lab",
    "account add lab --user root",
)
_wait_until = Waiter(90, OSError)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--gpu-hosts", type=int, default=1, choices=range(len(_HOSTS) + 1))
    add("--hook", type=Path, help="the prolog and epilog of every host")
    add("command", nargs=argparse.REMAINDER)
    return parser.parse_args(sys.argv[2:])


def _install(folder: Path, programs: Path, masters: str) -> None:
    """Makes the commands, the hosts' names and the controllers known, in a copy of /etc."""
    (commands := folder / "lib/xce/slurm").mkdir(parents=True)
    for name in subprocess.check_output(
        [programs / "slurm/xce-slurm", "--list"], text=True
    ).split():
        (commands / name).symlink_to(programs / "slurm/xce-slurm")
    path = f"{commands}:{programs}/cli"
    os.environ["PATH"] = f"{path}:{os.environ['PATH']}"
    etc = folder / "etc"
    subprocess.run(["cp", "-a", "/etc", etc], check=True)
    names = "".join(f"127.0.0.{11 + i} {host}\n" for i, host in enumerate(_HOSTS))
    (etc / "hosts").write_text(names + (etc / "hosts").read_text())
    (etc / "profile.d/xce.sh").write_text(f"PATH={shlex.quote(path)}:$PATH\n")
    (etc / "xce").mkdir(exist_ok=True)
    (etc / "xce/xce.toml").write_text(f'masters = "{masters}"\n')
    subprocess.run(["mount", "--bind", etc, "/etc"], check=True)


def _start(launcher: Launcher, gpu_hosts: int, hook: Path | None) -> None:
    for name in launcher.controllers:
        launcher.start_controller(name)
    launcher.start_scheduler("scheduler")
    flags = _WORKER_FLAGS.split()
    if hook:
        flags += [
            f"--prolog={hook.resolve()}",
            f"--epilog={hook.resolve()}",
            "--prolog-at-placement",
        ]
    for number, (host, feature) in enumerate(_HOSTS.items()):
        gpus = ["--gres=gpu:2"] * (number >= len(_HOSTS) - gpu_hosts)
        own = [f"--features={feature}", *gpus]
        launcher.start_worker(host, *flags, *own, wrapper=(*_OWN_NAME, host))


def _is_ready(launcher: Launcher) -> bool:
    """New features are refused until the cluster's version is that of the controllers."""
    for name in launcher.exited():
        raise OSError(f"{name} exited:\n{launcher.log(name)}")
    answers = [
        subprocess.run(["xce", *words, "--json"], capture_output=True, check=False)
        for words in (["cluster", "status"], ["hosts"])
    ]
    if any(answer.returncode for answer in answers):
        return False
    status, listed = (json.loads(answer.stdout) for answer in answers)
    is_current = all(
        node["release"].startswith(f"{status['version']}.") for node in status["nodes"]
    )
    return is_current and bool(status["scheduler"]) and len(listed["hosts"]) == len(_HOSTS)


def main() -> int:
    """The first argument is a folder like bazel-bin. Returns the command's exit code."""
    programs, arguments = Path(sys.argv[1]).resolve(), _parse_arguments()
    for number in (signal.SIGHUP, signal.SIGTERM):
        signal.signal(number, lambda received, _frame: sys.exit(128 + received))
    for name in [name for name in os.environ if name.startswith("XCE_")]:
        del os.environ[name]
    descendants.adopt_orphans()
    with tempfile.TemporaryDirectory(prefix="xce-site-") as name:
        launcher = Launcher(Path(name), programs, os.environ, controllers=3)
        try:
            _install(Path(name), programs, launcher.masters)
            _start(launcher, arguments.gpu_hosts, arguments.hook)
            _wait_until("the site is ready", lambda: _is_ready(launcher))
            for line in _SETUP:
                subprocess.run(["xce", *line.split()], stdout=subprocess.DEVNULL, check=True)
            return subprocess.call(arguments.command, env=os.environ | AS_SLURM)
        finally:
            try:
                launcher.stop_all()
            finally:
                descendants.kill_descendants()


if __name__ == "__main__":
    sys.exit(main())
