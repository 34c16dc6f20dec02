"""The provider `scripts`, and the parts of the protocol that all providers share."""

import json
import random
import re
import time
import unittest
from pathlib import Path

from calls import ProviderTest, command_lines, copy_of, lines_of, wait_for, write_script


def unfold(hostlist):
    for prefix, ranges in re.findall(r"([^,\[]+)(?:\[([^]]*)\])?", hostlist):
        if not ranges:
            yield prefix
        for first, last in re.findall(r"(\d+)(?:-(\d+))?", ranges):
            for number in range(int(first), int(last or first) + 1):
                yield prefix + str(number).zfill(len(first))


class ScriptsTest(ProviderTest):
    def setUp(self):
        super().setUp()
        self.program = copy_of("scripts")
        self.settings = {"suspend_timeout": 0}
        for name in ("resume", "suspend", "resume_fail"):
            self.script(name)

    def script(self, name, body=""):
        text = f'cd {self.folder}; echo "{name} $# $1" >>calls\n{body}'
        self.settings[f"{name}_program"] = write_script(self.folder / name, text)

    def calls(self):
        return lines_of(self.folder / "calls")

    def test_passes_one_hostlist_and_the_resume_file(self):
        self.script("resume", 'cp "$SLURM_RESUME_FILE" resume.json')
        hosts = [self.instance(*h) for h in (("n10", 7), ("n09", 7), ("n12", 0), ("big", 0))]
        self.expect("start", hosts, *["running"] * 4)
        self.assertEqual(self.calls(), ["resume 1 big,n[09-10,12]"])
        resume = json.loads((self.folder / "resume.json").read_text())
        self.assertEqual(resume["all_nodes_resume"], "big,n[09-10,12]")
        [job] = resume["jobs"]
        self.assertEqual((job["job_id"], job["nodes_resume"]), (7, "n[09-10]"))

    def test_hostlists_name_exactly_the_hosts_of_the_request(self):
        rng = random.Random(1)
        for _ in range(8):
            names = {
                rng.choice(["n", "r1n", "gpu-"]) + str(rng.randrange(14)).zfill(rng.randint(1, 3))
                for _ in range(64)
            }
            self.states("stop", [self.instance(name) for name in names])
            self.assertCountEqual(unfold(self.calls()[-1].split()[2]), names)

    def test_credentials_are_private_and_last_until_the_deadline(self):
        self.script("resume", 'echo "$XCE_CREDENTIAL_DIR" >where')
        new, certified = self.instance("n1"), self.instance("n2") | {"credential": ""}
        self.expect("start", [new, certified], "running", "running", limit_s=20)
        folder = Path(lines_of(self.folder / "where")[0])
        self.assertEqual(list(folder.glob("*.xce")), [folder / "n1.xce"])
        self.assertEqual((folder / "n1.xce").read_text(), new["credential"])
        self.assertEqual([p.stat().st_mode & 0o77 for p in (folder, folder / "n1.xce")], [0, 0])
        wait_for("the folder is removed", lambda: not folder.exists())

    def test_background_processes_survive_and_can_print(self):
        loop = "until [ -e go ]; do sleep 0.1; done; head -c 1M /dev/zero && touch survived"
        self.script("resume", f"echo hello; ({loop}) &")
        self.expect("start", [self.instance("n1")], "running")
        self.assertEqual(self.log, "hello\n")
        (self.folder / "go").touch()
        wait_for("the background process prints", (self.folder / "survived").exists)

    def test_failed_scripts_leave_the_state_unknown(self):
        self.script("resume", "echo no quota >&2; exit 3")
        self.script("suspend", "exit 4")
        hosts = [self.instance("n1")]
        self.expect("start", hosts, "unknown", error="exited with code 3: no quota")
        self.assertIn("exited with code 4", self.call("stop", hosts)["error"])

    def test_script_is_killed_at_the_deadline(self):
        self.script("resume", "sleep 9876")
        self.expect("start", [self.instance("n1")], "unknown", error="was killed", limit_s=15)
        wait_for("its child ends", lambda: "sleep 9876 " not in command_lines())

    def test_nothing_runs_after_the_deadline(self):
        self.expect_refusal("deadline", limit_s=-1)
        self.assertIn("deadline", self.call("stop", [self.instance("n1")], limit_s=-1)["error"])
        self.assertEqual(self.calls(), [])

    def test_stop_waits_for_the_suspend_timeout(self):
        began_s = time.monotonic()
        self.expect("stop", [self.instance("n1")], "stopped", suspend_timeout=2)
        self.assertGreater(time.monotonic() - began_s, 2)
        self.assertEqual(self.calls(), ["suspend 1 n1"])

    def test_resume_fail_program_gets_the_hosts_that_never_joined(self):
        self.script("resume_fail", "exit 1")
        hosts = [self.instance("n1") | {"joined": True}, self.instance("n2") | {"joined": False}]
        self.expect("stop", hosts, "stopped", "stopped")
        self.assertEqual(self.calls(), ["resume_fail 1 n2", "suspend 1 n[1-2]"])

    def test_list_knows_nothing_and_touches_nothing(self):
        self.expect("list", [self.instance("n1")], "unknown")
        self.assertEqual(self.calls(), [])

    def test_refuses_bad_settings_before_running_anything(self):
        self.expect_refusal("did you mean 'suspend_timeout'?", suspend_timout=1)
        self.expect_refusal("'suspend_program' is required", suspend_program=None)
        self.expect_refusal("must be an absolute path", resume_program="resume")
        self.expect_refusal("is not an executable file", suspend_program=self.folder)
        self.expect_refusal("must be a whole number from 0", suspend_timeout="1m")
        self.expect_refusal("raise the pool's provider timeout", suspend_timeout=60)
        self.assertIn("unknown setting 'x'", self.call("list", x=1)["error"])
        self.assertEqual(self.calls(), [])


if __name__ == "__main__":
    unittest.main()
