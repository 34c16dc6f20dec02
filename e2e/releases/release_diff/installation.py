"""A cluster inside sandbox.sh: one controller, a scheduler, an API server and three hosts.

It is set up as the manual describes, with TLS, /etc/xce/xce.toml and the default ports.
"""

import http.client
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

from launcher import API_SERVER, CONTROLLER, SCHEDULER, WORKER, Launcher
from releases import PROGRAMS
from scenario import USERS, Setting, settings_file
from waiting import Waiter

TOP = Path("/mnt")
TIMEOUT_S = 60
_PKI = TOP / "pki"
_CLIENTS = TOP / "clients"  # a link to the release of the clients
_DAEMONS = TOP / "daemons"
# The hosts are equal but for their features, because no release promises which of several different
# hosts a job gets. Each detects the four fake GPUs.
_HOST_SIZE = "--cpus 4 --memory-mb 4000"
_HOSTS = {"n1": "intel,ib", "n2": "intel,rack2", "n3": "amd,rack2"}
_SETTINGS = [
    Setting("", 'masters = "localhost:9990"'),
    Setting("worker", 'cgroup = "none"'),  # a cgroup would outlive the sandbox
    Setting("worker", "allow_root_jobs = true"),
]


class Failure(Exception):
    """The cluster did not start, or did not reach a state in time."""


wait_until = Waiter(TIMEOUT_S, Failure)


def home(user: str) -> Path:
    """Returns the user's home directory."""
    return TOP / "home" / user


def install(name: str, built: Path, package: Path) -> Path:
    """Puts a release where every user can run it. `package` is its Python package."""
    folder = TOP / name
    folder.mkdir()
    for program in map(Path, PROGRAMS):
        (folder / program.name).touch()
        subprocess.run(["mount", "--bind", built / program, folder / program.name], check=True)
    for command in subprocess.check_output([folder / "xce-slurm", "--list"], text=True).split():
        (folder / command).symlink_to("xce-slurm")
    shutil.copytree(package, folder / "python/xce")
    return folder


def _link(link: Path, target: Path) -> None:
    link.unlink(missing_ok=True)
    link.symlink_to(target)


class Installation:
    """Starts and restarts the daemons. Methods raise Failure."""

    def __init__(self, release: Path, settings: list[Setting]) -> None:
        self._launcher = Launcher(TOP, _DAEMONS, {"PATH": "/usr/bin:/bin", "TZ": "UTC"})
        self._launcher.shared_log = TOP / "daemons.log"
        self._tokens: dict[str, str] = {}
        _link(_CLIENTS, release)
        _link(_DAEMONS, release)
        shutil.copytree(Path(__file__).with_name("tools"), TOP / "tools")
        Path("/etc/xce/xce.toml").write_text(settings_file(_SETTINGS + settings))
        self._issue_credentials()

    def environment(self, user: str) -> dict[str, str]:
        """Returns the variables of a user's shell."""
        return {
            "PATH": f"{TOP}/tools:{_CLIENTS}:/usr/bin:/bin",
            "HOME": str(home(user)),
            "USER": user,
            "LANG": "C.UTF-8",
            "TZ": "UTC",
            "PYTHONPATH": f"{_CLIENTS}/python",
            "XCE_LIBRARY": f"{_CLIENTS}/libxce.so.0",
        }

    def start(self) -> None:
        """Starts the daemons one by one, so that the hosts always join in the same order."""
        self._start("controller", "1", CONTROLLER, f"--single --data-dir {TOP}/controller")
        wait_until("the controller serves", self._controller_serves)
        self._launcher.start("api", API_SERVER, "--config", "/etc/xce/apiserver.yaml")
        wait_until("the API server serves", lambda: self.get("hosts"))
        for host, features in _HOSTS.items():
            self._start_worker(host, f"{_HOST_SIZE} --features {features}")
        self._start("scheduler", "s1", SCHEDULER, "--name s1")
        wait_until("the scheduler is active", lambda: self.get("cluster").get("scheduler"))

    def restart(self, release: Path, clients: bool) -> None:
        """Stops the daemons, but not the jobs, and starts those of a release."""
        self._launcher.stop_all()
        for link in (_DAEMONS, _CLIENTS) if clients else (_DAEMONS,):
            _link(link, release)
        self.start()

    def get(self, path: str) -> dict[str, Any]:
        """Returns an administrator's view of a REST resource, or {} if it is unavailable."""
        self._check_daemons()
        connection = http.client.HTTPConnection("127.0.0.1:9980", timeout=TIMEOUT_S)
        try:
            headers = {"Authorization": f"Bearer {self._tokens['root']}"}
            connection.request("GET", f"/api/v1/{path}", headers=headers)
            response = connection.getresponse()
            return dict(json.load(response)) if response.status == http.HTTPStatus.OK else {}
        except OSError:
            return {}
        finally:
            connection.close()

    def _check_daemons(self) -> None:
        for name in self._launcher.exited():
            raise Failure(f"{name} exited with code {self._launcher.daemons[name].returncode}")

    def _run(self, command: str) -> str:
        return subprocess.check_output(command.split(), env=self.environment("root"), text=True)

    def _issue_credentials(self) -> None:
        self._launcher.use_tls()
        key = _PKI / "token.key"
        key.touch(0o600)
        key.write_text(os.urandom(32).hex())
        backend = {"name": "api", **self._launcher.certify("apiserver", "api")}
        Path("/etc/xce/apiserver.yaml").write_text(
            json.dumps({"auth": {"key_file": str(key)}, "backend": backend})
        )
        for user, uid in USERS.items():
            files = self._launcher.certify("user", user, uid)
            folder = home(user) / ".config/xce"
            folder.mkdir(parents=True)
            (folder / "config.toml").write_text("".join(f'{k} = "{v}"\n' for k, v in files.items()))
            role = "user" if uid else "admin"
            token = self._run(f"xce_apiserver token --key {key} --user {user} --role {role}")
            self._tokens[user] = token.strip()
            (folder / "token").write_text(token)

    def _start(self, role: str, name: str, program: str, flags: str) -> None:
        tls = self._launcher.tls_flags(role, name)
        self._launcher.start(f"{role} {name}", program, *flags.split(), *tls)

    def _controller_serves(self) -> bool:
        """New features are refused until the cluster's version is that of the controller."""
        self._check_daemons()
        command = ["xce", "cluster", "status", "--json", "--deadline", "1s"]
        done = subprocess.run(command, env=self.environment("root"), capture_output=True, text=True)
        if done.returncode != 0:
            return False
        status = json.loads(done.stdout)
        return bool(status["nodes"][0]["release"].startswith(f"{status['version']}."))

    def _start_worker(self, name: str, flags: str) -> None:
        def joined_time() -> object:
            hosts = self.get("hosts").get("hosts", [])
            return next((host["joined_time"] for host in hosts if host["name"] == name), None)

        before = joined_time()
        self._start("worker", name, WORKER, f"--name {name} --data-dir {TOP}/{name} {flags}")
        wait_until(f"{name} has joined", lambda: joined_time() not in (None, before))
