#!/usr/bin/env python3
"""pam_xce.so, loaded by the real libpam. e2e/platform/host/ssh_checks.py tests it with sshd."""

import ctypes
import os
import signal
import subprocess
import sys
from pathlib import Path

import machine
from machine import BIN, HOME, TOP, UID, ClusterTest, wait_until

REFUSED = 77


class Message(ctypes.Structure):
    _fields_ = (("style", ctypes.c_int), ("text", ctypes.c_char_p))


Converse = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_int, ctypes.POINTER(ctypes.POINTER(Message)))


class Conversation(ctypes.Structure):
    _fields_ = (("function", Converse), ("data", ctypes.c_void_p))


def log_in(user: str, script: str) -> None:
    """Does with PAM what sshd does, then becomes a shell that runs the script."""
    pam = ctypes.CDLL("libpam.so.0")
    show = Converse(lambda _, messages: print(messages[0].contents.text.decode()) or 0)
    conversation, handle = Conversation(show, None), ctypes.c_void_p()
    pam.pam_start_confdir(
        b"login", user.encode(), ctypes.byref(conversation), bytes(TOP), ctypes.byref(handle)
    )
    if pam.pam_acct_mgmt(handle, 0) != 0 or pam.pam_open_session(handle, 0) != 0:
        sys.exit(REFUSED)
    pam.pam_getenvlist.restype = ctypes.POINTER(ctypes.c_char_p)
    variables = []
    for variable in pam.pam_getenvlist(handle):
        if variable is None:
            break
        variables.append(variable.decode())
    os.setuid(UID)
    os.execvp("env", ["env", *variables, "sh", "-c", script])


def process_state(pid: int) -> str:
    """Returns the letter that ps shows for a process."""
    return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]


class PamTest(ClusterTest):
    privileged_hosts = ("n2",)  # for --private-tmp

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.start_worker("n1")
        cls.start_worker("n2", "--gres=gpu:2", f"--private-tmp={TOP}/tmp")

    def login(
        self, host: str, script: str, user: str = "ann", arguments: str = ""
    ) -> subprocess.Popen[str]:
        module = f"required {BIN}/pam_xce.so data_dir={machine.data_dir(host)} {arguments}"
        (TOP / "login").write_text(f"account {module}\nsession {module}\n")
        process = subprocess.Popen(
            [sys.executable, "-B", __file__, "--log-in", user, script],
            stdout=subprocess.PIPE,
            text=True,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def output(self, login: subprocess.Popen[str], code: int = 0) -> str:
        output = login.communicate(timeout=machine.TIMEOUT_S)[0]
        self.assertEqual(login.returncode, code, output)
        return output.strip()

    def running(self, options: str) -> str:
        job_id = self.submit(f"{options} -- sh -c 'trap : USR1; while :; do sleep 1; done'")
        self.wait_for_state(job_id, "RUNNING")
        return job_id

    def lasting_login(self, host: str) -> subprocess.Popen[str]:
        if self.host(host)["enforces"]["memory"] != "cgroup":
            self.fail("the worker has no cgroups here")
        login = self.login(host, "trap '' TERM; cat /proc/self/cgroup | xargs; exec sleep 600")
        assert login.stdout is not None
        self.assertIn("/step.", login.stdout.readline())
        return login

    def test_admits_only_users_with_a_running_job_on_the_host(self) -> None:
        self.submit("--hosts n1 --hold -- true")
        self.running("--hosts n2")
        self.assertIn("ann has no running job on n1", self.output(self.login("n1", ":"), REFUSED))
        self.assertIn("no running job", self.output(self.login("n2", ":", "nobody"), REFUSED))
        self.output(self.login("n2", ":"))

    def test_a_private_tmp_is_refused_without_the_right_to_mount(self) -> None:
        worker = f"xcecd --jobs-as=ann --data-dir={TOP}/refused --private-tmp={TOP}/tmp"
        said = self.admin(f"timeout 60 setpriv --bounding-set=-sys_admin {worker} 2>&1 || true")
        self.assertIn("requires the capability CAP_SYS_ADMIN", said)

    def test_only_exempt_users_get_in_without_a_worker(self) -> None:
        self.assertIn("cannot reach the worker", self.output(self.login("none", ":"), REFUSED))
        self.output(self.login("none", ":", arguments="allow_group=root"), REFUSED)
        self.output(self.login("none", ":", arguments="allow_group=root allow_group=ann"))
        self.output(self.login("none", ":", "root", "misspelled"))
        self.assertIn("unknown", self.output(self.login("n1", ":", "ann", "misspelled"), REFUSED))

    def test_logins_share_one_step_with_the_jobs_gpus_and_tmp(self) -> None:
        self.running("--hosts n2 --gres gpu:1")
        newest = self.running("--hosts n2 --gres gpu:1")
        self.sh(f"xce run --quiet --job {newest} -- touch /tmp/of-job /dev/shm/of-job")
        script = "echo $XCE_JOB_ID $CUDA_VISIBLE_DEVICES; find /tmp /dev/shm -type f"
        for login in [self.login("n2", script) for _ in range(3)]:
            self.assertEqual(
                self.output(login).split(), [newest, "1", "/tmp/of-job", "/dev/shm/of-job"]
            )
        self.assertEqual(self.job(newest)["steps"], 2)

    def test_a_login_on_the_second_host_is_suspended_and_killed_with_the_job(self) -> None:
        job_id = self.running("--nodes 2 --grace 2s")
        login = self.lasting_login(self.job(job_id)["allocations"][1]["host"])
        self.sh(f"xce kill --signal USR1 {job_id}; xce suspend {job_id}")
        wait_until("the login to stop", lambda: process_state(login.pid) == "T")
        self.sh(f"xce resume {job_id}")
        wait_until("the login to continue", lambda: process_state(login.pid) == "S")
        self.sh(f"xce kill {job_id}")
        self.output(login, -signal.SIGKILL)

    def test_the_time_limit_kills_a_login_while_the_worker_is_down(self) -> None:
        worker = self.start_worker("n3")
        job_id = self.running("--hosts n3 --time 15s --grace 2s")
        login = self.lasting_login("n3")
        worker.kill()
        self.output(login, -signal.SIGKILL)
        self.start_worker("n3")
        self.wait_for_state(job_id, "TIMEOUT")

    def test_a_warning_in_a_session_is_not_taken_for_a_shutdown(self) -> None:
        service = TOP / "session"
        kinds = ("auth", "account", "session")
        service.write_text("".join(f"{kind} required pam_permit.so\n" for kind in kinds))
        worker = self.start_worker("p1", f"--pam={service}")
        (HOME / "task").write_text("trap 'exit 0' TERM; touch up; sleep 600 & wait")
        self.sh("sbatch -w p1 --mem=1000 -t 5 --signal=TERM@285 --wrap 'srun sh task; touch over'")
        wait_until("the task", (HOME / "up").exists)
        worker.kill()  # so the step's record cannot end
        wait_until("srun to return", (HOME / "over").exists)
        self.start_worker("p1", f"--pam={service}")


if __name__ == "__main__":
    if sys.argv[1:2] == ["--log-in"]:
        log_in(*sys.argv[2:])
    machine.main()
