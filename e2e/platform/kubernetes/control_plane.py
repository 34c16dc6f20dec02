"""Kubernetes' control plane, its service proxy and its name server, in a private network.

They run natively, because emulation would make them very slow. The node reaches them through a tap
device, and all its traffic to services comes back through the proxy.
"""

import contextlib
import ctypes
import json
import os
import secrets
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "host"))
from machine import CheckError, Waiter

TAP = "tap0"
ADDRESS = "10.200.0.1"
NODE_ADDRESS = "10.200.0.2"
POD_NETWORK = "10.201.0.0/24"
SERVICE_NETWORK = "10.202.0.0/24"
API_URL = f"https://{ADDRESS}:6443"
DOMAIN = "xce.test"
# The limits are generous, because the node is emulated.
TIMEOUT_S = 1200
_CLONE_NEWNET = 0x40000000

wait_for = Waiter(TIMEOUT_S, CheckError, min_pause_s=3)


def run(*command: object, stdin: str = "") -> str:
    """Returns the output of a command, which must succeed."""
    words = [str(word) for word in command]
    try:
        done = subprocess.run(
            words, input=stdin, capture_output=True, text=True, timeout=2 * TIMEOUT_S
        )
    except subprocess.TimeoutExpired as error:
        raise CheckError(str(error)) from None
    if done.returncode != 0:
        output = done.stdout + done.stderr
        raise CheckError(f"exit code {done.returncode} from: {' '.join(words)}\n{output}")
    return done.stdout.strip()


def enter_private_network() -> None:
    """Moves this process into a new network namespace, whose only link is for the node."""
    if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWNET) != 0:
        raise CheckError(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name.startswith(("KUBE", "HELM_")):
            del os.environ[name]
    setup = f"""
        link set lo up
        tuntap add {TAP} mode tap
        address add {ADDRESS}/30 dev {TAP}
        link set {TAP} up
        route add {POD_NETWORK} via {NODE_ADDRESS}
        route add {SERVICE_NETWORK} dev {TAP}
    """
    run("ip", "-batch", "-", stdin=setup)
    run("sysctl", "net.ipv4.ip_forward=1", f"net.ipv4.conf.{TAP}.send_redirects=0")
    run("sysctl", "net.ipv4.conf.all.send_redirects=0")


class ControlPlane:
    """Its files and logs are in the directory `work`."""

    def __init__(self, work: Path, programs: Path) -> None:
        self.work = work
        self.kubeconfig = work / "kubeconfig"
        self._programs = programs

    def kubectl(self, *arguments: object, stdin: str = "") -> str:
        """Runs kubectl as the administrator."""
        options = (f"--kubeconfig={self.kubeconfig}", f"--cache-dir={self.work}/cache")
        return run(self._programs / "kubectl", *options, *arguments, stdin=stdin)

    def helm(self, *arguments: object) -> str:
        """Runs helm as the administrator."""
        cache = f"KUBECACHEDIR={self.work}/cache"
        return run(
            "env", cache, self._programs / "helm", f"--kubeconfig={self.kubeconfig}", *arguments
        )

    def sh(self, script: str) -> str:
        """Runs the administrator's `bash -e` script in the directory `work`."""
        settings = (f"KUBECONFIG={self.kubeconfig}", f"KUBECACHEDIR={self.work}/cache")
        path = f"PATH={self._programs}:{os.environ['PATH']}"
        return run("env", "-C", self.work, *settings, path, "bash", "-ec", script)

    def get(self, *arguments: object) -> Any:
        """Returns the JSON of `kubectl get`, or None if there is no such object."""
        text = self.kubectl("get", "--output=json", "--ignore-not-found", *arguments)
        return json.loads(text) if text else None

    def succeeds(self, *arguments: object) -> bool:
        """Returns whether a kubectl command succeeds."""
        try:
            self.kubectl(*arguments)
        except CheckError:
            return False
        return True

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Runs all parts with empty data."""
        self._write_credentials()
        work, config = self.work, f"--kubeconfig={self.kubeconfig}"
        etcd = "http://127.0.0.1:2379"
        alone = (config, "--leader-elect=false", "--secure-port=0")
        source = f"kubernetes {{\nkubeconfig {self.kubeconfig} test\n}}"
        (work / "Corefile").write_text(f"{DOMAIN} {{\nbind {ADDRESS}\n{source}\n}}\n")
        with contextlib.ExitStack() as stack:

            def start(name: str, *flags: str) -> None:
                log = stack.enter_context((work / f"{name}.log").open("w"))
                command = [str(self._programs / name), *flags]
                process = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
                stack.callback(process.kill)

            start(
                "etcd",
                f"--data-dir={work}/etcd",
                f"--listen-client-urls={etcd}",
                f"--advertise-client-urls={etcd}",
                "--listen-peer-urls=http://127.0.0.1:2380",
            )
            start(
                "kube-apiserver",
                f"--etcd-servers={etcd}",
                f"--bind-address={ADDRESS}",
                f"--advertise-address={ADDRESS}",
                f"--service-cluster-ip-range={SERVICE_NETWORK}",
                f"--tls-cert-file={work}/api.crt",
                f"--tls-private-key-file={work}/api.key",
                f"--token-auth-file={work}/tokens.csv",
                f"--service-account-issuer={API_URL}",
                f"--service-account-key-file={work}/api.key",
                f"--service-account-signing-key-file={work}/api.key",
                "--authorization-mode=RBAC",
                "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
                "--kubelet-preferred-address-types=InternalIP",
            )
            wait_for("Kubernetes' API server", lambda: self.succeeds("get", "--raw=/readyz"), 180)
            start(
                "kube-controller-manager",
                *alone,
                f"--root-ca-file={work}/api.crt",
                "--node-monitor-grace-period=30m",  # the node's clock is slow while it is busy
            )
            start("kube-scheduler", *alone)
            start(
                "kube-proxy",
                config,
                "--proxy-mode=nftables",
                "--masquerade-all",  # so that the replies come back through the proxy
                "--hostname-override=proxy",
                f"--bind-address={ADDRESS}",
                "--conntrack-max-per-core=0",  # that limit is the whole machine's
                "--oom-score-adj=0",
            )
            start("coredns", "-conf", f"{work}/Corefile")
            yield

    def _write_credentials(self) -> None:
        work, token = self.work, secrets.token_hex(16)
        run(
            *("openssl", "req", "-x509", "-newkey", "rsa:2048"),
            *("-noenc", "-subj", "/CN=test", "-addext", f"subjectAltName=IP:{ADDRESS}"),
            *("-keyout", work / "api.key", "-out", work / "api.crt"),
        )
        (work / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
        authority = f"--certificate-authority={work}/api.crt"
        for command in (
            ("set-cluster", "test", f"--server={API_URL}", authority, "--embed-certs"),
            ("set-credentials", "test", f"--token={token}"),
            ("set-context", "test", "--cluster=test", "--user=test", "--namespace=batch"),
            ("use-context", "test"),
        ):
            self.kubectl("config", *command)
