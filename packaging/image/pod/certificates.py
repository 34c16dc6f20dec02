#!/usr/bin/python3
"""Creates and renews the secrets of the Helm chart. Safe to repeat, and to interrupt.

Helm cannot do this, because its certificates cannot hold the URIs that name a daemon. The
authority's key is in a secret of its own, which no pod mounts.
"""

import argparse
import base64
import dataclasses
import ipaddress
import re
import secrets
import subprocess
import sys
import tempfile
import time
from http import HTTPStatus
from pathlib import Path

from kubernetes import client

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
AUTHORITY_FILES = ("ca.crt", "ca.key", "issued.txt", "ledger.txt")
DAY_S = 86400
REQUEST_TIMEOUT_S = 60

Files = dict[str, bytes]


def alternative_name(name: str) -> str:
    """Returns a host name or an address in OpenSSL's syntax."""
    try:
        return f"IP:{ipaddress.ip_address(name)}"
    except ValueError:
        return f"DNS:{name}"


@dataclasses.dataclass
class Secret:
    """A secret of the release. `version` is None until it exists."""

    name: str
    files: Files
    version: str | None


class Store:
    """The secrets of one namespace."""

    def __init__(self, url: str, namespace: str) -> None:
        configuration = client.Configuration()
        configuration.host = url
        configuration.ssl_ca_cert = str(SERVICE_ACCOUNT / "ca.crt")
        bearer = f"Bearer {(SERVICE_ACCOUNT / 'token').read_text()}"
        self._core = client.CoreV1Api(client.ApiClient(configuration, "Authorization", bearer))
        self._where = {"namespace": namespace, "_request_timeout": REQUEST_TIMEOUT_S}

    def read(self, name: str) -> Secret:
        """Returns a secret, which is empty if it does not exist."""
        try:
            found = self._core.read_namespaced_secret(name, **self._where)
        except client.ApiException as error:
            if error.status != HTTPStatus.NOT_FOUND:
                raise
            return Secret(name, {}, None)
        files = {key: base64.b64decode(text) for key, text in (found.data or {}).items()}
        return Secret(name, files, found.metadata.resource_version)

    def add(self, secret: Secret, files: Files) -> None:
        """Adds or replaces files. Fails if another run has changed the secret since it was read."""
        changed = {name: data for name, data in files.items() if secret.files.get(name) != data}
        if not changed:
            return
        body = {
            "metadata": {"name": secret.name, "resourceVersion": secret.version},
            "data": {name: base64.b64encode(data).decode() for name, data in changed.items()},
        }
        if secret.version is None:
            stored = self._core.create_namespaced_secret(body=body, **self._where)
        else:
            stored = self._core.patch_namespaced_secret(secret.name, body=body, **self._where)
        secret.files |= changed
        secret.version = stored.metadata.resource_version
        print(f"{secret.name}: wrote {', '.join(sorted(changed))}", flush=True)


def run(*command: object, stdin: bytes = b"") -> bytes:
    """Returns the output of a command, which must succeed."""
    return subprocess.check_output([str(word) for word in command], input=stdin)


def without_expired(files: Files, now_s: float) -> Files:
    """Drops the records of expired certificates, because a secret holds at most 1 MiB.

    model/tls/ledger.h describes the two files.
    """
    records = re.findall(rb"(?m)^issued (\d+) \S+ (\S+)$", files.get("ledger.txt", b""))
    expired = {serial for expiry_s, serial in records if int(expiry_s) < now_s}
    kept = dict(files)
    for name in files.keys() & {"issued.txt", "ledger.txt"}:
        lines = files[name].splitlines(keepends=True)
        kept[name] = b"".join(line for line in lines if expired.isdisjoint(line.split()))
    return kept


