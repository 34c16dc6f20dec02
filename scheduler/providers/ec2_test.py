"""The provider `ec2` against moto, and its watcher against a mock metadata service."""

import base64
import os
import subprocess
import sys
import time
import unittest

import mock_ec2
from calls import ProviderTest, copy_of, free_port, lines_of, new_folder, wait_for, write_script
from mock_ec2 import HANG, INTERNAL_ERROR, LOSE_REPLY, NO_CAPACITY, NO_QUOTA, OK, THROTTLE
from mock_metadata import INTERRUPTION, MAINTENANCE, SPOT, Metadata

sys.path.append("e2e/releases/compat")
import history


class Ec2Test(ProviderTest):
    def setUp(self):
        super().setUp()
        self.program = copy_of("ec2")
        self.ec2, self.metadata = mock_ec2.Ec2(), Metadata()
        self.settings = self.ec2.settings(self.metadata.url)
        self.hosts = [self.instance(f"n{i}") for i in range(3)]
        self.launches = self.ec2.requests["RunInstances"]

    def machines(self):
        return self.ec2.machines(self.prefix + "*")

    def tokens(self):
        return [launch["ClientToken"] for launch in self.launches]

    def test_starts_lists_all_pages_and_terminates(self):
        self.expect("start", self.hosts, *["running"] * 3)
        ids = [report["id"] for report in self.reports]
        self.assertEqual(self.tokens(), [host["key"] for host in self.hosts])
        self.assertEqual(self.launches[0]["InstanceInitiatedShutdownBehavior"], "terminate")
        self.assertEqual(
            {tag["Key"]: tag["Value"] for tag in self.machines()[0]["Tags"]},
            {"xce-key": self.hosts[0]["key"], "xce-pool": "batch", "xce-host": "n0"},
        )
        self.ec2.catch_up()
        self.ec2.faults["DescribeInstances"] = [OK, THROTTLE]
        self.states("list")
        listed = [(report["id"], report["host"]) for report in self.reports]
        self.assertCountEqual(listed, zip(ids, ("n0", "n1", "n2"), strict=True))
        self.expect("stop", self.hosts[:1], "stopping")
        self.expect("list", self.hosts, "stopped", "running", "running")

    def test_spot_instance_from_a_template(self):
        client = self.ec2.client
        data = {"ImageId": mock_ec2.IMAGE, "InstanceType": "c5.large"}
        client.create_launch_template(LaunchTemplateName="gpu", LaunchTemplateData=data)
        subnets = [subnet["SubnetId"] for subnet in client.describe_subnets()["Subnets"]]
        group = client.describe_security_groups()["SecurityGroups"][0]["GroupId"]
        settings = {"launch_template": "gpu", "image": None, "instance_type": None}
        settings |= {"market": "spot", "max_price": "0.5", "security_groups": group}
        self.expect("start", self.hosts, *["running"] * 3, subnets=",".join(subnets), **settings)
        machines = self.machines()
        self.assertEqual(machines[0]["InstanceLifecycle"], "spot")
        self.assertEqual(machines[0]["ImageId"], mock_ec2.IMAGE)
        self.assertEqual(machines[0]["SecurityGroups"][0]["GroupId"], group)
        self.assertEqual(len({machine["SubnetId"] for machine in machines}), 1)
        self.assertEqual(self.launches[0]["InstanceMarketOptions.SpotOptions.MaxPrice"], "0.5")

    def test_capacity_and_quota_errors_end_the_call(self):
        for fault in (NO_CAPACITY, NO_QUOTA):
            hosts = [self.instance(f"n{i}") for i in range(3)]
            self.ec2.faults["RunInstances"] = [OK, fault]
            self.expect("start", hosts, "running", "failed", "failed", error=fault[1])
        self.assertEqual((len(self.launches), len(self.machines())), (4, 2))

    def test_asks_for_another_call_only_if_time_has_run_out(self):
        hosts = [self.instance(f"n{i}") for i in range(64)]
        states = self.states("start", hosts, limit_s=20)
        started = states.count("running")
        self.assertEqual(states, ["running"] * started + ["failed"] * (64 - started))
        self.assertEqual(len(self.machines()), started)
        self.assertEqual({report.get("retry") for report in self.reports[started:]}, {True})
        self.ec2.faults["RunInstances"] = [NO_CAPACITY]
        self.expect("start", self.hosts, *["failed"] * 3)
        self.assertEqual({report.get("retry") for report in self.reports}, {None})

    def test_keeps_a_job_in_one_subnet_and_moves_on_after_a_failure(self):
        subnets = ",".join(s["SubnetId"] for s in self.ec2.client.describe_subnets()["Subnets"])

        def start():
            host = self.instance("n0", job=7)
            self.expect("start", [host], "running", subnets=subnets)
            return host, self.ec2.machines(host["key"])[0]["SubnetId"]

        first, subnet = start()
        self.ec2.hidden = {self.reports[0]["id"]}
        second, unlisted = start()
        self.ec2.hidden = set()
        self.ec2.catch_up()
        self.failures = 1
        third, after_failure = start()
        self.ec2.catch_up()
        self.assertEqual((unlisted, after_failure), (subnet, subnet))
        self.states("stop", [first, second, third])
        self.assertNotEqual(start()[1], subnet)

    def test_does_not_split_a_job_over_zones_when_its_zone_is_full(self):
        subnets = ",".join(s["SubnetId"] for s in self.ec2.client.describe_subnets()["Subnets"])
        self.ec2.zone_capacity = 2
        hosts = [self.instance(f"n{i}", job=7) for i in range(3)]
        expected = ("running", "running", "failed")
        self.expect("start", hosts, *expected, error=NO_CAPACITY[1], subnets=subnets)

    def test_puts_the_network_into_the_interfaces_of_a_template(self):
        client = self.ec2.client
        data = {"ImageId": mock_ec2.IMAGE, "NetworkInterfaces": [{"DeviceIndex": 0}]}
        client.create_launch_template(LaunchTemplateName="efa", LaunchTemplateData=data)
        subnet = client.describe_subnets()["Subnets"][0]["SubnetId"]
        group = client.describe_security_groups()["SecurityGroups"][0]["GroupId"]
        settings = {"launch_template": "efa", "subnets": subnet, "security_groups": group}
        self.expect("start", self.hosts[:2], "running", "running", **settings)
        self.assertEqual(len(self.launches), 2)
        self.assertEqual(self.launches[0]["NetworkInterface.1.SubnetId"], subnet)
        self.assertEqual(self.launches[0]["NetworkInterface.1.SecurityGroupId.1"], group)

        # Only such a template needs the right to read it.
        self.ec2.faults["DescribeLaunchTemplateVersions"] = [(403, "UnauthorizedOperation")] * 2
        self.expect_refusal("DescribeLaunchTemplateVersions has failed: Unauthorized", **settings)
        del data["NetworkInterfaces"]
        client.create_launch_template(LaunchTemplateName="plain", LaunchTemplateData=data)
        self.expect("start", self.hosts[2:], "running", **settings | {"launch_template": "plain"})

    def test_says_why_an_instance_has_ended(self):
        self.ec2.volume_limit = 0
        self.expect("start", self.hosts[:1], "running")
        self.ec2.catch_up()
        self.expect("list", self.hosts[:1], "stopped", error="Client.VolumeLimitExceeded")

    def test_retries_with_the_same_token(self):
        self.ec2.faults["RunInstances"] = [THROTTLE, LOSE_REPLY, INTERNAL_ERROR, THROTTLE]
        self.expect("start", self.hosts[:1], "running")
        self.assertEqual(self.tokens(), [self.hosts[0]["key"]] * 5)
        self.assertEqual([m["InstanceId"] for m in self.machines()], [self.reports[0]["id"]])

    def test_refusal_after_a_lost_reply_proves_nothing(self):
        self.ec2.faults["RunInstances"] = [LOSE_REPLY, NO_CAPACITY]
        self.expect("start", self.hosts[:2], "unknown", "failed")
        self.ec2.catch_up()
        self.expect("list", self.hosts[:2], "running", None)

    def test_answers_by_the_deadline(self):
        self.ec2.faults["RunInstances"] = [HANG]
        self.expect("start", self.hosts[:2], "unknown", "failed", error="deadline", limit_s=20)
        self.ec2.faults["RunInstances"] = [THROTTLE] * 100
        self.expect("start", self.hosts[1:], "failed", "failed", error=THROTTLE[1], limit_s=20)
        self.assertEqual(len(self.machines()), 1)

    def test_late_instance_is_not_reported_as_stopped(self):
        self.states("start", self.hosts)
        self.ec2.catch_up()
        self.ec2.hidden = {report["id"] for report in self.reports[:2]}
        self.expect("stop", self.hosts[:1], None)
        self.expect("list", self.hosts, None, None, "running")
        self.ec2.hidden = set()
        self.expect("stop", self.hosts[:1], "stopping")

    def test_partial_list_is_an_error(self):
        self.states("start", self.hosts)
        self.ec2.faults["DescribeInstances"] = [OK, (403, "UnauthorizedOperation")]
        self.assertEqual(self.call("list"), {"error": "UnauthorizedOperation: said the mock"})

    def test_never_touches_an_instance_that_it_did_not_start(self):
        def launch(**tags):
            tags = [{"Key": "xce-key", "Value": value} for value in tags.values()]
            return self.ec2.client.run_instances(
                ImageId=mock_ec2.IMAGE,
                MinCount=1,
                MaxCount=1,
                TagSpecifications=[{"ResourceType": "instance", "Tags": tags}] if tags else [],
            )["Instances"][0]["InstanceId"]

        mine = self.hosts[0]
        self.states("start", [mine])
        own_id = self.reports[0]["id"]
        others = [launch(), launch(other_pool="xce-ffff-1"), launch(copy=mine["key"])]
        self.ec2.catch_up()
        self.states("list")
        self.assertEqual([report["id"] for report in self.reports], [own_id])
        wrong_ids = [self.instance("n9") | {"id": other} for other in others]
        self.expect("stop", [mine, *wrong_ids], "stopping", None, None, None)
        [request] = self.ec2.requests["TerminateInstances"]
        self.assertEqual([v for n, v in request.items() if n.startswith("InstanceId")], [own_id])

    def test_user_data_sets_up_joins_and_watches(self):
        self.expect_user_data_to_work(self.program)

    def test_user_data_works_on_an_image_with_the_previous_release(self):
        tree = history.unpack(list(history.COMMITS)[-1], new_folder(), "scheduler/providers")
        self.expect_user_data_to_work(f"{sys.executable} {tree}/scheduler/providers/ec2.py")

    def expect_user_data_to_work(self, program_of_image):
        folder, host = new_folder(), self.instance("n0")
        self.metadata.documents.pop(SPOT, None)
        log = folder / "log"
        write_script(folder / "bin/xce", f'[ $1 != join ] || cat >{folder}/join; echo "$*" >>{log}')
        write_script(folder / "libexec/xce/providers/ec2", f'exec {program_of_image} "$@"')
        setup = write_script(folder / "setup", f"echo 'set up' >>{log}")
        self.expect("start", [host], "running", prefix=folder, setup_script=setup)
        user_data = base64.b64decode(self.launches[-1]["UserData"]).decode()
        self.assertEqual(mock_ec2.boot(user_data, folder).wait(), 0)
        self.assertEqual((folder / "join").read_text(), host["credential"])
        self.metadata.documents[SPOT] = INTERRUPTION
        wait_for("the notice", lambda: len(lines_of(log)) == 3)
        notice = "host notice --reason EC2 spot interruption: terminate at 2030-01-02T03:04:05Z"
        self.assertEqual(lines_of(log), ["set up", "join -", notice])

    def test_refuses_bad_settings_before_any_request(self):
        long_script = write_script(self.folder / "long", "#" * 16000)
        self.expect_refusal("EC2 allows 16384", setup_script=long_script)
        self.expect_refusal("did you mean 'subnets'?", subnet="subnet-1")
        self.expect_refusal("'image' is required", image=None)
        self.expect_refusal("must be on-demand or spot", market="cheap")
        self.expect_refusal("needs market=spot", max_price="1")
        self.expect_refusal("(other) could not be found", profile="other")
        self.expect_refusal("Could not connect", endpoint_url=f"http://127.0.0.1:{free_port()}")
        self.expect_refusal("deadline", limit_s=-1)
        self.assertEqual(self.launches, [])


