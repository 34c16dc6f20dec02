"""EC2's API: moto, behind a proxy that adds what moto lacks."""

import base64
import collections
import os
import subprocess
import threading
import time
import urllib.parse
from xml.etree import ElementTree

os.environ["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "false"

import boto3
import mock_http
from calls import new_folder, write_script
from moto.server import create_backend_app

REGION, IMAGE = "eu-west-1", "ami-12345678"
PAGE_SIZE = 2
LAUNCH_BURST, LAUNCHES_PER_S = 5, 2  # EC2's default limit on requests of RunInstances
LIST_DELAY_S = 2  # until a new instance is listed
ZONE_CAPACITY = 100  # instances per subnet
VOLUME_LIMIT = 200  # beyond this many instances, a launch succeeds but its instance ends at once
# Faults. An error is a status and a code, and takes the place of the request.
OK, LOSE_REPLY, HANG = "ok", "lose the reply", "carry it out, and never reply"
THROTTLE = (503, "RequestLimitExceeded")
NO_CAPACITY = (500, "InsufficientInstanceCapacity")
NO_QUOTA = (400, "VcpuLimitExceeded")
INTERNAL_ERROR = (500, "InternalError")

_moto = create_backend_app("ec2")
_moto_lock = threading.Lock()


def _error(status, code):
    detail = f"<Code>{code}</Code><Message>said the mock</Message>"
    return status, f"<Response><Errors><Error>{detail}</Error></Errors></Response>"


class Ec2:
    """Tokens are idempotent, and lists come in small pages that lack new and `hidden` instances.

    Launches are throttled at EC2's default rate, and fail beyond `zone_capacity` or `volume_limit`.
    Each other request takes the first of `faults[action]`, and is added to `requests[action]`.
    on_launch(id, user_data) and on_terminate(id) stand for the machines.
    """

    def __init__(self, on_launch=lambda *_: None, on_terminate=lambda _: None):
        self.faults = collections.defaultdict(list)
        self.requests = collections.defaultdict(list)
        self.hidden = set()
        self.zone_capacity, self.volume_limit = ZONE_CAPACITY, VOLUME_LIMIT
        self._state_reasons = {}
        self._listed_s = {}  # by instance
        self._subnets = {}  # of the instances that run
        self._forms, self._replies = {}, {}  # by token
        self._allowance, self._allowance_s = LAUNCH_BURST, time.monotonic()
        self._rate_lock = threading.Lock()
        self._on_launch, self._on_terminate = on_launch, on_terminate
        self.url = mock_http.serve(self._respond)
        # The test's own client bypasses the proxy.
        direct = mock_http.serve(self._forward)
        self.client = boto3.client(
            "ec2", REGION, endpoint_url=direct, aws_access_key_id="a", aws_secret_access_key="b"
        )

    def settings(self, metadata_url):
        """Returns the settings of a pool that uses this mock."""
        credentials = new_folder() / "credentials"
        credentials.write_text("[pool]\naws_access_key_id=POOLKEY\naws_secret_access_key=b\n")
        return {
            "region": REGION,
            "endpoint_url": self.url,
            "metadata_url": metadata_url,
            "credentials_file": credentials,
            "profile": "pool",
            "image": IMAGE,
            "instance_type": "m5.large",
        }

    def machines(self, key="*"):
        """Returns the instances whose key tag matches."""
        reply = self.client.describe_instances(Filters=[{"Name": "tag:xce-key", "Values": [key]}])
        return [machine for group in reply["Reservations"] for machine in group["Instances"]]

    def catch_up(self):
        """From now on, lists have all instances that were launched so far."""
        self._listed_s.clear()

    def _is_listed(self, machine):
        return machine not in self.hidden and self._listed_s.get(machine, 0) <= time.monotonic()

    def _respond(self, request, body):
        if "Credential=POOLKEY/" not in request.headers["Authorization"]:
            return _error(401, "AuthFailure")
        form = dict(urllib.parse.parse_qsl(body))
        action = form["Action"]
        if action == "RunInstances" and not self._may_launch():
            return _error(*THROTTLE)
        self.requests[action].append(form)
        fault = self.faults[action].pop(0) if self.faults[action] else OK
        if isinstance(fault, tuple):
            return _error(*fault)
        reply = getattr(self, "_" + action)(request, form)
        if fault == HANG:
            request.rfile.read(1)
        return reply if fault == OK else None

    def _may_launch(self):
        with self._rate_lock:
            now_s = time.monotonic()
            gained = (now_s - self._allowance_s) * LAUNCHES_PER_S
            self._allowance, self._allowance_s = min(self._allowance + gained, LAUNCH_BURST), now_s
            if self._allowance < 1:
                return False
            self._allowance -= 1
            return True

    def _has_interfaces(self, form):
        if not (name := form.get("LaunchTemplate.LaunchTemplateName")):
            return False
        reply = self.client.describe_launch_template_versions(LaunchTemplateName=name)
        return "NetworkInterfaces" in reply["LaunchTemplateVersions"][0]["LaunchTemplateData"]

    def _forward(self, request, body):
        body = body if isinstance(body, str) else urllib.parse.urlencode(body)
        headers = {name: request.headers[name] for name in ("Authorization", "Content-Type")}
        with _moto_lock:
            reply = _moto.test_client().post("/", data=body, headers=headers)
        return reply.status_code, reply.text

    def _RunInstances(self, request, form):
        # AWS does not say whether a refused request uses up its token, so assume that it does.
        if self._forms.setdefault(form["ClientToken"], form) != form:
            return _error(400, "IdempotentParameterMismatch")
        if known := self._replies.get(form["ClientToken"]):
            return known
        if form.keys() & {"SubnetId", "SecurityGroupId.1"} and self._has_interfaces(form):
            return _error(400, "InvalidParameterCombination")
        subnet = form.get("SubnetId") or form.get("NetworkInterface.1.SubnetId")
        if list(self._subnets.values()).count(subnet) >= self.zone_capacity:
            return _error(*NO_CAPACITY)
        status, text = reply = self._forward(request, form)
        if status != 200:
            return reply
        self._replies[form["ClientToken"]] = reply
        machine = ElementTree.fromstring(text).findtext(".//{*}instanceId")
        self._listed_s[machine] = time.monotonic() + LIST_DELAY_S
        if len(self._subnets) >= self.volume_limit:
            self._state_reasons[machine] = "Client.VolumeLimitExceeded: Volume limit exceeded"
            self.client.terminate_instances(InstanceIds=[machine])
        else:
            self._subnets[machine] = subnet
            self._on_launch(machine, base64.b64decode(form["UserData"]).decode())
        return reply

    def _DescribeLaunchTemplateVersions(self, request, form):
        return self._forward(request, form)

    def _TerminateInstances(self, request, form):
        for name in form:
            if name.startswith("InstanceId."):
                self._subnets.pop(form[name], None)
                self._on_terminate(form[name])
        return self._forward(request, form)

    def _DescribeInstances(self, request, form):
        status, text = self._forward(request, form | {"MaxResults": PAGE_SIZE})
        root = ElementTree.fromstring(text)
        for groups in root.findall("{*}reservationSet"):
            groups[:] = [g for g in groups if self._is_listed(g.findtext(".//{*}instanceId"))]
        for machine in root.findall(".//{*}instancesSet/{*}item"):
            if reason := self._state_reasons.get(machine.findtext("{*}instanceId")):
                machine.find("{*}stateReason/{*}message").text = reason
        return status, ElementTree.tostring(root, encoding="unicode")


def boot(user_data, folder):
    """Runs user data as cloud-init would, with a systemctl that starts a unit's command."""
    write_script(
        folder / "path/systemctl",
        '[ "$1 $2" = "enable --now" ] || exit\n'
        '$(sed -n "s/^ExecStart=//p" "/etc/systemd/system/$3") &',
    )
    (folder / "user-data").write_text(user_data)
    (folder / "user-data").chmod(0o700)
    script = 'mount -t tmpfs tmpfs /etc/systemd/system && exec "$0"'
    return subprocess.Popen(
        ["unshare", "--mount", "sh", "-c", script, folder / "user-data"],
        env=os.environ | {"PATH": f"{folder}/path:{os.environ['PATH']}", "MACHINE": str(folder)},
        start_new_session=True,
    )
