"""The second site for the tests of this folder, which TEST_SITE=second selects.

It has TLS with temporary certificates and the traits of e2e/framework/site_traits.py. Jobs run as
their owner. Every worker has only a container's default capabilities, unless its test needs more.
"""

import socket
import subprocess
from pathlib import Path

import site_traits
from launcher import Launcher

MACHINE = "login"  # the name under which this machine authenticates its users
PKI = Path("/etc/xce/pki")
VOUCHER = Path("/run/xce/voucher")
SET_UP = f"""
ip link set lo up
cp -a /etc etc
mount --bind etc /etc
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p {PKI} {VOUCHER.parent}
ln -s xce-slurm bin/sacctmgr
mkdir hooks
ln -s ../bin/xce-slurm hooks/squeue
"""


class SecondMachine:
    """Changes the mount and network namespaces of this process, which must be its own."""

    def __init__(self, launcher: Launcher) -> None:
        self._launcher = launcher
        self._hook = launcher.folder / "hooks/hook"
        self._hook_log = launcher.folder / "hooks/log"
        subprocess.run(["sh", "-ec", SET_UP], cwd=launcher.folder, check=True)
        site_traits.add_staff_and_students(["ann"])
        site_traits.write_hook(self._hook, self._hook.with_name("squeue"), self._hook_log)
        launcher.use_tls()
        files = launcher.certify("worker", MACHINE)
        for name, source in zip(
            ("ca.crt", "worker.crt", "worker.key"), files.values(), strict=True
        ):
            subprocess.run(["cp", "-p", source, PKI / name], check=True)
        masters = launcher.address("xce_controller")
        settings = {"masters": masters, "tls_ca": PKI / "ca.crt", "vouchers": VOUCHER}
        lines = (f'{key} = "{value}"' for key, value in settings.items())
        site_traits.add_lines("/etc/xce/xce.toml", lines)
        root = launcher.certify("user", "root")
        self.root_env = {f"XCE_{key.upper()}": path for key, path in root.items()}

    def arguments(self, program: str, given: tuple[str, ...]) -> list[str]:
        """Returns a daemon's arguments on this site, from those on the first."""
        tls = self._launcher.tls_flags
        if program == "xce_controller":
            return [*given, f"--login-hosts={MACHINE}", *tls("controller", "1")]
        if program == "xce_scheduler":
            return [*given, "--name=s", *tls("scheduler", "s")]
        if program == "xce_apiserver":
            return [*given, *tls("apiserver", socket.gethostname())]
        options = dict(argument.partition("=")[::2] for argument in given)
        hooks = [f"{kind}={self._hook}" for kind in ("--prolog", "--epilog") if kind not in options]
        kept = [argument for argument in given if not argument.startswith("--jobs-as=")]
        return [*kept, *hooks, *tls("worker", options["--name"])]

    def check_hooks(self) -> None:
        """Fails if squeue did not show its job to a prolog or an epilog."""
        if self._hook_log.exists():
            raise AssertionError(self._hook_log.read_text())
