"""What the chart and the provider promise. Each check leaves the release healthy."""

import json
import re
import secrets
import signal
from pathlib import Path
from typing import Any

import node
from control_plane import API_URL, wait_for
from load import under_load
from machine import CheckError
from pod_security_check import pod_security
from release import CHART, CONTROLLER_FLAGS, CONTROLLERS, POOL_NAMESPACE, Https, Release, expect
from restore_check import restore


def first_job(release: Release) -> None:
    """The manual's first job runs as its user, and so does a step on two workers."""
    expect(release.as_user("xce run -- id -un"), "user", "the job's user")
    expect(release.as_user("cd /tmp; xce run -- pwd"), "/tmp", "a job without a shared folder")
    step = "srun -N 2 sh -c 'getent hosts xce-worker-1 xce-worker-2 >/dev/null && hostname'"
    hosts = sorted(release.as_user(step).split())
    expect(hosts, ["xce-worker-1", "xce-worker-2"], "hosts that resolved both names")


def resources(release: Release) -> None:
    """A worker offers its pod's CPUs, memory and GPUs, and its users cannot read its key."""
    host = release.api("/hosts/xce-worker-1")
    expect((host["cpus"], host["memory_mb"], host["gres"]), (3, 300, {"gpu": 1}), "the offer")
    limits = release.pods()["xce-worker-1"]["spec"]["containers"][0]["resources"]["limits"]
    expect(limits, {"cpu": "3", "memory": "812Mi", node.GPU_RESOURCE: "1"}, "the pod's limits")
    job = release.submit("test -e /etc/xce/pki/worker.key -a ! -r /etc/xce/pki/worker.key")
    expect(release.result(job), ("COMPLETED", 1), "the job that finds the key unreadable")
    shared_kib = release.as_user("xce run -- df -k --output=size /dev/shm").split()[-1]
    expect(int(shared_kib), 256 << 10, "the size of /dev/shm in KiB")
    on_worker = "srun -w xce-worker-1"
    script = (
        "! head -c 1G /dev/zero >/dev/shm/left && head -c 270M /dev/zero | tail -c 270M | wc -c"
    )
    used = release.as_user(f"{on_worker} --mem=300 sh -c '{script}'")
    expect(int(used), 270 << 20, "the bytes that a job held beside a full /dev/shm")
    expect(release.as_user(f"{on_worker} --mem=32 ls -A /dev/shm"), "", "what the next job finds")


def metrics(release: Release) -> None:
    """Each endpoint of the monitor serves metrics with the monitor's token and certificate."""
    rendered = release.plane.helm(
        *("template", "xce", CHART, f"--values={release.plane.work}/values.json"),
        *("--set=metrics.serviceMonitor=true", "--show-only=templates/monitor.yaml"),
    )
    to_json = ("label", "--local", "--filename=-", "--output=json", "read=yes")
    monitor = json.loads(release.plane.kubectl(*to_json, stdin=rendered))["spec"]
    labels = ",".join(map("=".join, monitor["selector"]["matchLabels"].items()))
    [service] = release.plane.get("services", f"--selector={labels}")["items"]
    pages = ""
    for endpoint in monitor["endpoints"]:
        expect(endpoint["port"], service["spec"]["ports"][0]["name"], "the port")
        tls = endpoint["tlsConfig"]
        authority, token = (
            release.secret(source["name"])[source["key"]]
            for source in (tls["ca"]["secret"], endpoint["authorization"]["credentials"])
        )
        https = Https(service["spec"]["clusterIP"], tls["serverName"], authority, token)
        pages += https.text(endpoint["path"])
    names = set(re.findall(r"^(xce_hosts|xce_raft_role)\b", pages, re.MULTILINE))
    expect(names, {"xce_hosts", "xce_raft_role"}, "metrics of both endpoints")


def worker_drain(release: Release) -> None:
    """A deleted worker finishes its job and takes no other, and its next pod runs jobs."""
    gate = f"gate-{secrets.token_hex(4)}"
    job = release.submit(f"until [ -e {gate} ]; do sleep 2; done", requeue=True)
    host = release.wait_until_running(job)
    old = release.pods()[host]["metadata"]["uid"]
    release.plane.kubectl("delete", "pod", host, "--wait=false")
    wait_for(f"{host} to drain", lambda: release.host_state(host) == "DRAINED")
    later = release.submit(f"test -e {gate}", wanted_hosts=host)
    expect(release.result(release.submit("true")), ("COMPLETED", 1), "a job on the other worker")
    expect(release.api(f"/jobs/{later}")["state"], "PENDING", "a job for the draining worker")
    expect(release.pods()[host]["metadata"]["uid"], old, "the pod, while its job runs")
    release.machine.sh(f"touch {node.HOME}/user/{gate}")
    expect(release.result(job), ("COMPLETED", 1), "the job that ran during the drain")
    expect(release.result(later), ("COMPLETED", 1), "the job on the next pod")
    release.wait_until_ready()


