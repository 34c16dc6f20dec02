"""The provider of Amazon EC2 instances, on demand and spot."""

from __future__ import annotations

import shlex
import sys
import zlib
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, ClassVar

import ec2_api
import ec2_watch
from ec2_interfaces import interface_parameters
from protocol import (
    Instance,
    NoAnswer,
    Refusal,
    Report,
    SequentialProvider,
    State,
    read_text,
    serve,
)

KEY_TAG, POOL_TAG, HOST_TAG, JOB_TAG = "xce-key", "xce-pool", "xce-host", "xce-job"
MAX_USER_DATA_BYTES = 16384
PAGE_SIZE = 1000
URL = r"https?://[\w.:/\[\]-]+"
# An instance that EC2 calls stopped still exists, so it counts as running until it is terminated.
STATES: dict[str, State] = {"shutting-down": "stopping", "terminated": "stopped"}

# The watcher is a unit of its own, so that it also runs after a reboot. The image may have an older
# release, which refuses unknown options, so newer settings are variables.
USER_DATA = """\
#!/bin/bash
set -e
{setup}
printf %s {credential} | {prefix}/bin/xce join -
cat >/etc/systemd/system/xce-ec2-watch.service <<'UNIT'
[Unit]
Description=XCE watcher of EC2's spot and maintenance notices
[Service]
Environment=XCE_KEEP_WATCHING=1
ExecStart={prefix}/libexec/xce/providers/ec2 watch --xce {prefix}/bin/xce {watch_flags}
Restart=on-failure
RestartSec=5
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable --now xce-ec2-watch.service
"""


