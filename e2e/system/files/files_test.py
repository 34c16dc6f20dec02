#!/usr/bin/env -S python3 -B
"""Uploads, `xce cp` and direct output on a real cluster with TLS, whose workers run as root.

The users are system accounts that every Linux has. Only host n1 sees the directory LOCAL.
"""

import contextlib
import json
import os
import pty
import pwd
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).absolute().parents[3] / "e2e/framework"))
from launcher import Launcher
from waiting import Waiter

ROOT = Path(__file__).absolute().parents[3]
BUILT = Path("." if "TEST_TMPDIR" in os.environ else "bazel-bin").absolute()
TIMEOUT_S = 120
USAGE, NOT_FOUND, DENIED = 2, 3, 4
ANN, BOB = "daemon", "bin"
wait_until = Waiter(TIMEOUT_S)

TOP = Path(tempfile.mkdtemp(prefix="files-", dir="/tmp"))
SHARED, LOCAL = TOP / "shared", TOP / "local"
PROGRAMS = TOP / "programs"  # the worker's, because the users may be unable to enter BUILT
launcher = Launcher(TOP, BUILT, {"PATH": "/usr/bin:/bin", "HOME": str(TOP)})


def environment(user):
    files = {f"XCE_{key.upper()}": path for key, path in launcher.certify("user", user).items()}
    return {
        **launcher.env,
        **files,
        "PATH": f"{BUILT}/cli:/usr/bin:/bin",
        "XCE_MASTERS": launcher.masters,
        "XCE_LIBRARY": str(BUILT / "libxce/abi/libxce.so.0"),
        "PYTHONPATH": str(ROOT / "python"),
        "PYTHONDONTWRITEBYTECODE": "1",
    }


def attempt(script, user="root", cwd=TOP):
    return subprocess.run(
        ["bash", "-ec", script],
        env=environment(user),
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
        check=False,
    )


def await_host(name, is_up):
    def states():
        hosts = json.loads(attempt("xce hosts --json").stdout or "{}").get("hosts", [])
        return [host["state"] == "UP" for host in hosts if host["name"] == name]

    wait_until(f"{name} is up: {is_up}", lambda: states() == [is_up])


def start_worker(name):
    flags = ["--cpus=2", "--cgroup=none", "--min-uid=1", f"--upload-dir={SHARED}"]
    hide = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs none {LOCAL} && exec "$@"', "-"]
    launcher.start_worker(
        name, *flags, "--upload-limit-mb=64", wrapper=hide * (name != "n1"), programs=PROGRAMS
    )
    await_host(name, is_up=True)


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, TOP)
    unittest.addModuleCleanup(launcher.stop_all)
    TOP.chmod(0o755)
    for directory in (SHARED, LOCAL):
        directory.mkdir()
        directory.chmod(0o1777)
    PROGRAMS.mkdir()
    for program in ("xcecd", "shepherd/xce_shepherd", "step/xce_step", "files/xce_files"):
        shutil.copy(BUILT / "worker" / program, PROGRAMS)
    launcher.use_tls()
    launcher.start_controller("c1")
    launcher.start_scheduler("scheduler")
    for name in ("n1", "n2"):
        start_worker(name)


class FilesTest(unittest.TestCase):
    def setUp(self):
        self.here = Path(tempfile.mkdtemp(dir=TOP))  # which no job can read
        self.addCleanup(attempt, "xce kill --quiet --mine", ANN)

    def run_ok(self, script, user=ANN):
        done = attempt(script, user, self.here)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.errors = done.stderr
        return done.stdout.strip()

    def refused(self, script, code, words, user=ANN):
        done = attempt(script, user, self.here)
        self.assertRegex(done.stderr, words)
        self.assertEqual(done.returncode, code)

    def job(self, number):
        return json.loads(self.run_ok(f"xce job {number} --json"))

    def submit(self, options):
        return self.run_ok(f"xce submit --quiet {options}")

    def close_the_queue(self):
        self.run_ok("xce queue close default", "root")
        self.addCleanup(self.run_ok, "xce queue open default", "root")

    def start(self, script, **streams):
        streams = {"stdout": subprocess.PIPE, "stdin": subprocess.DEVNULL, **streams}
        process = self.enterContext(
            subprocess.Popen(
                ["sh", "-c", f"exec {script}"],
                env=environment(ANN),
                cwd=self.here,
                text=True,
                **streams,
            )
        )
        self.addCleanup(process.kill)
        signal.alarm(TIMEOUT_S)  # for reads of its pipe
        self.addCleanup(signal.alarm, 0)
        return process


