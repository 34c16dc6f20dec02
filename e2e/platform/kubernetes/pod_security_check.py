"""Asks Kubernetes which Pod Security level each component needs. No pod is started."""

import json
import secrets
from typing import Any

from control_plane import ControlPlane
from release import CHART, Release, expect

_LEVELS = ("restricted", "baseline")  # the strictest first
_WITHOUT_PERMISSIONS = {"spec": {"initContainers": [{"name": "permissions", "$patch": "delete"}]}}


def pod_security(release: Release) -> None:
    """Each component needs the Pod Security level that the manual states."""
    plane = release.plane
    suffix = secrets.token_hex(4)
    namespaces = {level: f"{level}-{suffix}" for level in _LEVELS}
    for level, namespace in namespaces.items():
        plane.kubectl("create", "namespace", namespace)
        plane.kubectl(
            "label", "namespace", namespace, f"pod-security.kubernetes.io/enforce={level}"
        )
        plane.kubectl("create", "serviceaccount", "probe", f"--namespace={namespace}")

    def level_of(pod: Any) -> str:
        spec = pod["spec"] | {"serviceAccountName": "probe"}
        probe = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe"}, "spec": spec}
        file = plane.work / "probe.json"
        file.write_text(json.dumps(probe))
        create = ("create", f"--filename={file}", "--dry-run=server")
        admitting = (n for n in _LEVELS if plane.succeeds(*create, f"--namespace={namespaces[n]}"))
        return next(admitting, "none")

    for component, expected in (
        ("controller", "baseline"),
        ("scheduler", "restricted"),
        ("certificates", "restricted"),
        ("login", "baseline"),
        ("worker", "baseline"),
        ("pools", "baseline"),
    ):
        expect({*map(level_of, _pods(plane, component))}, {expected}, f"the level of {component}")
    patch = f"--set-json=controller.podPatch={json.dumps(_WITHOUT_PERMISSIONS)}"
    patched = {*map(level_of, _pods(plane, "controller", patch))}
    expect(patched, {"restricted"}, "the level of a patched controller")
    plane.kubectl("delete", "namespace", "--wait=false", *namespaces.values())


def _pods(plane: ControlPlane, component: str, *options: str) -> list[Any]:
    """Returns the pods that a component's objects would create."""
    rendered = plane.helm(
        *("template", "xce", CHART, "--set=image.repository=xce,pools.namespace=pools"),
        "--set=ephemeral=true",
        *(f"--show-only=templates/{component}.yaml", *options),
    )
    pods = []
    for each in _objects(plane, rendered):
        spec = each.get("spec", {})
        spec = spec.get("jobTemplate", {}).get("spec", spec)
        if "template" in spec:
            claims = [claim["metadata"]["name"] for claim in spec.get("volumeClaimTemplates", [])]
            volumes = [{"name": n, "persistentVolumeClaim": {"claimName": n}} for n in claims]
            spec["template"]["spec"].setdefault("volumes", []).extend(volumes)
            pods.append(spec["template"])
        if text := each.get("data", {}).get("pod.yaml"):
            pods += _objects(plane, f"apiVersion: v1\nkind: Pod\n{text}")
    return pods


def _objects(plane: ControlPlane, yaml: str) -> list[Any]:
    to_json = ("label", "--local", "--filename=-", "--output=json", "read=yes")
    rest, objects = plane.kubectl(*to_json, stdin=yaml), []
    while rest:
        found, end = json.JSONDecoder().raw_decode(rest)
        objects += found.get("items", [found])
        rest = rest[end:].lstrip()
    return objects