class WatcherCase(ProviderTest):
    flags = ()
    variables = ()

    def setUp(self):
        super().setUp()
        self.metadata, self.notices = Metadata(), self.folder / "notices"
        # The first two notices fail.
        body = f'echo "$*" >>{self.notices}; [ $(wc -l <{self.notices}) -ge 3 ]'
        xce = write_script(self.folder / "xce", body)
        flags = ["--metadata-url", self.metadata.url, "--xce", xce, "--dir", "/d", *self.flags]
        # -S hides every package outside the standard library.
        self.watcher = subprocess.Popen(
            [sys.executable, "-S", copy_of("ec2"), "watch", *flags, "--interval=0.05"],
            env=os.environ | dict(self.variables),
        )
        self.addCleanup(self.watcher.wait)
        self.addCleanup(self.watcher.kill)


class KeepWatchingTest(WatcherCase):
    flags = ("--keep-watching",)

    def test_reports_an_interruption_after_maintenance(self):
        event = {"Code": "system-reboot", "State": "active", "NotBefore": "1 Jan 2020 00:00:00 GMT"}
        self.metadata.documents[MAINTENANCE] = [event]
        wait_for("the first notice", lambda: len(lines_of(self.notices)) >= 3)
        polls = self.metadata.sessions + 3
        wait_for("further polls", lambda: self.metadata.sessions >= polls)
        self.metadata.documents[SPOT] = INTERRUPTION
        self.assertEqual(self.watcher.wait(60), 0)
        self.assertEqual(["spot" in line for line in lines_of(self.notices)], [False] * 3 + [True])