class Authority:
    """Issues what a secret lacks, and what is in the last third of its lifetime."""

    def __init__(self, folder: Path, files: Files, days: int) -> None:
        self._folder = folder
        self._days = days
        for name, data in files.items():
            self._write(name, data)
        if not files:
            run("xce", "pki", "init", folder)

    def files(self) -> Files:
        """Returns the authority's key, its certificate, and its records."""
        return self._read(*(name for name in AUTHORITY_FILES if (self._folder / name).exists()))

    def identities(self, old: Files, role: str, *names: object) -> Files:
        """Returns the new files for the certificates of a role."""
        new = self._read("ca.crt")
        for name in names:
            stem = f"{role}-{name}"
            if self._is_due(old.get(f"{stem}.crt")):
                identity = ("--role", role, "--name", name)
                run("xce", "pki", "issue", self._folder, *identity, "--days", self._days)
                new |= self._read(f"{stem}.crt", f"{stem}.key")
        return new

    def https(self, old: Files, names: list[str]) -> Files:
        """Returns the new files for the API server's HTTPS certificate, which names no daemon."""
        extension = "subjectAltName=" + ",".join(map(alternative_name, names))
        if old.get("https.names") == extension.encode() and not self._is_due(old.get("https.crt")):
            return {}
        folder = self._folder
        run(
            *("openssl", "req", "-x509", "-CA", folder / "ca.crt", "-CAkey", folder / "ca.key"),
            *("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc"),
            *("-subj", "/CN=XCE API server", "-days", self._days, "-addext", extension),
            *("-addext", "basicConstraints=critical,CA:FALSE"),
            *("-addext", "extendedKeyUsage=serverAuth"),
            *("-keyout", folder / "https.key", "-out", folder / "https.crt"),
        )
        return self._read("https.crt", "https.key") | {"https.names": extension.encode()}

    def metrics_token(self, token_key: bytes) -> Files:
        """Returns a new read-only token, and the certificate with which to check the server."""
        key = self._write("token.key", token_key)
        claims = ("--user", "prometheus", "--role", "viewer", "--hours", self._days * 24)
        token = run("xce_apiserver", "token", "--key", key, *claims)
        return self._read("ca.crt") | {"token": token.strip()}

    def _is_due(self, certificate: bytes | None) -> bool:
        if certificate is None:
            return True
        check = ["openssl", "x509", "-noout", "-checkend", str(self._days * DAY_S // 3)]
        return subprocess.run(check, input=certificate, capture_output=True).returncode != 0

    def _read(self, *names: str) -> Files:
        return {name: (self._folder / name).read_bytes() for name in names}

    def _write(self, name: str, data: bytes) -> Path:
        path = self._folder / name
        path.touch(0o600)
        path.write_bytes(data)
        return path


def update(store: Store, options: argparse.Namespace, folder: Path) -> None:
    """Brings all secrets of the release up to date."""
    prefix = options.prefix

    def pods(component: str, count: int) -> list[str]:
        return [f"{prefix}-{component}-{number}" for number in range(1, count + 1)]

    root, controller, scheduler, worker, login, metrics = (
        store.read(f"{prefix}-{name}")
        for name in ("authority", "controller", "scheduler", "worker", "login", "metrics")
    )
    for secret in (controller, scheduler, worker, login):
        if secret.files and secret.files.get("ca.crt") != root.files.get("ca.crt"):
            sys.exit(
                f"the secret {root.name} is missing, or did not sign {secret.name}. Restore it, or "
                "delete the other secrets of the release too and then restart all pods"
            )
    authority = Authority(folder, without_expired(root.files, time.time()), options.days)
    token_key = controller.files.get("token.key") or secrets.token_hex(32).encode()
    updates = [
        (
            controller,
            authority.identities(controller.files, "controller", 1, 2, 3)
            | authority.identities(controller.files, "apiserver", *pods("controller", 3))
            | authority.identities(controller.files, "user", "root")
            | authority.https(controller.files, options.https_names)
            | {"token.key": token_key},
        ),
        (scheduler, authority.identities(scheduler.files, "scheduler", *pods("scheduler", 2))),
        (worker, authority.identities(worker.files, "worker", *pods("worker", options.workers))),
        (login, authority.identities(login.files, "worker", f"{prefix}-login")),
        (metrics, authority.metrics_token(token_key)),
    ]
    store.add(root, authority.files())  # first, so that no certificate is in use without a record
    for secret, files in updates:
        store.add(secret, files)


def main() -> None:
    """Exits with a message if anything fails."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--api-url", required=True, help="address of Kubernetes' API server")
    parser.add_argument("--namespace", required=True)
    parser.add_argument("--prefix", required=True, help="of the names of pods and secrets")
    parser.add_argument("--workers", required=True, type=int, help="number of workers")
    parser.add_argument("--days", required=True, type=int, help="lifetime of a certificate")
    parser.add_argument("--https-names", required=True, nargs="+", help="of XCE's API server")
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder:
            update(Store(options.api_url, options.namespace), options, Path(folder))
    except client.ApiException as error:
        sys.exit(f"Kubernetes refused a request: {error.status} {error.body}")
    except subprocess.CalledProcessError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
