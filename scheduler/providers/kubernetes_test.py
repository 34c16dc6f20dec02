"""The provider against a stand-in for the API server. e2e/platform/kubernetes/ uses a real one."""

import json
import unittest
import urllib.parse

import mock_http
from calls import PROGRAMS, ProviderTest, free_port

TEMPLATE = """
metadata: {labels: {site: lab}}
spec:
  containers:
    - {name: worker, image: xce, args: [--min-uid=500], resources: {requests: {cpu: 1}}}
"""
CONFLICT = 409, "Conflict"  # over a ResourceQuota
THROTTLED = 429, "TooManyRequests"
LOSE_REPLY = "carry it out, and hang up"


class Api:
    """Stores pods and secrets.

    `faults` maps a method and a kind to a status, or to a status and a reason; None hangs up. Each
    entry of a list applies to one request.
    """

    def __init__(self):
        self.objects = {"pods": {}, "secrets": {}}
        self.faults = {}
        self.url = mock_http.serve(self.respond)

    def respond(self, request, body):
        url = urllib.parse.urlsplit(request.path)
        kind, _, name = url.path.removeprefix("/api/v1/namespaces/hosts/").partition("/")
        if request.headers["Authorization"] != "Bearer sesame":
            return 401, '{"message": "Unauthorized"}'
        fault = self.faults.get((request.command, kind), [])
        if fault == []:
            return self.carry_out(request, kind, name, body)
        if isinstance(fault, list):
            fault = fault.pop(0)
        if fault == LOSE_REPLY:
            self.carry_out(request, kind, name, body)
            return None
        status, reason = fault if isinstance(fault, tuple) else (fault, "")
        return status and (status, json.dumps({"message": f"no {kind} today", "reason": reason}))

    def carry_out(self, request, kind, name, body):
        objects = self.objects[kind]
        if request.command == "POST":
            new = json.loads(body)
            if new["metadata"]["name"] in objects:
                return 409, '{"reason": "AlreadyExists"}'
            new["metadata"]["uid"] = f"uid-{new['metadata']['name']}"
            objects[new["metadata"]["name"]] = new
            return 201, json.dumps(new)
        if request.command == "DELETE":
            if name not in objects:
                return 404, "{}"
            objects[name]["metadata"]["deletionTimestamp"] = "2027-01-01T00:00:00Z"
            return 200, json.dumps(objects[name])
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(request.path).query))
        if field := query.get("fieldSelector"):
            return 200, json.dumps({"items": [objects[field.removeprefix("metadata.name=")]]})
        label = tuple(query["labelSelector"].split("="))
        items = [pod for pod in objects.values() if label in pod["metadata"]["labels"].items()]
        return 200, json.dumps({"items": items})


