"""API servers in a site that was started with --faults and --network, and calls of services."""

import http.client
import json
import pathlib
import secrets
import shutil
import subprocess
import tomllib
from typing import Any

from faults import ask_site, run, wait_for

EXAMPLE_SERVER = pathlib.Path("examples/service/server.py").absolute()
PROGRAM = pathlib.Path(shutil.which("xce") or "").parents[1] / "apiserver/xce_apiserver"
KEY_FILE = pathlib.Path("token.key")


def token_for(user: str) -> str:
    role = "admin" if user == "root" else "user"
    ids = [] if user == "root" else ["--uid", 4000, "--gid", 4000]
    return run(PROGRAM, "token", "--key", KEY_FILE, "--user", user, "--role", role, *ids).strip()


def service(name: str) -> Any:
    return json.loads(run("xce", "serve", "show", name, "--json"))


def ready_replicas(name: str, revision: int) -> list[Any]:
    replicas = service(name)["replicas"]
    return [each for each in replicas if (each["phase"], each["revision"]) == ("ready", revision)]


class ApiServer:
    """Keeps its files in the current directory."""

    def __init__(self, name: str) -> None:
        if not KEY_FILE.exists():
            KEY_FILE.touch(0o600)
            KEY_FILE.write_text(secrets.token_hex(32))
        site = tomllib.loads(pathlib.Path("/etc/xce/xce.toml").read_text())
        certificate, key = ask_site("certificate apiserver").split("\n")
        port_file = pathlib.Path(f"{name}.port")
        command = [str(PROGRAM), "--name", "api", "--peers", site["masters"]]
        command += ["--listen", "127.0.0.1:0", "--port-file", str(port_file)]
        command += ["--auth-key", str(KEY_FILE), "--log-level", "error"]
        command += ["--tls-ca", site["tls_ca"], "--tls-cert", certificate, "--tls-key", key]
        self._process = subprocess.Popen(command)
        wait_for(f"API server {name} listens", port_file.exists)
        self.port = int(port_file.read_text())
        wait_for(f"API server {name} is ready", lambda: self.ask("GET", "/readyz")[0] == 200)

    def __enter__(self) -> "ApiServer":
        return self

    def __exit__(self, *exception: object) -> None:
        self.kill()

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def send(
        self, method: str, path: str, token: str = "", name: str = "", body: object = None
    ) -> http.client.HTTPResponse:
        """With a name, the request is for root's service of that name."""
        headers = {"Content-Type": "application/json", "Connection": "close"}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        if name:
            headers["Host"] = f"{name}--root.localhost"
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        return connection.getresponse()

    def ask(
        self, method: str, path: str, token: str = "", name: str = "", body: object = None
    ) -> tuple[int, str]:
        with self.send(method, path, token, name, body) as response:
            return response.status, response.read().decode()