class UploadTest(FilesTest):
    LIST = "xce run --quiet -o {}/%j.out --upload {} -- find . -type f -o -type l | sort"

    def uploaded(self, directory):
        return self.run_ok(self.LIST.format(SHARED, directory)).replace("./", "").split()

    def test_leaves_out_what_git_ignores(self):
        self.run_ok("""
            mkdir -p src build nested; printf 'build/\\n*.log\\n' >.gitignore; ln -s /data link
            touch src/a src/a.log build/b kept.log deleted nested/n nested/own; """)
        everything = [".gitignore", "deleted", "link", "nested/n", "nested/own", "src/a"]
        self.assertEqual(self.uploaded("."), everything)
        self.run_ok("""
            git init -q; git add -f kept.log deleted; rm deleted
            git init -q nested; echo own >nested/.git/info/exclude""")
        self.assertEqual(
            self.uploaded("."), [".gitignore", "kept.log", "link", "nested/n", "src/a"]
        )
        self.assertEqual(self.uploaded("src"), ["a"])
        self.assertEqual(self.uploaded("build"), ["b"])
        self.run_ok("git add src/a; mv src build; ln -s build/src src")
        self.assertEqual(self.uploaded("."), [".gitignore", "kept.log", "link", "nested/n", "src"])

    def test_each_job_has_its_own_copy_and_a_run_can_be_repeated(self):
        self.run_ok("echo first >text; head -c 3M /dev/urandom >big; echo 'cat text' >show")
        self.run_ok("chmod +x show")
        held = self.submit("--hold --upload . -- sh -c './show; echo spoiled >text'")
        said = self.run_ok("echo second >text; xce run --upload . -- sh -c ./show")
        self.assertEqual(said, "second")
        self.assertRegex(self.errors, r"has 3 files \(3.0 MiB\); sent 1 \(7 B\)")
        self.assertEqual(self.run_ok(f"xce release --quiet {held}; xce logs -f {held}"), "first")
        snapshot = self.job(held)["snapshot"]
        self.assertRegex(self.run_ok(f"xce job {held}"), f"Snapshot:? +{snapshot}")
        self.assertEqual(self.run_ok(f"xce run --snapshot {snapshot} --tasks 1 cat text"), "first")
        stored = Path(self.job(held)["work_dir"], "big")
        self.assertEqual(stored.stat().st_uid, pwd.getpwnam(ANN).pw_uid)
        self.refused(f"xce submit --snapshot {snapshot} -- true", NOT_FOUND, "no snapshot", BOB)

    def test_a_relative_workdir_is_inside_the_copy(self):
        self.run_ok("mkdir sub; echo text >sub/a")
        self.assertEqual(self.run_ok("xce run --upload . -D sub -- cat a"), "text")
        self.refused("xce submit --upload . -D /tmp -- true", USAGE, "inside it")

    def test_a_failed_upload_submits_nothing(self):
        before = self.run_ok("xce jobs --all --json | grep -o '\"id\"' | wc -l")
        self.refused("xce submit --upload nowhere -- true", USAGE, "No such file")
        self.run_ok("truncate -s 1T huge; xce submit --dry-run --upload . -- true")
        self.assertIn("would have 1 file (1.0 TiB)", self.errors)
        self.refused(
            "xce submit --upload . -- true", 1, "limit is 64.0 MiB; the largest part is huge"
        )
        self.run_ok("rm huge; head -c 60M /dev/urandom >big")
        upload = self.start("xce submit --upload . -- true")
        while upload.poll() is None and not list(SHARED.glob("xce-*/contents/partial-*")):
            pass
        upload.kill()
        self.assertEqual(upload.wait(), -signal.SIGKILL)
        wait_until("the part is deleted", lambda: not list(SHARED.glob("xce-*/*/partial-*")))
        self.assertEqual(self.run_ok("xce jobs --all --json | grep -o '\"id\"' | wc -l"), before)

    def test_expired_copies_are_deleted_and_reported_unless_a_job_needs_them(self):
        self.run_ok("mkdir sub; echo old >sub/a")
        jobs = [
            self.job(self.submit(f"{how} --upload . -- true")) for how in ("-W", "-W", "--hold")
        ]
        ended, changed, waiting = (Path(job["work_dir"]) for job in jobs)
        store = ended.parents[2]
        self.run_ok(f"find {ended} {changed} {waiting} {store}/[cs]* -exec touch -d-32days {{}} +")
        (changed / "sub/a").touch()
        self.run_ok("echo new >sub/a; xce submit --quiet --upload . -- true")
        self.assertIn(f"deleted {ended}, which was unused for 30 days", self.errors)
        self.assertIn(f"deleted snapshot {jobs[0]['snapshot']}", self.errors)
        self.assertEqual([each.exists() for each in (ended, changed, waiting)], [False, True, True])
        self.assertEqual([file.read_text() for file in store.glob("contents/*")], ["new\n"])

    def test_a_service_without_replicas_keeps_its_copy(self):
        self.run_ok(
            "touch a; xce serve --name idle --upload . -- sleep 600; xce serve scale idle 0"
        )
        self.addCleanup(self.run_ok, "xce serve stop idle")
        replicas = "xce serve show idle --json"
        wait_until("none is left", lambda: not json.loads(self.run_ok(replicas))["replicas"])
        jobs = json.loads(self.run_ok("xce history --name idle --json"))["jobs"]
        copy = Path(jobs[0]["work_dir"])
        self.run_ok(f"find {copy} -exec touch -d-32days {{}} +; xce submit --upload . -- true")
        self.assertTrue((copy / "a").exists())

    def test_needs_a_queue_that_the_user_may_use(self):
        self.run_ok(f"xce queue modify default --allow-users {ANN}", "root")
        self.addCleanup(self.run_ok, "xce queue modify default --allow-users all", "root")
        self.refused("xce submit --upload . -- true", 1, "no host of the queues", BOB)
        self.close_the_queue()
        self.refused("xce submit --upload . -- true", 1, "no host of the queues", BOB)

    def test_any_account_of_the_user_opens_a_queue(self):
        for account, default in ("lab", "--default"), ("grant", ""):
            self.run_ok(f"xce account add {account}", "root")
            self.addCleanup(self.run_ok, f"xce account remove {account}", "root")
            self.run_ok(f"xce account add {account} --user {BOB} {default}", "root")
        for account in "lab", "grant":
            self.addCleanup(self.run_ok, f"xce account remove {account} --user {BOB}", "root")
        self.run_ok("xce queue modify default --allow-accounts grant", "root")
        self.addCleanup(self.run_ok, "xce queue modify default --allow-accounts all", "root")
        self.run_ok("xce run --account grant --upload . -- true", BOB)
        self.refused("xce submit --upload . -- true", 1, "no host of the queues")