class Ec2(SequentialProvider):
    """One RunInstances request per instance, because each has its own token and credential."""

    SETTINGS: ClassVar[Mapping[str, str]] = {
        "region": "The region, such as `eu-west-1`. Required",
        "endpoint_url": "Address of EC2's API. Default: the region's",
        "credentials_file": (
            "An AWS credentials file, such as `/etc/xce/aws-credentials`. Default: the SDK's usual"
            " sources, such as the role of the scheduler's own instance"
        ),
        "profile": "A profile in the credentials file",
        "launch_template": (
            "Name or ID of a launch template. The other settings override it, and XCE replaces its"
            " user data"
        ),
        "launch_template_version": "Version of the launch template. Default: `$Default`",
        "image": "ID of the machine image. Required without a template",
        "instance_type": "Type of the instances. Required without a template",
        "subnets": (
            "Subnet IDs, separated by commas. The hosts that are started for a multi-host job"
            " share a subnet, and try the next one after a back-off. Other starts pick one at"
            " random"
        ),
        "security_groups": "Security group IDs, separated by commas",
        "instance_profile": "Name or ARN of the hosts' IAM instance profile",
        "key_name": "Name of an SSH key pair",
        "market": (
            "`on-demand` or `spot`. A launch template that asks for spot instances gets them"
            " either way. Default: `on-demand`"
        ),
        "max_price": "Highest spot price per hour. Default: the on-demand price",
        "setup_script": (
            "File of a bash script that the host runs before it joins. If it fails, the host does "
            "not join. Together with the credential, it must fit into 16 KiB of user data"
        ),
        "prefix": "Where XCE is installed in the image. Default: `/usr`",
        "metadata_url": (
            "Address of the instance metadata service. Default: `http://169.254.169.254`"
        ),
        "notice_before": "How long before scheduled maintenance the host is drained. Default: 3600",
    }

    def __init__(self, request: Mapping[str, Any]) -> None:
        super().__init__(request)
        settings = self.settings
        self._launch = self._machine() | self._market()
        self._subnets = self._ids("subnets", "subnet")
        self._setup_script = settings.path("setup_script", "")
        self._prefix = settings.matching("prefix", r"/[\w./+-]*", "a plain absolute path", "/usr")
        metadata_url = settings.matching("metadata_url", URL, "a URL", "http://169.254.169.254")
        notice_before_s = settings.number("notice_before", 3600, 0, 30 * 86400)
        self._watch_flags = f"--metadata-url {metadata_url} --notice-before {notice_before_s}"
        self._user_data: dict[str, str] = {}
        self._subnet_of_job: dict[int, str] = {}
        self._interfaces: list[dict[str, Any]] = []  # of the template
        self._template_error = ""
        self._api = ec2_api.Api(
            self.deadline,
            settings.matching("region", r"[a-z0-9-]+", "the name of a region"),
            settings.matching("endpoint_url", URL, "a URL", ""),
            {
                "profile": settings.text("profile", ""),
                "credentials_file": settings.path("credentials_file", ""),
                "ec2_metadata_service_endpoint": metadata_url.rstrip("/") + "/",
            },
        )

    def start(self, instances: Sequence[Instance]) -> Sequence[Report]:
        setup = read_text("setup_script", self._setup_script) if self._setup_script else ""
        self._user_data = {i.key: self._user_data_of(i, setup) for i in instances}
        # EC2 may bind a token even to parameters that it refuses, so these are settled first.
        self._read_interfaces()
        if self._subnets and instances:
            self._subnet_of_job = self._choose_subnets(instances)
        return super().start(instances)

    def start_one(self, instance: Instance) -> str:
        try:
            return self._run(instance)
        except ec2_api.Rejected as error:
            if error.code == "InvalidParameterCombination" and self._template_error:
                raise Refusal(f"{error}; {self._template_error}") from None
            raise

    def _choose_subnets(self, instances: Sequence[Instance]) -> dict[int, str]:
        """Returns the subnet for each job. Calls that run at the same time must agree on it."""
        count = len(self._subnets)
        chosen = {i.job: self._subnets[(i.job + self.failures) % count] for i in instances if i.job}
        if chosen and count > 1:
            try:
                machines = list(self._machines([self.key_prefix + "*"]))
            except NoAnswer as error:
                raise Refusal(str(error)) from None
            for tags, machine in machines:
                is_alive = machine["State"]["Name"] not in STATES
                job = tags.get(JOB_TAG, "")
                if is_alive and job.isdecimal() and machine.get("SubnetId") in self._subnets:
                    chosen[int(job)] = machine["SubnetId"]
        return chosen | {0: self._subnets[zlib.crc32(instances[0].key.encode()) % count]}

    def _read_interfaces(self) -> None:
        """Reads the template's network interfaces, if the settings must go into them."""
        template = dict(self._launch.get("LaunchTemplate", {}))
        if not template or not (self._subnets or "SecurityGroupIds" in self._launch):
            return
        template["Versions"] = [template.pop("Version")]
        try:
            reply = self._api.call("describe_launch_template_versions", **template)
        except ec2_api.Rejected as error:  # a template without interfaces needs no such right
            self._template_error = f"DescribeLaunchTemplateVersions has failed: {error}"
            return
        except NoAnswer as error:
            raise Refusal(str(error)) from None
        for version in reply["LaunchTemplateVersions"]:
            self._interfaces = version["LaunchTemplateData"].get("NetworkInterfaces", [])
        self._api.add_raw_parameters("RunInstances", interface_parameters(self._api.last_reply_xml))

    def _placed(self, instance: Instance) -> dict[str, Any]:
        """Returns the machine's parameters with its network. Interfaces must each name that."""
        subnet = {"SubnetId": self._subnet_of_job[instance.job]} if self._subnets else {}
        launch = dict(self._launch)
        if not self._interfaces:
            return launch | subnet
        groups = launch.pop("SecurityGroupIds", None)
        network = subnet | ({"Groups": groups} if groups else {})
        return launch | {"NetworkInterfaces": [each | network for each in self._interfaces]}

    def _run(self, instance: Instance) -> str:
        tags = {KEY_TAG: instance.key, POOL_TAG: self.pool, HOST_TAG: instance.host}
        if instance.job and len(self._subnets) > 1:
            tags[JOB_TAG] = str(instance.job)
        reply = self._api.call(
            "run_instances",
            **self._placed(instance),
            MinCount=1,
            MaxCount=1,
            ClientToken=instance.key,
            UserData=self._user_data[instance.key],
            InstanceInitiatedShutdownBehavior="terminate",
            TagSpecifications=[
                {
                    "ResourceType": "instance",
                    "Tags": [{"Key": name, "Value": value} for name, value in tags.items()],
                }
            ],
        )
        return str(reply["Instances"][0]["InstanceId"])

    def stop(self, instances: Sequence[Instance]) -> Sequence[Report]:
        # An instance that EC2 does not show may yet appear, so it is left out.
        keys = [instance.key for instance in instances]
        return [self._terminate(found) for found in self._describe(keys) if found.key in keys]

    def list_all(self, instances: Sequence[Instance]) -> Sequence[Report]:
        return self._describe([self.key_prefix + "*"])

    def _terminate(self, found: Report) -> Report:
        if found.state != "running":
            return found
        try:
            self._api.call("terminate_instances", InstanceIds=[found.id])
        except (Refusal, NoAnswer) as error:
            return Report(found.key, "unknown", found.id, error=str(error))
        return Report(found.key, "stopping", found.id)

    def _describe(self, key_patterns: Sequence[str]) -> Sequence[Report]:
        found: dict[str, Report] = {}
        for tags, machine in self._machines(key_patterns):
            key = tags[KEY_TAG]
            state = STATES.get(machine["State"]["Name"], "running")
            if key not in found or state == "running":
                why = (
                    "" if state == "running" else machine.get("StateReason", {}).get("Message", "")
                )
                found[key] = Report(key, state, machine["InstanceId"], tags.get(HOST_TAG, ""), why)
        return tuple(found.values())

    def _machines(self, key_patterns: Sequence[str]) -> Iterator[tuple[dict[str, str], Any]]:
        """Yields the pool's instances with these keys, and their tags, from all pages."""
        filters = [{"Name": f"tag:{KEY_TAG}", "Values": key_patterns}]
        page: dict[str, str] = {}
        while True:
            reply = self._api.call(
                "describe_instances", Filters=filters, MaxResults=PAGE_SIZE, **page
            )
            for machine in (m for group in reply["Reservations"] for m in group["Instances"]):
                tags = {tag["Key"]: tag["Value"] for tag in machine.get("Tags", ())}
                key = tags.get(KEY_TAG, "")
                # A copy of an instance has its tags, but another token.
                if key.startswith(self.key_prefix) and (machine.get("ClientToken") or key) == key:
                    yield tags, machine
            if not reply.get("NextToken"):
                return
            page = {"NextToken": reply["NextToken"]}

    def _user_data_of(self, instance: Instance, setup: str) -> str:
        if not instance.credential:
            raise Refusal("the scheduler supplied no credential, so the host could not join")
        text = USER_DATA.format(
            setup=f"bash <(printf %s {shlex.quote(setup)})" if setup else "",
            credential=shlex.quote(instance.credential),
            prefix=self._prefix.rstrip("/"),
            watch_flags=self._watch_flags,
        )
        if (size := len(text.encode())) > MAX_USER_DATA_BYTES:
            raise Refusal(
                f"the user data has {size} bytes, and EC2 allows {MAX_USER_DATA_BYTES}; "
                "shorten setup_script"
            )
        return text

    def _machine(self) -> dict[str, Any]:
        """Returns the parameters of RunInstances that describe the machine."""
        settings = self.settings
        template = settings.text("launch_template", "")
        version = settings.text("launch_template_version", "")
        if version and not template:
            raise Refusal("the setting 'launch_template_version' needs 'launch_template'")
        default = "" if template else None
        launch: dict[str, Any] = {
            "ImageId": settings.text("image", default),
            "InstanceType": settings.text("instance_type", default),
            "SecurityGroupIds": self._ids("security_groups", "sg"),
            "KeyName": settings.text("key_name", ""),
        }
        if template:
            field = "LaunchTemplateId" if template.startswith("lt-") else "LaunchTemplateName"
            launch["LaunchTemplate"] = {field: template, "Version": version or "$Default"}
        if role := settings.text("instance_profile", ""):
            launch["IamInstanceProfile"] = {"Arn" if role.startswith("arn:") else "Name": role}
        return {name: value for name, value in launch.items() if value}

    def _market(self) -> dict[str, Any]:
        """Returns the parameters of RunInstances that ask for a spot instance."""
        max_price = self.settings.matching("max_price", r"\d+(\.\d+)?", "a decimal number", "")
        if self.settings.choice("market", "on-demand", "spot") != "spot":
            if max_price:
                raise Refusal("the setting 'max_price' needs market=spot")
            return {}
        # A persistent request would start instances that XCE has not asked for.
        options = {"SpotInstanceType": "one-time", "InstanceInterruptionBehavior": "terminate"}
        if max_price:
            options["MaxPrice"] = max_price
        return {"InstanceMarketOptions": {"MarketType": "spot", "SpotOptions": options}}

    def _ids(self, setting: str, kind: str) -> list[str]:
        one = rf"{kind}-[0-9a-f]+"
        expected = f"IDs such as {kind}-0abc, separated by commas"
        value = self.settings.matching(setting, f"{one}(,{one})*", expected, "")
        return value.split(",") if value else []


if __name__ == "__main__":
    if sys.argv[1:2] == ["watch"]:
        ec2_watch.main(sys.argv[2:])
    else:
        serve(Ec2)
