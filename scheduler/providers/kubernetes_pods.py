"""The provider `kubernetes`, whose hosts are pods. The client library has that module name."""

from __future__ import annotations

import contextlib
import copy
import functools
import hashlib
import math
import re
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from kubernetes_api import Namespace, Object
from protocol import Instance, NoAnswer, Refusal, Report, SequentialProvider, read_text, serve
from shape import gpus_of, worker_flags

SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
DNS_LABEL = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
# A label's value is too short for a key, so the key is an annotation.
POOL_LABEL = "xce-pool"
KEY_ANNOTATION = "xce-key"
# Both are defined by packaging/image/.
COMMAND = ("tini", "--", "/usr/libexec/xce/pod/pool_worker")
CREDENTIAL_DIR = "/etc/xce/credential"
# XCE has drained a host before it stops it, so the pod need not wait for jobs.
STOP_GRACE_S = 30


class Kubernetes(SequentialProvider):
    """One pod per instance, and a secret with its credential, which is deleted with the pod."""

    SETTINGS: ClassVar[Mapping[str, str]] = {
        "namespace": "Namespace of the pods. Required",
        "pod_template": (
            "File with a pod's manifest, in YAML or JSON. Its first container must have XCE's "
            "image, and that container's `args` are further flags for the worker. Required"
        ),
        "api_url": "Address of Kubernetes' API server. Default: `https://kubernetes.default.svc`",
        "ca_file": (
            "Certificate of the authority that signed the API server's. Default: that of the "
            "scheduler's own pod"
        ),
        "token_file": "File with a bearer token. Default: that of the scheduler's own pod",
        "gpu_resource": "Kubernetes' name for the pool's GPUs. Default: `nvidia.com/gpu`",
        "reserved_memory_mb": (
            "Memory that a pod gets for the worker, beyond the pool's `--mem`, in MiB. Default: 256"
        ),
    }

    def __init__(self, request: Mapping[str, Any]) -> None:
        super().__init__(request)
        settings = self.settings
        self._namespace_name = settings.matching("namespace", DNS_LABEL, "the name of a namespace")
        self._template_file = settings.path("pod_template")
        self._url = settings.matching(
            "api_url", r"https?://[^\s/]\S*", "a URL", "https://kubernetes.default.svc"
        )
        self._ca_file = settings.path("ca_file", f"{SERVICE_ACCOUNT}/ca.crt")
        self._token_file = settings.path("token_file", f"{SERVICE_ACCOUNT}/token")
        self._gpu_resource = settings.matching(
            "gpu_resource", r"[a-z0-9.-]+/[\w.-]+", "a name such as amd.com/gpu", "nvidia.com/gpu"
        )
        self._reserved_mb = settings.number("reserved_memory_mb", 256, 0, 1 << 20)

    def start_one(self, instance: Instance) -> str:
        if not instance.credential:
            raise Refusal("the scheduler supplied no credential, so the host could not join")
        manifest = self._pod(instance)
        pod = self._namespace.create_pod(manifest)["metadata"]
        owner = {"apiVersion": "v1", "kind": "Pod", "name": pod["name"], "uid": pod["uid"]}
        try:
            self._namespace.create_secret(
                {
                    "metadata": {"name": pod["name"], "ownerReferences": [owner]},
                    "stringData": {"join.xce": instance.credential},
                    "immutable": True,
                }
            )
        except Refusal as error:
            try:
                self._namespace.delete_pod(pod["name"], 0)  # it cannot start without its secret
            except (Refusal, NoAnswer):
                raise NoAnswer(str(error)) from None
            raise
        except NoAnswer:
            with contextlib.suppress(Refusal, NoAnswer):
                self._namespace.delete_pod(pod["name"], STOP_GRACE_S)  # it may have started
            raise
        return str(pod["uid"])

    def stop(self, instances: Sequence[Instance]) -> Sequence[Report]:
        reports = []
        for instance in instances:
            if self._namespace.delete_pod(_pod_name(instance), STOP_GRACE_S):
                reports.append(Report(instance.key, "stopping"))
            elif instance.id:  # otherwise, the request that creates it may still be under way
                reports.append(Report(instance.key, "stopped"))
        return reports

    def list_all(self, instances: Sequence[Instance]) -> Sequence[Report]:
        pods = self._namespace.list_pods(f"{POOL_LABEL}={_digest(self.key_prefix)}")
        on_record = {instance.key: instance for instance in instances}
        # XCE does not stop an instance that is gone, and Kubernetes would keep its pod. Until XCE
        # has dropped the instance, it still needs the cause of the end.
        with contextlib.suppress(Refusal, NoAnswer):  # the next list tries again
            for pod in pods:
                if _has_ended(pod) and _key_of(pod) not in on_record:
                    self._namespace.delete_pod(pod["metadata"]["name"], STOP_GRACE_S)
        return [_report(pod, on_record.get(_key_of(pod))) for pod in pods]

    @functools.cached_property
    def _namespace(self) -> Namespace:
        token = read_text("token_file", self._token_file).strip()
        read_text("ca_file", self._ca_file)
        return Namespace(self._url, self._ca_file, token, self._namespace_name, self.deadline)

    @functools.cached_property
    def _template(self) -> Object:
        try:
            import yaml
        except ImportError as error:
            raise Refusal(f"install the package python3-kubernetes: {error}") from None
        try:
            return dict(yaml.safe_load(read_text("pod_template", self._template_file)))
        except (yaml.YAMLError, TypeError, ValueError) as error:
            raise Refusal(f"pod_template is not a manifest: {error}") from None

    def _pod(self, instance: Instance) -> Object:
        if not re.fullmatch(DNS_LABEL, instance.host):
            raise Refusal(
                f"'{instance.host}' cannot be a pod's host name; give the pool --hosts with "
                "lower-case letters, digits and '-'"
            )
        if not self.shape["memory_mb"]:
            raise Refusal("give the pool --mem, or its workers would offer their nodes' memory")
        pod = copy.deepcopy(self._template)
        try:
            self._fill_in(pod, instance)
        except (AttributeError, LookupError, TypeError) as error:
            raise Refusal(f"pod_template is not a pod with a container: {error!r}") from None
        return pod

    def _fill_in(self, pod: Object, instance: Instance) -> None:
        name = _pod_name(instance)
        metadata = pod.setdefault("metadata", {})
        metadata["name"] = name
        metadata.setdefault("labels", {})[POOL_LABEL] = _digest(self.key_prefix)
        metadata.setdefault("annotations", {})[KEY_ANNOTATION] = instance.key

        spec = pod["spec"]
        spec["hostname"] = instance.host
        spec["restartPolicy"] = "Never"  # the credential works once
        spec.setdefault("automountServiceAccountToken", False)
        spec.setdefault("enableServiceLinks", False)
        secret = {"secretName": name, "defaultMode": 0o400}
        spec.setdefault("volumes", []).append({"name": "xce-credential", "secret": secret})

        worker = spec["containers"][0]
        worker["command"] = list(COMMAND)
        worker["args"] = worker_flags(self.shape) + worker.get("args", [])
        worker.setdefault("terminationMessagePolicy", "FallbackToLogsOnError")
        mount = {"name": "xce-credential", "mountPath": CREDENTIAL_DIR}
        worker.setdefault("volumeMounts", []).append(mount)
        # Kubernetes requests as much as the limits, unless the template has requests.
        limits = worker.setdefault("resources", {}).setdefault("limits", {})
        limits["cpu"] = str(self.shape["cpus"])
        beside_jobs_mb = self._reserved_mb + _memory_volumes_mb(spec["volumes"])
        limits["memory"] = f"{self.shape['memory_mb'] + beside_jobs_mb}Mi"
        if gpus := sum(gpus_of(self.shape).values()):
            limits[self._gpu_resource] = str(gpus)