class CopyTest(FilesTest):
    def test_copies_both_ways_while_the_cluster_is_full(self):
        self.run_ok(
            "mkdir -p data/deep; head -c 5M /dev/urandom >data/deep/big; touch data/{a,b}.csv"
        )
        job = self.submit("--upload data/deep -N 2 --exclusive -- sleep 600")
        wait_until("it runs", lambda: self.job(job)["state"] == "RUNNING")
        self.run_ok(f"xce cp data {job}:; xce cp {job}:data back; diff -r data back")
        self.submit("--hold --upload data -- true")
        self.run_ok(
            f"xce kill {job}; xce wait {job} || true; xce cp '{job}:data/*.csv' {job}:big got"
        )
        self.assertEqual(self.run_ok("echo got/*"), "got/a.csv got/b.csv got/big")
        self.refused(f"xce cp {job}:nothing .", NOT_FOUND, "nothing: No such file")
        self.refused("xce cp a b", USAGE, "must name a job")

    def test_has_only_the_owners_rights(self):
        job = self.submit(f"--wait -D {SHARED} -- echo private")
        secret = LOCAL.parent / "secret"
        secret.touch(0o600)
        self.refused(f"xce cp {job}:{secret} .", 1, "Permission denied")
        self.refused(f"touch a; xce cp a {job}:{TOP}", 1, "Permission denied")
        for user in (BOB, "root"):
            self.refused(f"xce cp {job}:xce-{job}.out .", DENIED, "only its owner", user)
        self.assertEqual(self.run_ok(f"xce logs {job}", "root"), "private")

    def test_an_old_job_gives_no_access_to_a_queue_that_its_user_has_lost(self):
        job = self.submit(f"--wait -D {SHARED} -- echo hi")
        self.close_the_queue()
        self.assertEqual(self.run_ok(f"xce cp {job}:xce-{job}.out a; cat a"), "hi")
        self.run_ok(f"xce queue modify default --allow-users {BOB}", "root")
        self.addCleanup(self.run_ok, "xce queue modify default --allow-users all", "root")
        self.refused(f"xce cp a {job}:", 1, "no host of the queues")
        self.assertEqual(self.run_ok(f"xce logs {job}"), "hi")

    def test_a_broken_copy_of_a_directory_starts_again_in_the_same_place(self):
        job = self.submit("--wait --upload . -- mkdir out")
        there = Path(self.job(job)["work_dir"])
        for paths, source, copy in (
            (f"{job}:out got", there / "out/a", self.here / "got"),
            (f"got {job}:put", self.here / "got/a", there / "put"),
        ):
            self.run_ok(f"truncate -s 10G {source}")  # so that the first try cannot finish
            command = self.start(f"xce cp {paths}")
            while command.poll() is None and not copy.exists():
                pass
            children = Path(f"/proc/{command.pid}/task/{command.pid}/children").read_text()
            source.unlink()
            source.write_text("short")
            os.kill(int(children), signal.SIGHUP)  # which makes it drop its connection
            self.assertEqual(command.wait(), 0)
            wait_until("only the file is there", lambda at=copy: os.listdir(at) == ["a"])

    def test_shows_progress_on_a_terminal(self):
        job = self.submit("--wait --upload . -- truncate -s 3M big")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        copy = self.start(f"xce cp {job}:big .", stderr=theirs)
        os.close(theirs)
        shown = b""
        with contextlib.suppress(OSError):
            while piece := os.read(ours, 4096):
                shown += piece
        self.assertEqual(copy.wait(), 0)
        self.assertRegex(shown.decode(), r"big \[#{20}\] 100% 3.0 MiB")


