"""The chart's release "xce" in the namespace "batch", as its administrator and its user see it."""

import base64
import http.client
import json
import socket
import ssl
from pathlib import Path
from typing import Any

import node
from control_plane import API_URL, DOMAIN, TIMEOUT_S, ControlPlane, wait_for
from machine import CheckError, Machine

CHART = Path(__file__).resolve().parents[3] / "packaging/helm/xce"
POOL_NAMESPACE = "pools"
API_NAME = "xce-api.batch.svc"
CONTROLLERS = [f"xce-controller-{number}" for number in (1, 2, 3)]
WORKLOADS = [
    *(f"statefulset/xce-{name}" for name in ("controller", "scheduler", "worker")),
    "deployment/xce-login",
]
# The node has one CPU, which all pods share.
_REQUESTS = {"cpu": "10m", "memory": "50Mi"}
# Emulation makes heartbeats and probes expensive.
CONTROLLER_FLAGS = ["--heartbeat-ms=200", "--election-timeout-ms=2000"]
VALUES = {
    "image": {"repository": node.REPOSITORY, "tag": node.TAGS[0], "pullPolicy": "Never"},
    "kubernetes": {"apiUrl": API_URL, "clusterDomain": DOMAIN},
    "volumes": [{"name": "home", "hostPath": {"path": node.HOME}}],
    "volumeMounts": [{"name": "home", "mountPath": "/home"}],
    "worker": {
        "cpus": 3,
        "memoryMiB": 300,
        "gpus": 1,
        "gpuResource": node.GPU_RESOURCE,
        "requests": _REQUESTS,
    },
    "pools": {"namespace": POOL_NAMESPACE, "requests": _REQUESTS, "drainSeconds": 30},
    "controller": {"flags": CONTROLLER_FLAGS},
    "backup": {"keep": 0},  # the node has volumes only for the controllers
    "probes": {"periodSeconds": 30, "timeoutSeconds": 30},
}


def expect(actual: object, expected: object, what: str) -> None:
    """Raises CheckError unless the two are equal."""
    if actual != expected:
        raise CheckError(f"{what}: expected {expected!r}, but got {actual!r}")


class Https:
    """Requests to XCE's API server, each on a new connection and without a retry."""

    def __init__(self, address: str, server_name: str, authority: str, token: str) -> None:
        self._address = address
        self._server_name = server_name
        self._context = ssl.create_default_context(cadata=authority)
        self._headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}

    def text(self, path: str, body: object = None) -> str:
        """Sends GET, or POST if there is a body. Raises CheckError unless it succeeds."""
        connection = http.client.HTTPConnection(self._server_name)
        try:
            plain = socket.create_connection((self._address, 9980), TIMEOUT_S)
            connection.sock = self._context.wrap_socket(plain, server_hostname=self._server_name)
            method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
            connection.request(method, path, data, self._headers)
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise CheckError(f"{path}: {error!r}") from None
        finally:
            connection.close()
        if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
            raise CheckError(f"{path}: status {response.status}: {text}")
        return text


class Release:
    """Commands go through `kubectl exec`, and requests through the API server's service."""

    def __init__(self, plane: ControlPlane, machine: Machine) -> None:
        self.plane = plane
        self.machine = machine
        self._https: Https | None = None

    def install(self) -> None:
        """Returns when all pods are ready."""
        values = self.plane.work / "values.json"
        values.write_text(json.dumps(VALUES))
        self.plane.kubectl("create", "namespace", POOL_NAMESPACE)
        wait = ("--wait", f"--timeout={TIMEOUT_S}s")
        self.plane.helm("install", "xce", CHART, "--create-namespace", f"--values={values}", *wait)

    def wait_until_ready(self) -> None:
        """Waits until all pods are of the current revision, and ready."""
        for name in WORKLOADS:
            self.plane.kubectl("rollout", "status", name, f"--timeout={TIMEOUT_S}s")

    def as_user(self, command: str) -> str:
        """Runs a shell command in the login pod."""
        user = ("runuser", "-l", "user", "-c", command)
        return self.plane.kubectl("exec", "deploy/xce-login", "--", *user)

    def as_admin(self, *arguments: object) -> str:
        """Runs `xce` in the first controller's pod."""
        return self.plane.kubectl("exec", CONTROLLERS[0], "--", "xce", *arguments)

    def secret(self, name: str) -> dict[str, str]:
        """Returns the files of a secret."""
        data = self.plane.get("secret", name)["data"]
        return {key: base64.b64decode(text).decode() for key, text in data.items()}

    def pods(self, *options: str) -> dict[str, Any]:
        """Returns pods by name."""
        found = self.plane.get("pods", *options) or {"items": []}
        return {pod["metadata"]["name"]: pod for pod in found["items"]}

    def api(self, path: str, body: object = None) -> Any:
        """Calls the REST API as the user."""
        if self._https is None:
            address = self.plane.get("service/xce-api")["spec"]["clusterIP"]
            authority = self.secret("xce-login")["ca.crt"]
            self._https = Https(address, API_NAME, authority, self.as_user("xce login"))
        return json.loads(self._https.text(f"/api/v1{path}", body))

    def submit(self, script: str, **fields: object) -> int:
        """Submits a job that runs in the user's home directory, and returns its ID."""
        job = {"command": ["sh", "-c", script], "work_dir": "/home/user", "memory_mb": 50}
        return int(self.api("/jobs", job | fields)["id"])

    def wait_until_running(self, job: int) -> str:
        """Returns the job's first host."""
        wait_for(f"job {job} to run", lambda: self.api(f"/jobs/{job}")["state"] == "RUNNING")
        return str(self.api(f"/jobs/{job}")["allocations"][0]["host"])

    def result(self, job: int) -> tuple[str, int]:
        """Waits for a job's end, and returns its state and how often it has started."""

        def ended() -> Any:
            record = self.api(f"/jobs/{job}")
            return record["end_time"] and record

        record = wait_for(f"job {job} to end", ended)
        # Not "attempt", which also counts when a draining worker returns a job without starting it.
        return record["state"], len(record["attempts"])

    def host_state(self, name: str) -> str:
        """Returns a state such as UP."""
        return str(self.api(f"/hosts/{name}")["state"])
