#!/usr/bin/env python3
"""Roles, private data and tokens in `xce` and the Slurm commands, on a real cluster.

The users are system accounts that every Linux has. No job runs, so the test does not need root.
"""

from __future__ import annotations

import contextlib
import grp
import json
import pwd
import re
import subprocess
import unittest
from http import HTTPStatus

import shared_cluster
from shared_cluster import SharedCluster, User, wait_until

USAGE, NOT_FOUND, DENIED, NO_PRIMARY = 2, 3, 4, 5
SITE = """
[access]
administrators = []
operators = []
private_data = []

[queues.default]

[accounts.lab]
max_cpus = 8
coordinators = []
users = ["bin", "daemon"]

[accounts.rival]
coordinators = []
users = ["games"]
"""


class RolesTest(unittest.TestCase):
    cluster: SharedCluster
    admin: User
    head: User  # in lab
    member: User  # in lab
    rival: User
    helper: User  # in no account
    host: str

    @classmethod
    def setUpClass(cls) -> None:
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.cluster = stack.enter_context(shared_cluster.running())
        cls.admin = cls.cluster.owner
        users = map(cls.cluster.add_user, ("daemon", "bin", "games", "mail"))
        cls.head, cls.member, cls.rival, cls.helper = users
        hosts = wait_until("the host joins", lambda: cls.admin.json("xce hosts")["hosts"])
        cls.host = hosts[0]["name"]
        cls.admin(f"xce drain {cls.host}")

    def setUp(self) -> None:
        self.admin.run("xce kill --all-users --state alive")
        self.apply(SITE, "--prune")

    def apply(self, text: str, flags: str = "") -> str:
        self.admin.write("site.toml", text)
        return self.admin(f"xce config apply site.toml {flags}")

    def refuses(self, user: User, line: str, code: int, words: str = "") -> None:
        done = user.run(line)
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout}{done.stderr}")
        self.assertIn(words, done.stdout + done.stderr)

    def submit(self, user: User) -> str:
        return user(f"xce submit --quiet --name of-{user.name} --workdir / -- true")

    def roles(self) -> tuple[list[str], list[str], dict[str, list[str]]]:
        shown = self.admin.json("xce role show")
        return shown["administrators"], shown["operators"], shown["coordinators"]

    def test_a_blocked_users_repeat_names_the_earlier_job(self) -> None:
        submit = "xce submit --quiet --submit-key nightly -- true"
        job = self.member(submit).strip()
        self.admin("xce block bin")
        try:
            self.assertEqual(self.member(submit).strip(), job)
            self.refuses(self.member, submit.replace("nightly", "other"), DENIED, "is blocked")
        finally:
            self.admin("xce unblock bin")
        self.assertIn("the block has ended", self.member(f"xce job {job}"))

    def test_a_block_resolves_a_uid_and_warns_of_an_unknown_user(self) -> None:
        self.admin(f"xce block {pwd.getpwnam('bin').pw_uid}")
        try:
            self.refuses(self.member, "xce submit -- true", DENIED, "is blocked")
        finally:
            self.admin("xce unblock bin")
        self.assertIn("no user Bin", self.admin.run("xce block Bin").stderr)
        self.admin("xce unblock Bin")

    def test_an_operator_manages_jobs_and_hosts_but_no_policy(self) -> None:
        job = self.submit(self.member)
        self.refuses(self.helper, f"xce hold {job}", DENIED)
        self.admin("xce role add operator mail")
        self.assertIn("Your role: operator", self.helper("xce role show"))
        self.helper("scontrol hold jobname=of-bin")
        self.assertEqual(self.admin(f"squeue -h -j {job} -o %r"), "JobHeldAdmin")
        self.helper(f"xce drain {self.host} --reason disk")
        self.helper(f"xce reservation create w --hosts {self.host} --maintenance --duration 1h")
        self.helper("xce limits '*'")
        for line in ("queue close default", "role add administrator mail", "cluster privacy jobs"):
            self.refuses(self.helper, f"xce {line}", DENIED)
        self.refuses(self.helper, "scrontab -u bin -l", 1, "administrator")
        self.admin("xce role remove operator mail")
        self.refuses(self.helper, f"xce kill {job}", DENIED)

    def test_a_group_gives_its_members_a_role(self) -> None:
        group = grp.getgrgid(pwd.getpwnam("mail").pw_gid).gr_name
        self.admin(f"xce role add administrator @{group}")
        self.helper("xce qos add fast")
        self.helper("xce config export")
        self.refuses(self.helper, "scrontab -u bin -l", 1, "no crontab for bin")
        self.refuses(self.member, "xce qos remove fast", DENIED)

    def test_wrong_role_commands_change_nothing(self) -> None:
        for line, code in (
            ("role remove operator bin", NOT_FOUND),
            ("role remove coordinator bin --account lab", NOT_FOUND),
            ("role add coordinator bin --account none", NOT_FOUND),
            ("role add coordinator bin", USAGE),
            ("role add operator bin --account lab", USAGE),
            ("role add operator @", USAGE),
            ("role add king bin", USAGE),
            ("cluster privacy hosts", USAGE),
            ("cluster privacy jobs,none", USAGE),
            ("token revoke", USAGE),
            ("token revoke ci --all", USAGE),
        ):
            self.refuses(self.admin, f"xce {line}", code)
        self.assertEqual(self.roles(), ([], [], {}))

    def test_the_rights_need_no_cluster(self) -> None:
        rights = self.member.json("xce --masters 127.0.0.1:1 role rights")["rights"]
        [row] = (row for row in rights if row["name"] == "control_jobs")
        self.assertEqual((row["user"], row["coordinator"]), ("own", "account"))

    def test_a_coordinator_gives_no_more_than_the_account_has(self) -> None:
        self.assertNotIn("COORDINATORS", self.admin("xce account show"))
        self.admin("xce role add coordinator daemon --account lab")
        self.assertRegex(self.member("xce account show lab"), r"COORDINATORS.*\nlab .* daemon ")
        self.head("xce account add optics --parent lab --max-cpus 8")
        self.head("xce account add optics --user bin")
        self.head("xce role add coordinator bin --account optics")
        for line in (
            "account modify optics --max-cpus 9",
            "account modify lab --max-cpus 9",
            "account add rival --user daemon",
            "role add coordinator bin --account lab",
        ):
            self.refuses(self.head, f"xce {line}", DENIED)
        self.head(f"xce kill {self.submit(self.member)}")
        self.refuses(self.head, f"xce kill {self.submit(self.rival)}", DENIED)

    def test_a_coordinator_uses_sacctmgr(self) -> None:
        self.admin("xce qos add high --for-everyone yes")  # and no QOS "normal"
        self.admin("sacctmgr -i add coordinator account=lab names=daemon")
        self.head("sacctmgr -i add account optics parent=lab")
        self.head("sacctmgr -i add user mail account=optics qos=high maxjobs=2")
        before = self.admin("xce config export")
        for line in (
            "modify account optics set grptres=cpu=9",
            "add user news account=lab adminlevel=operator",
            "delete account lab",
        ):
            self.refuses(self.head, f"sacctmgr -i {line}", 1, "cannot change")
        self.assertEqual(self.admin("xce config export"), before)
        self.head("sacctmgr -i delete account optics")

    def test_sacctmgr_shows_and_changes_roles(self) -> None:
        for line in (
            "add account optics parent=lab",
            "add user mail account=optics adminlevel=operator",
            "modify user games set adminlevel=admin",
            "add coordinator account=lab names=bin,daemon",
            "remove coordinator account=lab names=bin",
            "modify account lab set fairshare=3",
        ):
            self.admin(f"sacctmgr -i {line}")
        self.assertEqual(self.roles(), (["games"], ["mail"], {"lab": ["daemon"]}))
        self.assertEqual(
            self.member("sacctmgr -P show user withcoord").split("\n"),
            [
                "User|Def Acct|Admin|Coord Accounts",
                "bin|lab|None|",
                "daemon|lab|None|lab,optics",
                "games|rival|Administrator|",
                "mail|optics|Operator|",
            ],
        )
        self.assertEqual(
            self.member("sacctmgr -nP show user where adminlevel=op format=user"), "mail"
        )
        self.assertRegex(self.member("sacctmgr -nP show account optics withcoord"), r"\|daemon$")
        [optics] = self.member.json("sacctmgr show account optics withcoord")["accounts"]
        self.assertEqual(optics["coordinators"], [{"name": "daemon", "direct": False}])
        self.refuses(self.admin, "sacctmgr -i remove coordinator names=bin", 1, "Nothing")
        self.refuses(self.admin, "sacctmgr -i modify user bin set adminlevel=king", 1)
        self.admin("sacctmgr -i modify user games set adminlevel=operator")
        self.admin("sacctmgr -i delete user daemon,mail")
        self.assertEqual(self.roles(), ([], ["games"], {}))

    def test_private_jobs_are_in_no_list(self) -> None:
        for user in (self.member, self.rival):
            user(f"xce kill {self.submit(user)}")
        own, other = self.submit(self.member), self.submit(self.rival)
        lists = (
            "xce jobs --all",
            "xce history",
            "xce top",
            "squeue -o %u",
            "sacct -a -o user",
            "sprio -o %u",
        )
        for line in lists:
            wait_until(line, lambda: "games" in self.member(line))  # noqa: B023 (called at once)
        self.admin("xce role add coordinator daemon --account lab")
        self.admin("xce role add operator mail")
        self.admin("xce cluster privacy jobs")
        for line in lists:
            for user in (self.member, self.head):
                self.assertRegex(user(line), r"\bbin\b", line)
                self.assertNotIn("games", user(line), line)
            self.assertIn("games", self.helper(line), line)
        self.assertIn("private jobs are not listed", self.member("xce top"))
        self.refuses(self.member, "xce jobs --user games", 0, "private")
        self.assertIn(f"Job {own} is", self.member(f"xce why {own}"))
        for line in ("xce why", "xce job", "xce jobs", "xce history", "xce kill", "xce logs"):
            for job in (other, 9999):
                self.refuses(self.member, f"{line} {job}", NOT_FOUND, "jobs are private")

    def test_commands_take_their_user_from_the_certificate(self) -> None:
        self.admin("xce account modify lab --user bin --max-time 20m")
        self.admin("xce cluster privacy jobs")
        self.refuses(self.member, "sbatch --test-only -t 50 --wrap true", 1, "time limit")
        tried = self.member("xce submit --json --dry-run --time 5m --workdir / -- true")
        self.assertEqual(json.loads(tried)["outlook"]["state"], "PENDING")
        self.assertIn("lab|bin", self.member("sshare -n -P -o account,user"))
        self.member(f"scontrol uhold {self.submit(self.member)}")

    def test_a_wait_says_that_its_job_has_become_private(self) -> None:
        job = self.rival("xce submit --quiet --hold -- true")
        command = [shared_cluster.BUILT / "cli/xce", "wait", "--timeout=2m", job]
        with subprocess.Popen(
            command, env=self.member.env, stderr=subprocess.PIPE, text=True
        ) as wait:
            assert wait.stderr is not None
            self.assertTrue(any("is held" in line for line in wait.stderr))
            self.admin("xce cluster privacy jobs")
            self.admin(f"xce kill {job}")
            self.assertIn("no longer visible to you; other users' jobs are", wait.stderr.read())

    def test_private_usage_is_in_no_report(self) -> None:
        for account, user in (("lab", "bin"), ("rival", "games")):
            self.admin(f"xce ledger correct -A {account} -u {user} -q default cpu=5 --reason test")
        reports = (
            "xce report",
            "sshare -a",
            "sreport cluster AccountUtilizationByUser start=now-1days end=now+1days",
        )
        for line in reports:
            wait_until(line, lambda: "games" in self.member(line))  # noqa: B023 (called at once)
            self.assertNotIn("private", self.member.run(line).stderr)
        self.admin("xce cluster privacy usage")
        for line in reports:
            done = self.member.run(line)
            self.assertRegex(done.stdout, r"\bbin\b")
            self.assertNotIn("games", done.stdout)
            self.assertIn("private data", done.stderr)

    def test_private_accounts_are_in_no_list(self) -> None:
        self.assertRegex(self.member("scontrol show config"), r"PrivateData += none\n")
        self.admin("xce cluster privacy jobs,usage")
        self.admin("xce cluster privacy accounts,jobs")
        self.assertEqual(self.member("xce cluster privacy"), "accounts,jobs")
        self.assertRegex(self.member("scontrol show config"), r"PrivateData += accounts,jobs\n")
        for line in ("xce account show", "sacctmgr show association", "sshare -a"):
            self.assertIn("lab", self.member(line))
            self.assertNotRegex(self.member(line), "rival|games|daemon")
        self.refuses(self.member, "sacctmgr dump file=dump", 0, "private")
        self.refuses(self.member, "xce role remove operator mail", DENIED)
        self.member("sbatch -A LAB -D / --wrap true")

    def test_the_configuration_file_has_the_roles(self) -> None:
        self.assertNotIn("[access]", self.admin("xce config export"))
        self.admin("xce role add operator mail,@news")
        self.admin("xce role add coordinator daemon --account lab")
        self.admin("xce cluster privacy usage")
        given = self.roles()
        exported = self.admin("xce config export")
        older = re.sub(r"^(\[access\]|\w+ = \[\])\n", "", SITE, flags=re.M)
        self.assertEqual(self.apply(older, "--prune"), "No changes")
        self.refuses(self.admin, "xce config diff site.toml", 0, "keeps its coordinators")
        self.assertEqual(
            self.apply('[access]\noperators = ["mail", "bin"]').split("\n")[:3],
            ["[access]", '-operators = ["@news", "mail"]', '+operators = ["bin", "mail"]'],
        )
        self.assertEqual(self.admin("xce cluster privacy"), "usage")
        self.apply(SITE)
        self.assertEqual((self.roles(), self.admin("xce cluster privacy")), (([], [], {}), "none"))
        self.apply(exported)
        self.assertEqual((self.roles(), self.admin("xce config export")), (given, exported))
        self.admin.write("wrong.toml", '[access]\nprivate_data = ["hosts"]')
        self.refuses(self.admin, "xce config diff wrong.toml", USAGE, "wrong.toml:2: private_data")

    def test_an_import_restores_roles_and_private_data(self) -> None:
        self.admin("xce role add administrator games")
        self.admin("xce role add operator bin")
        self.admin("xce role add coordinator daemon --account rival")
        self.admin("xce cluster privacy jobs")
        self.admin("sacctmgr dump file=dump")
        self.admin("scontrol write config slurm.conf")
        self.apply(SITE)
        self.admin("xce account modify rival --coordinators mail --max-gres gpu:h100:1")
        self.admin("xce import slurm.conf --accounts dump --slurm-release 24.11 --apply")
        self.assertEqual(self.roles(), (["games"], ["bin"], {"rival": ["daemon", "mail"]}))
        self.assertIn("1 gpu:h100", self.admin("xce account show rival"))
        self.assertEqual(self.admin("xce cluster privacy"), "jobs")
        self.admin.write("slurm.conf", "PrivateData=usage,users,reservations\n")
        line = "xce import slurm.conf --slurm-release 24.11 --apply"
        self.refuses(self.admin, line, 0, "PrivateData=reservations is not converted")
        self.assertEqual(self.admin("xce cluster privacy"), "accounts,jobs,usage")

    def await_status(self, token: str, status: HTTPStatus) -> None:
        wait_until(f"status {status}", lambda: self.cluster.rest_status(token) == status)

    def test_a_token_is_revoked_alone(self) -> None:
        first, second = (self.admin(f"xce login --name {name}") for name in ("ci", "laptop"))
        self.await_status(first, HTTPStatus.OK)
        listed = self.admin.json("xce token list")["tokens"]
        ids = {token["name"]: token["id"] for token in listed if token["name"]}
        self.assertEqual(sorted(ids), ["ci", "laptop"])
        self.refuses(self.member, "xce token list --all-users", DENIED)
        self.refuses(self.member, "xce token revoke ci", NOT_FOUND)
        self.admin("xce token revoke ci")
        self.await_status(first, HTTPStatus.UNAUTHORIZED)
        self.await_status(second, HTTPStatus.OK)
        self.assertRegex(self.admin("xce token list"), rf"{ids['ci']} +ci .* revoked")
        self.admin(f"xce token revoke {ids['laptop']}")
        self.await_status(second, HTTPStatus.UNAUTHORIZED)
        self.refuses(self.admin, "xce login --name 'a b'", 1, "name")

    def listed_token(self, user: str) -> str:
        """Under load, `scontrol token` may give up listing its token."""

        def attempt() -> str:
            token = self.admin(f"scontrol token username={user}").removeprefix("SLURM_JWT=")
            return token if self.admin.json(f"xce token list --user {user}")["tokens"] else ""

        return wait_until("a token is listed", attempt)

    def test_users_revoke_all_their_tokens(self) -> None:
        token = self.listed_token("bin")
        self.await_status(token, HTTPStatus.OK)
        self.refuses(self.rival, "xce token revoke --all --user bin", DENIED)
        self.member("xce token revoke --all")
        self.await_status(token, HTTPStatus.UNAUTHORIZED)

    def test_revoking_a_user_without_a_certificate_revokes_the_tokens(self) -> None:
        token = self.listed_token("lp")
        self.await_status(token, HTTPStatus.OK)
        self.admin(f"xce pki revoke {self.cluster.pki} --role user --name lp")
        self.await_status(token, HTTPStatus.UNAUTHORIZED)

    def test_only_a_named_token_needs_the_controllers(self) -> None:
        self.cluster.add_user("nobody")
        revoke = f"xce pki revoke {self.cluster.pki} --role user --name nobody"
        with self.cluster.controller_frozen():
            token = self.admin("xce login")
            self.refuses(self.admin, "xce login --name late --deadline 0.3", NO_PRIMARY)
            self.refuses(
                self.admin, revoke, NO_PRIMARY, "run: xce token revoke --all --user nobody"
            )
        self.await_status(token, HTTPStatus.OK)


if __name__ == "__main__":
    unittest.main()
