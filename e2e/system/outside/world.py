"""A cluster, and a laptop that reaches nothing but its API servers' HTTPS port.

The laptop has its own network, files and users. The caller must be root, in namespaces of its own
for mounts, the network and processes: see enter_namespaces().
"""

from __future__ import annotations

import json
import os
import pwd
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).absolute().parents[3]
sys.path.append(str(ROOT / "e2e/framework"))
from launcher import API_SERVER, Launcher  # noqa: E402
from waiting import Waiter  # noqa: E402

BUILT = Path(os.environ.get("XCE_BUILT") or Path.cwd()).absolute()
TIMEOUT_S = 120
URL = "https://xce.test"
PREFIX = Path("/srv/xce")  # the only directory that both sides have
SITE = Path("/srv/site")
HOME = SITE / "home/ann"
LAPTOP_HOME = "/srv/site/me"
API_SERVERS = {"api1": "10.77.0.1", "api2": "10.77.0.2"}
wait_until = Waiter(TIMEOUT_S)

_LAPTOP = "10.77.0.9"
_ANN, _ME = 2001, 1500
_PROGRAMS = {
    "bin/xce": "cli/xce",
    "bin/submit": "libxce/examples/submit",
    "lib/libxce.so.0": "libxce/abi/libxce.so.0",
    "libexec/xce/xce_files": "worker/files/xce_files",
    "libexec/xce/xce_shepherd": "worker/shepherd/xce_shepherd",
    "libexec/xce/xce_step": "worker/step/xce_step",
    "libexec/xce/xce_tunnel": "apiserver/xce_tunnel/xce_tunnel",
    "sbin/xce_apiserver": "apiserver/xce_apiserver",
    "sbin/xce_controller": "controller/xce_controller",
    "sbin/xce_scheduler": "scheduler/xce_scheduler",
    "sbin/xcecd": "worker/xcecd",
    **{f"bin/{name}": "slurm/xce-slurm" for name in ("sbatch", "squeue", "srun")},
}
_PATH = f"{PREFIX}/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def enter_namespaces() -> None:
    """Starts this program again. All that it then starts and mounts ends with it."""
    if os.getpid() != 1:
        flags = ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *flags, sys.executable, "-B", *sys.argv])


def _sh(script: str, *wrapper: str) -> None:
    subprocess.run([*wrapper, "sh", "-ec", script], env={"PATH": _PATH}, check=True)


def share(source: Path, name: str) -> None:
    """Mounts a file or folder below PREFIX, where every user of both sides can read it."""
    target = PREFIX / name
    target.parent.mkdir(parents=True, exist_ok=True)
    if source.is_dir():
        target.mkdir()
    else:
        target.touch()
    subprocess.run(["mount", "--bind", source.resolve(), target], check=True)


def install() -> None:
    _sh(f"mount -t tmpfs -o mode=755 tmpfs /srv; mkdir -p {HOME}; chown {_ANN}:{_ANN} {HOME}")
    for name, built in _PROGRAMS.items():
        share(BUILT / built, name)
    sshd = Path(pwd.getpwuid(0).pw_dir) / ".cache/xce/sshd/usr"  # from `tools/setup.sh system`
    share(sshd / "sbin/sshd", "bin/sshd")
    _sh(f"mount --bind {sshd}/lib/openssh /usr/lib/openssh")
    # As systemd mounts it. sshd needs the group tty, and only root could change that.
    _sh("mount -t devpts -o gid=5,mode=620,ptmxmode=666 devpts /dev/pts")
    _sh("mount --bind /dev/pts/ptmx /dev/ptmx")
    shutil.copytree(ROOT / "python/xce", PREFIX / "python/xce")


def _replace_users(name: str, uid: int, home: object) -> str:
    return f"""
        printf 'root:x:0:0::/root:/bin/sh\\n{name}:x:{uid}:{uid}::{home}:/bin/sh\\n' >{SITE}/passwd
        mount --bind {SITE}/passwd /etc/passwd"""