def delete_pods(release: Release) -> None:
    """Under load, every pod is deleted in turn, and comes back with another address."""
    with under_load(release):
        before = _serving_pods(release)
        for name in before:
            release.plane.kubectl("delete", "pod", name)
            wait_for("a new pod", lambda: len(_serving_pods(release)) == len(before))
            release.wait_until_ready()
    _expect_all_new(before, _serving_pods(release))


def wrong_flags(release: Release) -> None:
    """An upgrade with wrong flags halts at each component's last pod, and another repairs it."""
    wrong = "--no-such-flag"
    valid = {"controller": CONTROLLER_FLAGS, "scheduler": [], "worker": []}
    before = _serving_pods(release)
    last = [max(name for name in before if name.startswith(f"xce-{each}-")) for each in valid]

    def set_flags(*more: str) -> None:
        values = (f"--set-json={c}.flags={json.dumps([*f, *more])}" for c, f in valid.items())
        release.plane.helm("upgrade", "xce", CHART, "--reuse-values", *values)

    def keeps_crashing(pod: Any) -> bool:
        restarts = [each["restartCount"] for each in pod["status"].get("containerStatuses", [])]
        return wrong in pod["spec"]["containers"][0]["args"] and max(restarts, default=0) > 1

    def all_keep_crashing() -> bool:
        pods = release.pods()
        return all(name in pods and keeps_crashing(pods[name]) for name in last)

    set_flags(wrong)
    try:
        wait_for("the last pods to crash repeatedly", all_keep_crashing)
        after = _serving_pods(release)
        for name in before.keys() - last:
            now = after.get(name, {}).get("metadata", {})
            old = before[name]["metadata"]["uid"]
            expect((now.get("uid"), now.get("deletionTimestamp")), (old, None), f"the pod {name}")
        expect(release.as_user("xce run -- id -un"), "user", "a job beside the broken pods")
    finally:
        set_flags()
        release.wait_until_ready()


def upgrade(release: Release) -> None:
    """Under load, an upgrade replaces all pods, adds a worker and renews the certificates."""
    authority, workers = release.secret("xce-authority"), release.secret("xce-worker")
    before = _serving_pods(release)
    # The longer lifetime makes the certificates due.
    values = f"image.tag={node.TAGS[1]},worker.replicas=3,certificates.days=3000"
    with under_load(release):
        release.plane.helm("upgrade", "xce", CHART, "--reuse-values", f"--set={values}")
        release.wait_until_ready()
        wait_for("the old login pod to end", lambda: len(_serving_pods(release)) == len(before) + 1)
    _expect_all_new(before, _serving_pods(release))
    expect(release.secret("xce-authority")["ca.key"] == authority["ca.key"], True, "same authority")
    renewed = release.secret("xce-worker")
    kept = [name for name, text in workers.items() if renewed[name] == text]
    expect(kept, ["ca.crt"], "files that were not renewed")
    job = release.submit("true", wanted_hosts="xce-worker-3")
    expect(release.result(job), ("COMPLETED", 1), "a job on the new worker")


def lost_volume(release: Release) -> None:
    """The manual's commands replace a controller's volume. Meanwhile, no other is stopped."""
    kubectl = release.plane.kubectl

    def can_evict() -> bool:
        budget = release.plane.get("poddisruptionbudget/xce-controller")
        return bool(budget["status"]["disruptionsAllowed"])

    wait_for("the budget to allow an eviction", can_evict)
    with under_load(release):
        old = release.plane.get("pvc/data-xce-controller-2")["spec"]["volumeName"]
        kubectl("delete", "pvc/data-xce-controller-2", "pod/xce-controller-2")
        wait_for("the new pod", lambda: _phase(release, "xce-controller-2") == "Running")
        expect(can_evict(), False, "whether the budget allows an eviction")
        expect("xce-controller-2 is not ready" in _refusal_of_upgrade(release), True, "a refusal")
        release.as_admin("cluster", "replace", 2)
        release.wait_until_ready()
        new = release.plane.get("pvc/data-xce-controller-2")["spec"]["volumeName"]
        expect(new != old, True, "whether the volume is another one")
        # The cluster now needs the new controller for its majority.
        kubectl("delete", "pod", CONTROLLERS[2])
        wait_for("the new pod", lambda: _phase(release, CONTROLLERS[2]) == "Running")
        release.wait_until_ready()