class KeepWatchingByVariableTest(KeepWatchingTest):
    flags = ()
    variables = (("XCE_KEEP_WATCHING", "1"),)


class WatchTest(WatcherCase):
    def expect_no_notice(self):
        polls = self.metadata.sessions + 3
        wait_for("further polls", lambda: self.metadata.sessions >= polls)
        self.assertEqual(lines_of(self.notices), [])

    def expect_notice(self, reason):
        self.assertEqual(self.watcher.wait(60), 0)
        self.assertEqual(lines_of(self.notices), [f"host notice --dir /d --reason {reason}"] * 3)

    def test_survives_bad_replies_and_repeats_a_spot_notice_until_it_succeeds(self):
        for self.metadata.broken in ("<html>", "[1]", '{"a": 1}', ""):
            self.expect_no_notice()
        self.metadata.documents[SPOT] = INTERRUPTION
        self.expect_notice("EC2 spot interruption: terminate at 2030-01-02T03:04:05Z")

    def test_reports_only_maintenance_that_begins_soon(self):
        def event(in_s, state):
            begins = time.strftime("%d %b %Y %H:%M:%S GMT", time.gmtime(time.time() + in_s))
            return {"Code": "system-reboot", "State": state, "NotBefore": begins}

        events = [event(4000, "active"), event(60, "canceled"), event(-60, "completed")]
        self.metadata.documents[MAINTENANCE] = events
        self.expect_no_notice()
        events.append(event(3000, "active"))
        self.expect_notice(f"EC2 maintenance: system-reboot at {events[-1]['NotBefore']}")


if __name__ == "__main__":
    unittest.main()