class Cluster:
    """Three controllers with TLS, two workers, and two API servers under one name."""

    def __init__(self) -> None:
        _sh(f"""
            {_replace_users("ann", _ANN, HOME)}
            ip link set lo up
            ip link add site type veth peer name laptop
            for address in {" ".join(API_SERVERS.values())}; do
              ip address add $address/24 dev site
            done
            ip link set site up
            ip rule add pref 10 to {_LAPTOP} ipproto tcp sport 443 lookup main
            ip rule add pref 11 to {_LAPTOP} prohibit
            cd {SITE}
            umask 077
            openssl rand -base64 48 >token.key
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \\
              -subj /CN=xce.test -addext subjectAltName=DNS:xce.test \\
              -keyout web.key -out {PREFIX}/web.crt 2>/dev/null
            chmod 644 {PREFIX}/web.crt""")
        self.launcher = Launcher(SITE, PREFIX, {"PATH": _PATH}, controllers=3)
        self.launcher.use_tls()
        _sh(f"xce pki issue {SITE}/pki --role user --name root --uid 0 --gid 0 >/dev/null")
        for name in self.launcher.controllers:
            self.launcher.start_controller(name)
        self.launcher.start_scheduler("scheduler")
        for name in ("n1", "n2"):
            self.launcher.start_worker(name, "--cpus=4", "--cgroup=none")
        for name in API_SERVERS:
            self._start_api_server(name)
        wait_until(
            "the workers join",
            lambda: [host["state"] for host in self.json("hosts")["hosts"]] == ["UP", "UP"],
        )

    def _start_api_server(self, name: str) -> None:
        ready = SITE / f"{name}.port"
        ready.unlink(missing_ok=True)
        self.launcher.start(
            name,
            API_SERVER,
            *(f"--listen={API_SERVERS[name]}:443", f"--peers={self.launcher.masters}"),
            *(f"--https-cert={PREFIX}/web.crt", "--https-key=web.key", "--auth-key=token.key"),
            *(f"--name={name}", f"--port-file={ready}"),
            *self.launcher.tls_flags("apiserver", name),
        )
        wait_until(f"{name} listens", ready.exists)

    def xce(self, *words: str) -> str:
        """Runs `xce` as root on the cluster."""
        flags = [f"--masters={self.launcher.masters}", *self.launcher.tls_flags("user", "root")]
        return subprocess.check_output(
            ["xce", *flags, *words], env=self.launcher.env, text=True, timeout=TIMEOUT_S
        )

    def json(self, *words: str) -> Any:
        return json.loads(self.xce("--json", *words))

    def token(self, role: str = "user", name: str = "laptop", user: str = "ann") -> str:
        flags = [f"--key={SITE}/token.key", f"--user={user}", f"--role={role}", f"--name={name}"]
        command = [f"{PREFIX}/sbin/xce_apiserver", "token", *flags]
        return subprocess.check_output(command, text=True).strip()

    def replace_primary(self) -> None:
        """Kills the primary, and starts it again."""
        self.xce("queues")  # waits for one
        name = f"c{self.json('cluster', 'status')['leader_id']}"
        self.launcher.kill(name)
        self.launcher.start_controller(name)

    def replace_api_servers(self) -> None:
        """Kills each in turn and starts it again, so that every stream is cut."""
        for name in API_SERVERS:
            self.launcher.kill(name)
            self._start_api_server(name)


class Laptop:
    """Runs shell scripts as its user, whom the cluster does not know."""

    def __init__(self) -> None:
        holder = ["unshare", "--mount", "--net", "sh", "-c", "echo; exec sleep infinity"]
        self._holder = subprocess.Popen(holder, stdout=subprocess.PIPE)
        assert self._holder.stdout is not None
        self._holder.stdout.readline()
        enter = ["nsenter", f"--target={self._holder.pid}", "--mount", "--net"]
        self._enter = [*enter, f"--setuid={_ME}", f"--setgid={_ME}"]
        _sh(f"ip link set laptop netns {self._holder.pid}")
        names = "".join(f"{address} xce.test\\n" for address in API_SERVERS.values())
        script = f"""
            mount -t tmpfs tmpfs /tmp
            mount -t tmpfs -o mode=755 tmpfs {SITE}
            install -d -o {_ME} -g {_ME} {LAPTOP_HOME}
            {_replace_users("me", _ME, LAPTOP_HOME)}
            printf '127.0.0.1 localhost\\n{names}' >{SITE}/hosts
            mount --bind {SITE}/hosts /etc/hosts
            ip link set lo up
            ip address add {_LAPTOP}/24 dev laptop
            ip link set laptop up"""
        _sh(script, *enter)

    def start(self, script: str, **streams: Any) -> subprocess.Popen[str]:
        """Returns the shell, which has pipes for all its streams unless others are given."""
        env = {"PATH": _PATH, "HOME": LAPTOP_HOME, "PYTHONPATH": f"{PREFIX}/python"}
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        command = [*self._enter, "sh", "-ec", f"cd\n{script}"]
        return subprocess.Popen(command, env=env, text=True, **{**pipes, **streams})

    def attempt(self, script: str, given: str = "") -> tuple[int, str, str]:
        """Returns the exit code, the output and the errors."""
        shell = self.start(script)
        output, errors = shell.communicate(given, timeout=TIMEOUT_S)
        return shell.returncode, output, errors

    def run(self, script: str, given: str = "") -> str:
        """Returns the output of a script that must succeed."""
        code, output, errors = self.attempt(script, given)
        if code != 0:
            raise AssertionError(f"exit code {code} of {script}\n{output}{errors}")
        return output

    def log_in(self, token: str) -> tuple[int, str, str]:
        return self.attempt(f"xce login {URL} --ca {PREFIX}/web.crt --token-file -", token)