def _memory_volumes_mb(volumes: Sequence[Object]) -> int:
    """Their files count against the pod's limit, but not against that of a job."""
    from kubernetes.utils import parse_quantity

    dirs = [volume.get("emptyDir") or {} for volume in volumes]
    sizes = [one.get("sizeLimit", 0) for one in dirs if one.get("medium") == "Memory"]
    try:
        return math.ceil(sum(map(parse_quantity, sizes)) / (1 << 20))
    except (ValueError, ArithmeticError) as error:
        raise Refusal(f"pod_template has an invalid sizeLimit: {error}") from None


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def _pod_name(instance: Instance) -> str:
    return f"xce-{_digest(instance.key)}"


def _has_ended(pod: Object) -> bool:
    return pod.get("status", {}).get("phase") in ("Succeeded", "Failed")


def _key_of(pod: Object) -> str:
    return str(pod["metadata"]["annotations"][KEY_ANNOTATION])


def _report(pod: Object, on_record: Instance | None) -> Report:
    metadata, status, key = pod["metadata"], pod.get("status", {}), _key_of(pod)
    names = {"id": metadata["uid"], "host": pod["spec"]["hostname"]}
    if _has_ended(pod):
        return Report(key, "stopped", error=_cause_of_end(status), **names)
    if "deletionTimestamp" in metadata:
        return Report(key, "stopping", **names)
    # XCE shows the error of an unknown instance, but must first have learned that the pod exists.
    if on_record and on_record.id and (cause := _cause_of_wait(status)):
        return Report(key, "unknown", error=f"{names['host']} is waiting: {cause}", **names)
    return Report(key, "running", **names)


def _container_states(status: Object) -> list[Object]:
    containers = status.get("initContainerStatuses", []) + status.get("containerStatuses", [])
    return [container.get("state", {}) for container in containers]


def _cause_of_wait(status: Object) -> str:
    """Returns why the pod has no node, or why a container cannot start, or nothing."""
    obstacles = [
        condition
        for condition in status.get("conditions", [])
        if (condition["type"], condition["status"]) == ("PodScheduled", "False")
    ] + [state.get("waiting", {}) for state in _container_states(status)]
    for obstacle in obstacles:
        if obstacle.get("reason") not in (None, "ContainerCreating", "PodInitializing"):
            return f"{obstacle['reason']}: {obstacle.get('message', '')}"
    return ""


def _cause_of_end(status: Object) -> str:
    """Returns why the pod or one of its containers failed, or nothing."""
    if "reason" in status:
        return f"{status['reason']}: {status.get('message', '')}"
    for state in _container_states(status):
        end = state.get("terminated", {})
        if end.get("exitCode"):
            output = " ".join(end.get("message", "").split())[-300:]
            return f"{end.get('reason', 'Error')}, exit code {end['exitCode']}: {output}"
    return ""


if __name__ == "__main__":
    serve(Kubernetes)