def pool(release: Release) -> None:
    """A pool starts a pod for a job, replaces it when it is deleted, and leaves nothing behind."""
    there = f"--namespace={POOL_NAMESPACE}"
    _add_pool(release, "burst")
    # The first attempt outlasts the time for draining, and the second succeeds. The harmless
    # warning signal keeps the notice from preempting the job at once.
    script = 'getent hosts "$XCE_HOST" && { [ "$XCE_ATTEMPT" = 2 ] || sleep 3600; }'
    warning = {"warn_signal": signal.SIGWINCH, "warn_before_s": 1, "time_limit_s": 7200}
    job = release.submit(script, features="burst", requeue=True, **warning)
    host = release.api(f"/hosts/{release.wait_until_running(job)}")
    expect((host["cpus"], host["memory_mb"], host["gres"]), (2, 200, {"gpu": 1}), "the offer")
    [(name, pod)] = release.pods(there).items()
    limits = pod["spec"]["containers"][0]["resources"]["limits"]
    expect(limits, {"cpu": "2", "memory": "712Mi", node.GPU_RESOURCE: "1"}, "the pod's limits")
    release.plane.kubectl("delete", there, "pod", name, "--wait=false")
    expect(release.result(job), ("COMPLETED", 2), "the job that outlasted its first pod")
    _remove_idle_pool(release, "burst")


def pool_peers(release: Release) -> None:
    """The tasks of a job on two pods of a pool connect to each other by XCE's names."""
    _add_pool(release, "pair")
    home = f"{node.HOME}/user"
    release.machine.copy_in([Path(__file__).with_name("greet_peer.py")], home)
    options = "--parsable --nodes=2 --constraint=pair --mem=100M --output=greetings"
    job = int(release.as_user(f"sbatch {options} --wrap 'srun python3 greet_peer.py'"))
    result = release.result(job)
    first, second = sorted(each["host"] for each in release.api(f"/jobs/{job}")["allocations"])
    greetings = release.machine.sh(f"sort {home}/greetings").splitlines()
    expect(greetings, [f"{first} greets {second}", f"{second} greets {first}"], "the output")
    expect(result, ("COMPLETED", 1), "the job")
    _remove_idle_pool(release, "pair")


def rights(release: Release) -> None:
    """A scheduler has four rights in the pools' namespace, and none in the release's."""

    def rights_of(account: str, namespace: str) -> set[tuple[str, str]]:
        review = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectRulesReview",
            "spec": {"namespace": namespace},
        }
        create = ("create", "--filename=-", "--output=json", "--validate=false")
        user = f"--as=system:serviceaccount:batch:{account}"
        answer = json.loads(release.plane.kubectl(*create, user, stdin=json.dumps(review)))
        rules = answer["status"]["resourceRules"]
        return {(verb, kind) for r in rules for verb in r["verbs"] for kind in r["resources"]}

    expected = {("create", "pods"), ("delete", "pods"), ("list", "pods"), ("create", "secrets")}
    for namespace, granted in ((POOL_NAMESPACE, expected), ("batch", set())):
        own = rights_of("xce-scheduler", namespace) - rights_of("default", namespace)
        expect(own, granted, f"rights in {namespace}")


def _serving_pods(release: Release) -> dict[str, Any]:
    return release.pods("--selector=app.kubernetes.io/component!=certificates")


def _refusal_of_upgrade(release: Release) -> str:
    try:
        release.plane.helm("upgrade", "xce", CHART, "--reuse-values", "--dry-run=server")
    except CheckError as error:
        return str(error)
    return ""


def _phase(release: Release, pod: str) -> str:
    return str(release.pods().get(pod, {}).get("status", {}).get("phase"))


def _add_pool(release: Release, name: str) -> None:
    """Adds a pool of at most two hosts, whose feature is its name."""
    settings = {
        "namespace": POOL_NAMESPACE,
        "pod_template": "/etc/xce/pool/pod.yaml",
        "api_url": API_URL,
        "gpu_resource": node.GPU_RESOURCE,
    }
    release.as_admin(
        *("pool", "add", name, "--provider=kubernetes", "--max=2", "--idle=20s"),
        *("--cpus=2", "--mem=200M", "--gres=gpu:1", f"--features={name}", "--provider-timeout=5m"),
        *(f"--set={key}={value}" for key, value in settings.items()),
    )


def _remove_idle_pool(release: Release, name: str) -> None:
    there = f"--namespace={POOL_NAMESPACE}"
    wait_for("all pods and secrets to go", lambda: not release.plane.get(there, "pods,secrets"))
    wait_for("the pool to have no hosts", lambda: not _pool_hosts(release))
    release.as_admin("pool", "remove", name)


def _pool_hosts(release: Release) -> list[str]:
    return [host["name"] for host in release.api("/hosts")["hosts"] if host["instance_of_pool"]]


def _expect_all_new(before: dict[str, Any], after: dict[str, Any]) -> None:
    addresses = {pod["status"]["podIP"] for pod in before.values()}
    for name, pod in after.items():
        if pod["status"]["podIP"] in addresses:
            raise CheckError(f"{name} has an old address")
        restarts = sum(status["restartCount"] for status in pod["status"]["containerStatuses"])
        expect(restarts, 0, f"restarts of {name}")


ALL = [
    first_job,
    resources,
    metrics,
    rights,
    pod_security,
    worker_drain,
    wrong_flags,
    upgrade,
    delete_pods,
    lost_volume,
    restore,
    pool,
    pool_peers,
]
