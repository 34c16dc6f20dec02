"""Checks the rendered pods, and upgrades against a stand-in for Kubernetes. check.sh runs this."""

import contextlib
import http.server
import json
import os
import re
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

CHART = Path(__file__).with_name("xce")
REPLICAS = {"controller": 3, "scheduler": 2}
READY = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
UNREADY = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
TERMINATING = READY | {"metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}}


def render(*options: str, kubeconfig: str = os.devnull) -> subprocess.CompletedProcess[str]:
    """Runs `helm template`, which renders revision 1."""
    command = ["helm", "template", "xce", str(CHART), f"--kubeconfig={kubeconfig}", *options]
    command += ["--kube-version=1.30.0", "--namespace=batch", "--set=image.repository=xce"]
    command += ["--set=ephemeral=true"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def objects_with(pods: dict[str, object]) -> dict[str, object]:
    """Returns Kubernetes' answers by path. Other pods are ready, and None is a missing one."""
    found: dict[str, object] = {}
    for path, kind in (("/api/v1", "Pod"), ("/apis/apps/v1", "StatefulSet")):
        found[path] = {
            "resources": [{"name": f"{kind.lower()}s", "kind": kind, "namespaced": True}]
        }
    for component, count in REPLICAS.items():
        names = [f"{component}-{number + 1}" for number in range(count)]
        found[f"/apis/apps/v1/namespaces/batch/statefulsets/xce-{component}"] = {
            "kind": "StatefulSet",
            "spec": {"replicas": count},
            "status": {"readyReplicas": sum(pods.get(name) != UNREADY for name in names)},
        }
        for name in names:
            if isinstance(pod := pods.get(name, READY), dict):
                found[f"/api/v1/namespaces/batch/pods/xce-{name}"] = pod | {"kind": "Pod"}
    return found


@contextlib.contextmanager
def serving(objects: dict[str, object]) -> Iterator[str]:
    """Serves the objects on loopback, and yields the path of a kubeconfig."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            found = objects.get(self.path.partition("?")[0])
            self.send_response(200 if found else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(found or {}).encode())

        def log_message(self, *_: object) -> None:
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    cluster = {"server": f"http://127.0.0.1:{server.server_port}"}
    config = {
        "clusters": [{"name": "test", "cluster": cluster}],
        "contexts": [{"name": "test", "context": {"cluster": "test"}}],
        "current-context": "test",
    }
    with server, tempfile.NamedTemporaryFile("w") as file:
        print(json.dumps(config), file=file, flush=True)
        try:
            yield file.name
        finally:
            server.shutdown()


class ChartTest(unittest.TestCase):
    """Needs `helm` on PATH."""

    def _upgrade(self, pods: dict[str, object], *options: str) -> str:
        """Returns the refusal, or nothing."""
        with serving(objects_with(pods)) as kubeconfig:
            done = render("--is-upgrade", "--dry-run=server", *options, kubeconfig=kubeconfig)
        return done.stderr if done.returncode else ""

    def _manifest(self, template: str, *options: str) -> str:
        done = render(f"--show-only=templates/{template}.yaml", *options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def _pod(self, component: str, *options: str, **spec: object) -> Any:
        """Returns a component's pod with this patch of its spec. A patched pod is in JSON."""
        patch = f"--set-json={component}.podPatch={json.dumps({'spec': spec})}"
        manifest = self._manifest(component, patch, "--set=pools.namespace=pools", *options)
        pod = re.split(r"template:|pod\.yaml: \|", manifest)[1]
        return json.JSONDecoder().raw_decode(pod.strip())[0]

    def test_a_patch_changes_only_what_it_names(self) -> None:
        """Lists with a key are merged by it, and other lists are replaced."""
        expected = self._pod("controller")
        proxy = {"name": "HTTPS_PROXY", "value": "http://proxy:3128"}
        mount = {"name": "tmp", "mountPath": "/var/tmp"}
        sidecar = {"name": "sidecar", "image": "other"}
        patched = self._pod(
            "controller",
            priorityClassName="high",
            affinity=None,
            securityContext={"fsGroup": 0, "seccompProfile": {"$patch": "delete"}},
            initContainers=[{"name": "permissions", "$patch": "delete"}],
            containers=[
                sidecar,
                {"name": "api-server", "env": [proxy], "args": ["a"]},
                {"name": "controller", "volumeMounts": [mount]},
            ],
        )
        spec = expected["spec"]
        spec["priorityClassName"] = "high"
        spec["securityContext"]["fsGroup"] = 0
        del spec["affinity"], spec["securityContext"]["seccompProfile"], spec["initContainers"][0]
        spec["containers"][0]["volumeMounts"].append(mount)
        spec["containers"][1]["env"].append(proxy)
        spec["containers"][1]["args"] = ["a"]
        spec["containers"].append(sidecar)
        self.assertEqual(patched, expected)

    def test_an_upgrade_is_refused_if_it_would_stop_a_second_pod(self) -> None:
        """Kubernetes would begin with the last pod."""
        for name, pod in (
            ("controller-1", UNREADY),
            ("controller-2", None),
            ("controller-2", TERMINATING),
            ("scheduler-1", UNREADY),
        ):
            self.assertIn(f"xce-{name} is not ready", self._upgrade({name: pod}))

    def test_an_upgrade_may_repair_the_last_pod_or_a_failed_installation(self) -> None:
        """Neither stops a pod that is needed."""
        self.assertEqual(self._upgrade({"controller-3": UNREADY, "scheduler-2": UNREADY}), "")
        self.assertEqual(self._upgrade({f"controller-{n}": UNREADY for n in (1, 2, 3)}), "")

    def test_force_applies_to_one_revision(self) -> None:
        """--reuse-values keeps the value for later upgrades."""
        down: dict[str, object] = {"controller-1": UNREADY}
        self.assertEqual(self._upgrade(down, "--set=forceRevision=1"), "")
        self.assertIn("forceRevision=1", self._upgrade(down, "--set=forceRevision=7"))

    def test_a_daemon_that_exits_at_once_never_counts_as_ready(self) -> None:
        """An update of a parallel StatefulSet may ignore minReadySeconds."""
        for template in ("controller", "scheduler", "worker"):
            probe = r"(readiness|startup)Probe:\n.*exec:.*\n *initialDelaySeconds: [1-9]"
            self.assertRegex(self._manifest(template), probe)

    def test_workers_mount_shared_memory_once(self) -> None:
        """Kubernetes refuses two mounts at one path."""
        own = '--set-json=volumeMounts=[{"name":"own","mountPath":"/dev/shm"}]'
        for template in ("worker", "pools"):
            for options in ([], [own]):
                manifest = self._manifest(template, "--set=pools.namespace=pools", *options)
                self.assertEqual(manifest.count("/dev/shm"), 1, manifest)
                self.assertIn(f'CLEAN_SHM, value: "{json.dumps(not options)}"', manifest)

    def test_shared_memory_is_bounded_and_beside_the_memory_of_jobs(self) -> None:
        """Polling does not see its files, and they can outlive their jobs."""
        sizes = "--set=worker.memoryMiB=1000,worker.shmMiB=30,pools.shmMiB=40,pools.namespace=pools"
        worker = self._manifest("worker", sizes)
        self.assertIn("medium: Memory, sizeLimit: 30Mi", worker)
        self.assertIn("memory: 1286Mi", worker)
        self.assertIn("medium: Memory, sizeLimit: 40Mi", self._manifest("pools", sizes))
        own = '--set-json=volumeMounts=[{"name":"own","mountPath":"/dev/shm"}]'
        self.assertIn("memory: 1256Mi", self._manifest("worker", sizes, own))
        self.assertNotIn("xce-shm", self._manifest("pools", sizes, own))

    def test_every_object_names_its_namespace(self) -> None:
        """`kubectl apply` has only one default, and pools need a second namespace."""
        done = render(f"--values={CHART.with_name('all_values.yaml')}")
        for manifest in done.stdout.split("---\n")[1:]:
            self.assertEqual(len(re.findall("(?m)^  namespace: ", manifest)), 1, manifest)
        self.assertIn("\n  namespace: mark38\n", done.stdout)

    def test_the_daemons_pass_a_quota_and_the_level_restricted(self) -> None:
        """Only the container that prepares the volume needs root."""
        for component in ("controller", "scheduler", "certificates", "backup"):
            spec = self._pod(component)["spec"]
            for container in spec["containers"] + spec.get("initContainers", []):
                self.assertEqual(container["resources"]["requests"].keys(), {"cpu", "memory"})
                context = spec["securityContext"] | container["securityContext"]
                self.assertEqual(context["runAsNonRoot"], context["runAsUser"] != 0)
                if container["name"] != "permissions":
                    self.assertTrue(context["runAsNonRoot"])
                    self.assertFalse(context["allowPrivilegeEscalation"])
                    self.assertEqual(context["capabilities"], {"drop": ["ALL"]})
                    self.assertEqual(context["seccompProfile"], {"type": "RuntimeDefault"})

    def test_controllers_prefer_separate_zones(self) -> None:
        """One zone's outage must not take the majority."""
        for required in ("true", "false"):
            pod = self._pod("controller", f"--set=controller.requireSeparateNodes={required}")
            rules = pod["spec"]["affinity"]["podAntiAffinity"]
            preferred = rules["preferredDuringSchedulingIgnoredDuringExecution"]
            self.assertIn("topology.kubernetes.io/zone", str(preferred))

    def test_annotations_tell_other_tools_to_leave_workers_alone(self) -> None:
        """An autoscaler may evict a worker only if the site says so."""
        key = "cluster-autoscaler.kubernetes.io/safe-to-evict"
        for component in ("worker", "pools"):
            for option, expected in (
                (f"--set={component}.drainSeconds=3600", "false"),
                (f"--set-json={component}.podAnnotations={json.dumps({key: 'true'})}", "true"),
            ):
                annotations = self._pod(component, option)["metadata"]["annotations"]
                self.assertEqual(annotations.get(key), expected)
        self.assertEqual(annotations["argocd.argoproj.io/sync-options"], "Prune=false")

    def test_backups_are_on_unless_the_site_turns_them_off(self) -> None:
        """An upgrade with --reuse-values lacks the values, as null does here."""
        for values, is_on in (
            ("backup.keep=7", True),
            ("backup=null", True),
            ("backup.keep=0", False),
        ):
            done = render(f"--set={values}")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual('/var/backups/xce, "7"' in done.stdout, is_on, values)
            self.assertEqual("name: xce-backup" in done.stdout, is_on, values)

    def test_workers_check_their_gpus_unless_the_site_has_a_check(self) -> None:
        """A pod cannot read the kernel's log, so a failed card would keep getting jobs."""
        for values, check in (
            ("worker.gpus=0", ""),
            ("worker.gpus=1", "/usr/libexec/xce/xce_gpu_health"),
            ("worker.gpus=1,worker.healthCheck=/own", "/own"),
        ):
            manifest = self._manifest("worker", f"--set={values}")
            self.assertIn(f'HEALTH_CHECK, value: "{check}"', manifest)

    def test_all_users_of_the_image_are_refused(self) -> None:
        """They come from Debian's base system and from XCE's packages."""
        base = Path("/usr/share/base-passwd/passwd.master").read_text()
        own = (CHART.parents[1] / "systemd/xce.sysusers").read_text()
        [listed] = re.findall(r'\$taken := "(.*?)"', (CHART / "templates/checks.yaml").read_text())
        names = re.findall(r"(?m)^[^:]+(?=:)", base) + re.findall(r"(?m)^u (\S+)", own)
        self.assertEqual(set(names) - set(listed.split()), set())


if __name__ == "__main__":
    unittest.main()
