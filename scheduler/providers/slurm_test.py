"""The provider `slurm`, as an ordinary user of Debian's Slurm. A script stands in for xce."""

import unittest

import real_slurm
from calls import ProviderTest, command_lines, copy_of, lines_of, wait_for, write_script
from real_slurm import USER, jobs, run

XCE = """
cd {folder}
if [ $1 = join ]; then cp $2 join.xce; stat -c %a $2 >mode; fi
echo "$*" >>log
[ $1 != join ] || exec sleep infinity
"""


def setUpModule():
    real_slurm.start()


class SlurmTest(ProviderTest):
    user = USER

    def setUp(self):
        super().setUp()
        self.program = copy_of("slurm")
        self.work = self.folder / "work"
        self.work.mkdir()
        self.work.chmod(0o777)
        xce = write_script(self.folder / "xce", XCE.format(folder=self.folder))
        self.settings = {"time": "1:00:00", "xce": xce, "work_dir": self.work}
        self.host = self.instance("n1")

    def tearDown(self):
        if left := jobs():
            run("scancel", "--quiet", *left)
        wait_for("all jobs end", lambda: not jobs())

    def xce_calls(self, text):
        return [line for line in lines_of(self.folder / "log") if text in line]

    def start_worker(self, **settings):
        self.expect("start", [self.host], "running", **settings)
        wait_for("the worker starts", lambda: self.xce_calls("join"))
        return self.reports[0]["id"]

    def test_runs_a_worker_in_an_allocation_and_cleans_up(self):
        self.shape |= {"gres": {"gpu:h100": 2, "disk": 1}, "features": ["ib", "x"]}
        job = self.start_worker(worker_args="--location 'a b'", sbatch_args="--comment='c d'")
        self.assertEqual(
            run("squeue", "-hj", job, "-o%u %C %m %b %l %k"),
            "guest 2 300M gres:gpu:h100:2 1:00:00 c d",
        )
        flags = "--cpus=2 --memory-mb=300 --gres=gpu:h100:2,disk:1 --features=ib,x --location a b"
        [own] = self.work.iterdir()
        join = f"join {own}/join.xce --run {own}/worker -- {flags}"
        self.assertEqual(self.xce_calls("join"), [join])
        self.assertEqual((self.folder / "join.xce").read_text(), self.host["credential"])
        self.assertEqual(lines_of(self.folder / "mode"), ["600"])
        self.assertNotIn("secret of", " ".join(command_lines()))
        report = {"key": self.host["key"], "state": "running", "id": job, "host": "n1"}
        self.assertEqual(self.call("list"), {"instances": [report]})

        self.expect("stop", [self.host], "stopping")
        wait_for("the job ends", lambda: self.states("stop", [self.host]) == ["stopped"])
        self.expect("list", [self.host], "stopped")
        self.assertEqual(list(self.work.iterdir()), [])

    def test_pending_allocation_is_listed_whatever_the_environment_hides(self):
        self.env = {"SQUEUE_PARTITION": "urgent", "SBATCH_ARRAY_INX": "1-3"}
        self.expect("start", [self.host], "running", partition="hidden", sbatch_args="--hold")
        self.assertEqual(list(jobs().values()), ["PENDING"])
        self.expect("list", [self.host], "running")
        self.expect("stop", [self.host], "stopping")
        self.assertEqual(jobs(), {})

    def test_never_touches_a_job_that_it_did_not_start(self):
        def submit(name, user):
            return run("sbatch", "--parsable", "--hold", "-J", name, "--wrap=true", user=user)

        others = [submit("mine", USER), submit("xce-ffff-1@n1", USER)]
        others.append(submit(f"{self.host['key']}@n1", 0))
        self.assertEqual(self.call("list"), {"instances": []})
        self.expect("stop", [self.host | {"id": others[0]}], None)
        self.assertCountEqual(jobs(), others)

    def test_notice_before_the_time_limit(self):
        job = self.start_worker()
        run("scontrol", "update", f"job={job}", "timelimit=2")
        wait_for("the notice", lambda: self.xce_calls(f"Slurm job {job} is about to end"))
        [own] = self.work.iterdir()
        self.assertEqual(len(self.xce_calls(f"host notice --dir {own}/worker --reason")), 1)
        self.assertEqual(jobs(), {job: "RUNNING"})

    def test_notice_when_the_grace_time_of_a_preemption_begins(self):
        job = self.start_worker(sbatch_args="--export=NONE")  # which srun would inherit
        wait_for("the idle step", lambda: command_lines().count("sleep infinity ") == 2)
        run("sbatch", "--partition=urgent", "-c16", "--wrap=true", "-o/dev/null")
        wait_for("the notice", lambda: self.xce_calls(f"Slurm job {job} is being preempted"))
        self.assertEqual(jobs()[job], "RUNNING")

    def test_submission_without_an_answer_is_unknown(self):
        slow = self.folder / "slow"
        write_script(slow / "sbatch", '/usr/bin/sbatch "$@"; [ $1 = --test-only ] || exec sleep 99')
        for name in ("squeue", "scancel", "srun"):
            (slow / name).symlink_to(f"/usr/bin/{name}")
        hosts = [self.host, self.instance("n2")]
        self.expect(
            "start", hosts, "unknown", "failed", error="deadline", slurm_dir=slow, limit_s=20
        )
        self.expect("list", hosts, "running", None)

    def test_skips_the_commands_of_xce_itself(self):
        write_script(self.folder / "xce-slurm", "exit 1")
        for name in ("sbatch", "squeue", "scancel"):
            (self.folder / name).symlink_to("xce-slurm")
        self.expect_refusal("Slurm's own sbatch", slurm_dir=self.folder)
        self.env["PATH"] = f"{self.folder}:/usr/bin"
        self.assertEqual(self.call("list"), {"instances": []})

    def test_refuses_bad_settings_before_submitting(self):
        self.expect_refusal("invalid partition", partition="none")
        self.expect_refusal("did you mean 'partition'?", partion="normal")
        self.expect_refusal("'time' is required", time=None)
        self.expect_refusal("must be longer than 180 s", time="2:59")
        self.expect_refusal("must not contain --arr", sbatch_args="--arr=1-2")
        self.expect_refusal("must have the form", sbatch_args="-J x")
        self.expect_refusal("deadline", limit_s=-1)
        self.assertEqual(jobs(), {})


if __name__ == "__main__":
    unittest.main()
