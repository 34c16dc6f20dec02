"""An API server with tokens, for tests that run in a site."""

import contextlib
import json
import os
import pathlib
import re
import secrets
import subprocess
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

import cases

KEY = pathlib.Path("/etc/xce/pki/token.key")  # in the site's own copy of /etc


@contextlib.contextmanager
def serving(program: str) -> Iterator[None]:
    """Sets SLURMRESTD_URL, and SLURM_JWT to root's token. Root may act as a portal."""
    masters = re.findall(r'masters = "(.*)"', pathlib.Path("/etc/xce/xce.toml").read_text())[0]
    if not KEY.exists():
        KEY.parent.mkdir(exist_ok=True)
        KEY.touch(0o600)
        KEY.write_text(secrets.token_hex(32))
    with tempfile.TemporaryDirectory() as name:
        settings, port = pathlib.Path(name, "apiserver.yaml"), pathlib.Path(name, "port")
        settings.write_text(f"listen: 127.0.0.1:0\nauth: {{key_file: {KEY}, portals: [root]}}\n")
        flags = [f"--config={settings}", f"--peers={masters}", f"--port-file={port}"]
        with subprocess.Popen([program, *flags, "--log-level=error"]) as server:
            try:
                cases.wait_for("the API server listens", port.exists)
                os.environ["SLURMRESTD_URL"] = f"http://127.0.0.1:{port.read_text().strip()}"
                os.environ["SLURM_JWT"] = token()
                yield
            finally:
                server.terminate()


def token(options: str = "") -> str:
    return str(cases.sh(f"scontrol token {options}", "/")).strip().removeprefix("SLURM_JWT=")


def ask(method: str, path: str, body: Any = None, **headers: str) -> tuple[int, Any]:
    """Returns the status and the document. `user`, `token` and `key` set headers."""
    sent = {"X-SLURM-USER-TOKEN": headers.get("token", os.environ["SLURM_JWT"])}
    if "user" in headers:
        sent["X-SLURM-USER-NAME"] = headers["user"]
    if "key" in headers:
        sent["Idempotency-Key"] = headers["key"]
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(os.environ["SLURMRESTD_URL"] + path, data, sent, method=method)
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(request, timeout=60) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)


def job(folder: pathlib.Path, command: str, **fields: Any) -> dict[str, Any]:
    """A job description that runs the command in the folder. HOME has root's certificate."""
    return {
        "script": f"#!/bin/sh\n{command}\n",
        "environment": [f"{name}={os.environ.get(name, '/')}" for name in ("HOME", "PATH")],
        "current_working_directory": str(folder),
        **fields,
    }