class OutputTest(FilesTest):
    def test_does_not_pass_through_the_controller(self):
        def bytes_read():
            counts = Path(f"/proc/{launcher.daemons['c1'].pid}/io").read_text()
            return int(re.search(r"rchar: (\d+)", counts)[1])

        before = bytes_read()
        lines = "yes $(printf %099d 0) | head -c 20000000"
        said = self.run_ok(f"xce run -D {SHARED} -- sh -c '{lines}' | wc -c")
        job = re.search(r"job (\d+)", self.errors)[1]
        follow = f"import xce; print(sum(map(len, xce.Client().follow({job}))))"
        said += " " + self.run_ok(f"xce logs {job} | wc -c; python3 -c '{follow}'")
        self.assertEqual(said.split(), ["20000000"] * 3)
        self.assertLess(bytes_read() - before, 5_000_000)
        # Another user's output does, which shows that the count would have noticed.
        self.run_ok(f"xce logs {job} >/dev/null", "root")
        self.assertGreater(bytes_read() - before, 20_000_000)

    def test_follows_an_array_of_python_programs_line_by_line(self):
        (self.here / "task.py").write_text(
            "import os, time\nprint('one')\n"
            "while not os.path.exists('go'): time.sleep(0.01)\nprint('two', end='')"
        )
        array = self.submit("--upload . --array 0-4%2 -- python3 task.py")
        logs = self.start(f"xce logs -f {array}")
        lines = sorted(logs.stdout.readline() for _ in range(2))
        self.assertEqual(lines, [f"{array}[0]: one\n", f"{array}[1]: one\n"])
        self.run_ok(f"touch go; xce cp go {array}:")
        lines += logs.stdout.readlines()
        self.assertEqual(logs.wait(), 0)
        wanted = [f"{array}[{index}]: {word}\n" for index in range(5) for word in ("one", "two")]
        self.assertEqual(sorted(lines), wanted)
        self.assertEqual(self.run_ok(f"xce logs -f -n 1 '{array}[3-4]'").count(": two"), 2)

    def test_another_host_stands_in(self):
        shared, local = (self.submit(f"-W --hosts n1 -D {at} -- echo hi") for at in (SHARED, LOCAL))
        launcher.kill("n1")
        self.addCleanup(start_worker, "n1")
        self.assertEqual(self.run_ok(f"xce logs {shared}"), "hi")
        self.assertIn("host n1 is not available; reading the output on n2", self.errors)
        self.assertEqual(self.run_ok(f"xce cp {shared}:xce-{shared}.out a; cat a"), "hi")
        self.refused(f"xce logs {local}", 1, "n1")
        self.refused(f"xce cp {local}:xce-{local}.out .", NOT_FOUND, "No such file")


if __name__ == "__main__":
    unittest.main()