class KubernetesTest(ProviderTest):
    program = PROGRAMS / "kubernetes"

    def setUp(self):
        super().setUp()
        self.api = Api()
        self.pods, self.secrets = self.api.objects["pods"], self.api.objects["secrets"]
        self.settings = {"namespace": "hosts", "api_url": self.api.url}
        for name, text in {
            "pod_template": TEMPLATE,
            "token_file": "sesame\n",
            "ca_file": "",
        }.items():
            self.settings[name] = self.folder / name
            self.settings[name].write_text(text)

    def start(self, *hosts, **settings):
        instances = [self.instance(host) for host in hosts]
        self.expect("start", instances, *["running"] * len(hosts), **settings)
        return [
            new | {"id": report["id"]} for new, report in zip(instances, self.reports, strict=True)
        ]

    def deleted(self):
        return ["deletionTimestamp" in pod["metadata"] for pod in self.pods.values()]

    def test_volumes_in_memory_are_added_to_the_limit(self):
        volumes = """  volumes:
    - {name: shm, emptyDir: {medium: Memory, sizeLimit: SIZE}}
    - {name: unbounded, emptyDir: {medium: Memory}}
    - {name: disk, emptyDir: {sizeLimit: 5Gi}}
"""
        self.settings["pod_template"].write_text(TEMPLATE + volumes.replace("SIZE", "lots"))
        self.expect_refusal("invalid sizeLimit")
        self.settings["pod_template"].write_text(TEMPLATE + volumes.replace("SIZE", "1Gi"))
        self.start("n1")
        [pod] = self.pods.values()
        self.assertEqual(pod["spec"]["containers"][0]["resources"]["limits"]["memory"], "1580Mi")

    def test_a_pod_has_the_shape_and_its_credential_is_in_a_secret(self):
        self.shape |= {"gres": {"gpu:h100": 2, "gpu:a100": 1, "disk": 5}, "features": ["ib"]}
        [instance] = self.start("n1", gpu_resource="amd.com/gpu")
        [pod], [secret] = self.pods.values(), self.secrets.values()
        [worker] = pod["spec"]["containers"]
        flags = "--cpus=2 --memory-mb=300 --gres=gpu:h100:2,gpu:a100:1,disk:5 --features=ib"
        self.assertEqual(worker["args"], [*flags.split(), "--min-uid=500"])
        limits = {"cpu": "2", "memory": "556Mi", "amd.com/gpu": "3"}
        self.assertEqual(worker["resources"], {"limits": limits, "requests": {"cpu": 1}})
        self.assertEqual((pod["spec"]["hostname"], pod["spec"]["restartPolicy"]), ("n1", "Never"))
        self.assertEqual(pod["metadata"]["labels"]["site"], "lab")
        self.assertNotIn("secret of n1", json.dumps(pod))
        self.assertEqual(secret["stringData"], {"join.xce": instance["credential"]})
        self.assertEqual(secret["metadata"]["ownerReferences"][0]["uid"], instance["id"])
        [volume] = pod["spec"]["volumes"]
        self.assertEqual(volume["secret"]["secretName"], secret["metadata"]["name"])

    def test_a_list_has_the_strays_of_this_pool_and_nothing_of_another(self):
        self.start("other")
        self.prefix = "xce-00000000000000ff-"
        [stray] = self.start("n1")
        report = {"key": stray["key"], "state": "running", "id": stray["id"], "host": "n1"}
        self.assertEqual(self.call("list"), {"instances": [report]})
        [_, pod] = self.pods.values()
        self.assertIn("--gres=gpu:0", pod["spec"]["containers"][0]["args"])

    def test_an_instance_is_stopped_only_when_its_pod_is_gone(self):
        instances = [*self.start("n1"), self.instance("unconfirmed")]
        self.expect("stop", instances, "stopping", None)
        self.expect("list", instances, "stopping", None)
        self.pods.clear()
        self.expect("stop", instances, "stopped", None)

    def test_a_pod_that_has_ended_is_reported_with_its_cause_until_xce_has_dropped_it(self):
        instances = self.start("n1", "n2", "n3")
        killed, evicted, _ = self.pods.values()
        end = {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}
        killed["status"] = {"phase": "Failed", "containerStatuses": [{"state": end}]}
        evicted["status"] = {"phase": "Failed", "reason": "Evicted", "message": "low on disk"}
        self.expect("list", instances, "stopped", "stopped", "running", error="OOMKilled")
        self.assertEqual(self.reports[1]["error"], "Evicted: low on disk")
        self.assertEqual(self.deleted(), [False, False, False])
        self.states("list", instances[:1])
        self.assertEqual(self.deleted(), [False, True, False])

    def test_a_failed_init_container_is_the_cause_of_the_end(self):
        instances = self.start("n1")
        [pod] = self.pods.values()
        pod["status"] = {
            "phase": "Failed",
            "initContainerStatuses": [{"state": {"terminated": {"exitCode": 3}}}],
            "containerStatuses": [{"state": {"waiting": {"reason": "PodInitializing"}}}],
        }
        self.expect("list", instances, "stopped", error="exit code 3")

    def test_a_pod_that_cannot_start_says_why(self):
        instances = self.start("n1")
        [pod] = self.pods.values()
        no_node = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
        no_image = [{"state": {"waiting": {"reason": "ImagePullBackOff", "message": "no tag"}}}]
        for status, cause in (
            ({"conditions": [no_node | {"message": "no GPU"}]}, "Unschedulable: no GPU"),
            ({"containerStatuses": no_image}, "ImagePullBackOff: no tag"),
            ({"initContainerStatuses": no_image}, "ImagePullBackOff: no tag"),
        ):
            pod["status"] = {"phase": "Pending"} | status
            self.expect("list", instances, "unknown", error=f"n1 is waiting: {cause}")
        self.expect("list", [instances[0] | {"id": ""}], "running")
        self.assertEqual(self.call("list")["instances"][0]["state"], "running", "a stray")
        pod["status"] = {
            "conditions": [{"type": "Ready", "status": "False", "reason": "ContainersNotReady"}],
            "containerStatuses": [{"state": {"waiting": {"reason": "ContainerCreating"}}}],
        }
        self.expect("list", instances, "running")

    def test_a_start_outlasts_conflicts_throttling_and_lost_replies(self):
        for kind in ("pods", "secrets"):
            self.api.faults["POST", kind] = [CONFLICT, THROTTLED, 500, LOSE_REPLY]
        instances = self.start("n1", "n2")
        owners = [each["metadata"]["ownerReferences"][0]["uid"] for each in self.secrets.values()]
        self.assertEqual(owners, [instance["id"] for instance in instances])
        self.assertEqual(self.deleted(), [False, False])

    def test_a_start_has_failed_only_if_no_pod_can_exist(self):
        for fault, state in (
            (403, "failed"),
            (CONFLICT, "failed"),
            ([500, 403], "unknown"),
            (409, "unknown"),
            (500, "unknown"),
            (None, "unknown"),
        ):
            with self.subTest(fault):
                self.api.faults = {("POST", "pods"): fault}
                error = "no pods today" if fault else "no valid answer"
                self.expect("start", [self.instance("n1")], state, error=error)
        self.expect_refusal("cannot connect", api_url=f"http://127.0.0.1:{free_port()}")

    def test_a_pod_without_its_secret_is_deleted(self):
        self.api.faults = {("POST", "secrets"): 403}
        self.expect_refusal("no secrets today")
        [pod] = self.pods.values()
        self.assertIn("deletionTimestamp", pod["metadata"])
        self.api.faults = {("POST", "secrets"): 500}
        self.expect("start", [self.instance("n3")], "unknown", error="no secrets today")
        self.assertEqual(self.deleted(), [True, True])
        self.api.faults = {("POST", "secrets"): 403, ("DELETE", "pods"): 403}
        self.expect("start", [self.instance("n2")], "unknown", error="no secrets today")

    def test_a_failed_list_or_stop_is_an_error(self):
        self.api.faults = {("GET", "pods"): 403, ("DELETE", "pods"): 500}
        for verb in ("list", "stop"):
            answer = self.call(verb, [self.instance("n1")])
            self.assertEqual(answer, {"error": "Kubernetes: no pods today"})

    def test_invalid_input_starts_nothing(self):
        self.expect_refusal("'namespace' is required", namespace=None)
        self.expect_refusal("'api_url' must be a URL", api_url="localhost")
        self.expect_refusal("cannot read token_file", token_file="/missing")
        self.expect(
            "start", [self.instance("GPU_1")], "failed", error="cannot be a pod's host name"
        )
        self.expect("start", [self.instance("n1")], "failed", error="deadline", limit_s=-1)
        for text, error in (("{", "not a manifest"), ("spec: {}", "not a pod with a container")):
            (self.folder / "wrong").write_text(text)
            self.expect_refusal(error, pod_template=self.folder / "wrong")
        self.shape["memory_mb"] = 0
        self.expect_refusal("give the pool --mem")
        self.assertEqual(self.pods, {})


if __name__ == "__main__":
    unittest.main()
