#!/usr/bin/env -S python3 -B
"""A researcher works from a laptop, while primaries and API servers are killed.

With --jupyter, it runs only JupyterLab, which it downloads first.
"""

import os
import pty
import signal
import subprocess
import sys
import unittest
from functools import partial
from pathlib import Path

import world
from world import HOME, PREFIX, TIMEOUT_S, URL, wait_until

cluster: world.Cluster
laptop: world.Laptop

# Has a kernel run each line of input, over one WebSocket.
KERNEL_CLIENT = """
import json, sys, urllib.request, uuid, websocket
made = urllib.request.urlopen("http://127.0.0.1:8888/api/kernels?token=t", b"{}")
socket = websocket.create_connection(
    "ws://127.0.0.1:8888/api/kernels/%s/channels?token=t" % json.load(made)["id"])
for code in sys.stdin:
    header = {"msg_id": uuid.uuid4().hex, "msg_type": "execute_request", "version": "5.3"}
    socket.send(json.dumps({"header": header, "parent_header": {}, "metadata": {},
                            "channel": "shell", "content": {"code": code, "silent": False}}))
    while (message := json.loads(socket.recv()))["msg_type"] != "execute_result":
        pass
    print(message["content"]["data"]["text/plain"], flush=True)
"""


def setUpModule():
    global cluster, laptop
    cluster, laptop = world.Cluster(), world.Laptop()


def break_everything():
    cluster.replace_primary()
    cluster.replace_api_servers()


def await_listing(name):
    """An API server lists a token in the background, after its first use."""

    def names():
        return [one["name"] for one in cluster.json("token", "list", "--user", "ann")["tokens"]]

    wait_until(f"token {name} is listed", lambda: name in names())


def revoke(name):
    await_listing(name)
    cluster.xce("token", "revoke", "--user", "ann", name)


class LoggedIn(unittest.TestCase):
    def setUp(self):
        signal.alarm(2 * TIMEOUT_S)  # for reads of pipes
        code, output, errors = laptop.log_in(cluster.token(name=self._testMethodName))
        self.assertEqual(code, 0, errors)
        self.assertRegex(output, f"^Logged in to {URL} as ann until ")

    def start(self, script, **streams):
        process = self.enterContext(laptop.start(script, **streams))
        self.addCleanup(process.kill)
        return process

    def exchange(self, process, line):
        print(line, file=process.stdin, flush=True)
        return process.stdout.readline().rstrip("\n")

    def start_job(self, options=""):
        job = laptop.run(f"xce submit --quiet {options} -- sleep 600").strip()
        self.addCleanup(cluster.xce, "kill", job)
        wait_until("the job runs", lambda: cluster.json("job", job)["state"] == "RUNNING")
        return job

    def start_server(self, command):
        server = self.start(f"exec xce run --port 8888 -- {command}")
        wait_until("it prints its address", lambda: "http://127.0.0.1:8888/" in self.error(server))

        def answers():
            if server.poll() is not None:
                self.fail(server.stderr.read())
            return laptop.attempt("curl -s 127.0.0.1:8888")[0] == 0

        wait_until("it answers", answers)
        return server

    def error(self, process):
        line = process.stderr.readline()
        self.assertNotEqual(line, "", "it has ended")
        return line


class OutsideTest(LoggedIn):
    def test_the_laptop_has_only_the_https_port(self):
        laptop.run(f"curl -sf --cacert {PREFIX}/web.crt {URL}/livez; test ! -e {HOME}")
        self.start("exec python3 -m http.server 8000")
        wait_until("it listens", lambda: laptop.attempt("curl -s 127.0.0.1:8000")[0] == 0)
        self.assertNotEqual(os.system("curl -s -m 5 --noproxy '*' 10.77.0.9:8000"), 0)

    def test_every_client_works_as_the_clusters_user(self):
        script = "echo $(id -un) $PWD $HOME $RATE"
        want = f"ann {HOME} {HOME} 3\n"
        self.assertEqual(laptop.run(f"RATE=3 xce run -- sh -c '{script}' </dev/null"), want)
        self.assertEqual(laptop.run(f"RATE=3 srun -N2 sh -c '{script}'"), 2 * want)
        laptop.run(f"RATE=3 sbatch --wait -o batch.out --wrap '{script}'")
        self.assertEqual((HOME / "batch.out").read_text(), want)
        laptop.run("submit true")
        self.assertNotRegex(laptop.attempt("xce doctor")[1], r"(?m)^(?!ok)\w+ +ports")
        job = self.start_job()
        self.assertIn(job, laptop.run("squeue --me -h -o %i").split())
        self.assertIn(job, laptop.run("xce jobs --mine").split())
        self.assertIn(job, laptop.run("python3 -c 'import xce; print(xce.Client().jobs())'"))

    def test_each_submission_runs_once(self):
        submitter = self.start("while read n; do xce submit --quiet --hold -n once -- true; done")
        self.exchange(submitter, "first")
        print("more\n" * 19, end="", file=submitter.stdin, flush=True)
        break_everything()
        output, errors = submitter.communicate(timeout=TIMEOUT_S)
        self.assertEqual(len(output.split()), 19, errors)
        jobs = cluster.json("jobs", "--user", "ann", "--name", "once")["jobs"]
        self.assertEqual(len(jobs), 20)

    def test_files_travel_both_ways(self):
        laptop.run("mkdir project; head -c 30M /dev/urandom >project/data")
        train = "sh -c 'cp data model; echo trained'"
        job = laptop.run(f"xce submit --quiet --upload project -- {train}").strip()
        break_everything()
        self.assertEqual(laptop.run(f"xce wait --quiet {job}; xce logs {job}"), "trained\n")
        laptop.run(f"xce cp {job}:model .; cmp model project/data")
        self.assertEqual(laptop.run("cd project; xce run --upload . -- ls data"), "data\n")

    def test_a_copy_and_followed_output_survive(self):
        waits = "truncate -s 200M big; echo one; until [ -e go ]; do sleep 0.02; done; echo two"
        job = laptop.run(f"mkdir new; xce submit --quiet --upload new -- sh -c '{waits}'").strip()
        logs = self.start(f"exec xce logs -f {job}")
        self.assertEqual(logs.stdout.readline(), "one\n")
        copy = self.start(f"xce cp {job}:big new; wc -c <new/big; rm new/big")
        laptop.run("until ls -A new | grep -q xce-partial; do :; done")
        cluster.replace_api_servers()
        self.assertEqual(copy.communicate(timeout=TIMEOUT_S)[0], f"{200 << 20}\n")
        cluster.replace_primary()
        laptop.run(f"touch go; xce cp go {job}:")
        self.assertEqual((logs.stdout.read(), logs.wait()), ("two\n", 0))

    def test_pythons_executor_needs_no_settings(self):
        program = """if True:
            import getpass, os, tools, xce
            with xce.Executor() as executor:
                first = executor.submit(tools.triple, 2)
                print(executor.submit(abs, first).result(), *executor.map(abs, [-1, -2]))
                print(executor.submit(getpass.getuser).result())
                print(executor.submit(len, os.urandom(2_000_000)).result())
            with xce.Executor(max_workers=1) as executor:
                print(*[job.result() for job in [executor.submit(abs, n) for n in (-3, -4)]])"""
        script = "echo 'def triple(x): return 3 * x' >tools.py; cat >main.py; python3 -B main.py"
        self.assertEqual(laptop.attempt(script, program), (0, "6 1 2\nann\n2000000\n3 4\n", ""))

    def test_piped_input_arrives_once_and_in_order(self):
        copier = self.start("seq 3000000 | xce run -- cat")
        self.assertEqual(copier.stdout.readline(), "1\n")
        break_everything()
        lines = copier.stdout.read().split()
        self.assertTrue(lines == list(map(str, range(2, 3000001))), len(lines))
        self.assertEqual(copier.wait(), 0)

    def test_a_terminal_survives(self):
        keyboard, terminal = pty.openpty()
        command = "exec setsid --ctty xce run --pty -- sh -c 'tty; exec sh'"
        shell = self.start(command, stdin=terminal)
        self.assertIn("/dev/pts/", shell.stdout.readline())
        os.write(keyboard, b"n=41; echo n is $n\r")
        wait_until("it answers", lambda: "n is 41" in shell.stdout.readline())
        break_everything()
        os.write(keyboard, b"exit $((n + 1))\r")
        self.assertEqual(shell.wait(TIMEOUT_S), 42)

    def test_a_download_from_a_port_survives(self):
        (HOME / "model").write_bytes(os.urandom(30 << 20))
        server = self.start_server("python3 -m http.server --bind 127.0.0.1 '$PORT'")
        self.assertIn("cannot listen on port 8888", laptop.attempt("xce run --port 8888 true")[2])
        download = self.start("exec curl -sS 127.0.0.1:8888/model")
        first = download.stdout.buffer.read(1)
        break_everything()
        self.assertTrue(first + download.stdout.buffer.read() == (HOME / "model").read_bytes())
        server.terminate()
        self.assertEqual(server.wait(TIMEOUT_S), 128 + signal.SIGTERM)

    def test_openssh_reaches_a_job_and_survives(self):
        job = self.start_job(f"""--env 'ODD=a "b" \\"c' --env PATH={PREFIX}/bin:/usr/bin:/bin""")
        self.assertEqual(laptop.run(f"xce ssh {job}", "echo $XCE_JOB_ID"), f"{job}\n")
        laptop.run("mkdir -p .ssh; xce ssh --config >.ssh/config")
        session = self.start(f"exec ssh xce-job-{job} sh")
        self.assertEqual(self.exchange(session, "n=41; echo $XCE_JOB_ID $(id -un)"), f"{job} ann")
        self.assertEqual(self.exchange(session, "printenv ODD"), 'a "b" \\"c')
        break_everything()
        self.assertEqual(self.exchange(session, "echo $((n + 1))"), "42")
        laptop.run(f"echo notes >notes; scp notes xce-job-{job}:")
        self.assertEqual((HOME / "notes").read_text(), "notes\n")
        self.assertIn("/dev/pts/", laptop.run(f"ssh -tt xce-job-{job} tty"))

    def test_a_service_is_started_and_called(self):
        (HOME / "page").write_text("served")
        laptop.run("xce serve --name web --replicas 2 --ready / -- python3 -m http.server '$PORT'")
        self.addCleanup(laptop.run, "xce serve stop web")
        wait_until("both are ready", lambda: "2/2" in laptop.run("xce serve list"))
        headers = f"-H 'Host: web--ann.localhost' -H 'Authorization: Bearer {cluster.token()}'"
        call = f"curl -sSf --cacert {PREFIX}/web.crt {headers} {URL}/page"
        self.assertEqual(laptop.run(call), "served")
        break_everything()
        wait_until("a new API server knows it", lambda: laptop.attempt(call)[1] == "served")

    def assert_streams_end(self, change, reason):
        shell = self.start(f"exec xce ssh {self.start_job()}")
        self.assertEqual(self.exchange(shell, "echo here"), "here")
        change()
        self.assertRegex(laptop.attempt("xce jobs")[2], f"{reason}|no cluster is configured")
        self.assertNotEqual(shell.wait(TIMEOUT_S), 0)
        self.assertIn(reason, shell.stderr.read())

    def test_a_revoked_token_ends_streams(self):
        self.assert_streams_end(lambda: revoke(self._testMethodName), "revoked")
        self.assertRegex(laptop.attempt("xce jobs")[2], f"revoked.*xce login {URL}")

    def test_every_api_server_follows_a_revocation_at_once(self):
        header = f"Authorization: Bearer {cluster.token(name='once')}"
        calls = "".join(
            f"curl -s -o /dev/null -w '%{{http_code}} ' --cacert {PREFIX}/web.crt -H '{header}' "
            f"--resolve xce.test:443:{address} {URL}/api/v1/whoami;"
            for address in world.API_SERVERS.values()
        )
        self.assertEqual(laptop.run(calls), "200 200 ")
        await_listing("once")
        laptop.run(calls)
        cluster.xce("token", "revoke", "--user", "ann", "once")
        self.assertEqual(laptop.run(calls), "401 401 ")

    def test_a_program_follows_a_revocation_and_a_new_login(self):
        program = """if True:
            import sys, xce
            client = xce.Client()
            for line in sys.stdin:
                try:
                    client.jobs()
                    print(True, flush=True)
                except xce.Error as error:
                    print(error, flush=True)"""
        laptop.run("cat >client.py", program)
        client = self.start("exec python3 -B client.py")
        self.assertEqual(self.exchange(client, "ask"), "True")
        revoke(self._testMethodName)
        self.assertIn("revoked", self.exchange(client, "ask"))
        self.assertEqual(laptop.log_in(cluster.token())[0], 0)
        wait_until("it is accepted again", lambda: self.exchange(client, "ask") == "True")

    def test_controllers_refuse_the_certificate_of_a_revoked_token(self):
        program = """if True:
            import base64, socket, sys
            agent = socket.socket(socket.AF_UNIX)
            agent.connect("\\0" + open(".config/xce/login/socket").read().strip())
            agent.sendall(b"certify " + base64.b64encode(sys.stdin.buffer.read()) + b"\\n")
            print(base64.b64decode(agent.makefile().readline().split()[1]).decode())"""
        laptop.run("cat >certify.py; xce queues", program)
        pair = HOME / "pair.pem"
        pair.touch(0o600)
        key = "openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256"
        script = f"{key} >key; openssl pkey -in key -pubout | python3 certify.py; cat key"
        pair.write_text(laptop.run(script))
        command = ["xce", f"--masters={cluster.launcher.masters}", f"--tls-cert={pair}"]
        command += [f"--tls-key={pair}", f"--tls-ca={world.SITE}/pki/ca.crt", "queues"]
        ask = partial(subprocess.run, command, env=cluster.launcher.env, capture_output=True)
        self.assertEqual(ask().returncode, 0)
        revoke(self._testMethodName)
        self.assertIn(b"the token was revoked", ask().stderr)

    def test_a_killed_command_frees_its_allocation(self):
        command = self.start("exec xce run --tasks 1 -- sh -c 'echo $XCE_JOB_ID; exec sleep 600'")
        job = command.stdout.readline().strip()
        command.kill()
        wait_until("the job ends", lambda: cluster.json("job", job)["state"] != "RUNNING")

    def test_a_block_ends_streams(self):
        self.addCleanup(cluster.xce, "unblock", "ann")
        self.assert_streams_end(lambda: cluster.xce("block", "ann"), "blocked")

    def test_a_logout_ends_streams_and_leaves_nothing(self):
        self.assert_streams_end(lambda: laptop.run("xce logout"), "logged out")
        laptop.run("test ! -e .config/xce/login")
        wait_until("xce_tunnel exits", lambda: laptop.attempt("pgrep -r R,S -x xce_tunnel")[0] == 1)

    def test_a_refused_login_keeps_the_present_one(self):
        self.assertIn("requires the role user", laptop.log_in(cluster.token("viewer"))[2])
        self.assertIn("root cannot", laptop.log_in(cluster.token("admin", user="root"))[2])
        self.assertIn("token", laptop.log_in("a.b.c")[2])
        self.assertIn("no new tokens", laptop.attempt("xce login")[2])
        laptop.run("xce queues")


class JupyterTest(LoggedIn):
    def test_a_notebook_keeps_its_connection(self):
        python = f"{PREFIX}/jupyter/bin/python"
        self.start_server(
            f"{python} -m jupyterlab --port '$PORT' --no-browser --IdentityProvider.token=t "
            "--log-level=ERROR"
        )
        self.assertIn("<title>JupyterLab", laptop.run("curl -sf '127.0.0.1:8888/lab?token=t'"))
        laptop.run("cat >client.py", KERNEL_CLIENT)
        notebook = self.start(f"exec {python} client.py")
        self.assertEqual(self.exchange(notebook, "n = 41; n"), "41")
        break_everything()
        self.assertEqual(self.exchange(notebook, "n + 1"), "42")


def jupyter_folder():
    sys.path.append(str(world.ROOT / "e2e/system/slurm"))
    import packages

    requirements = Path(__file__).with_name("jupyter-requirements.txt")

    def make(folder):
        packages.quietly(["/usr/bin/python3", "-m", "venv", folder])  # which all users can run
        packages.quietly([folder / "bin/pip", "install", "--no-deps", "-r", requirements])

    return packages.install("jupyter", requirements.read_text(), make)


def time_out(*_):
    raise TimeoutError


if __name__ == "__main__":
    jupyter = jupyter_folder() if "--jupyter" in sys.argv else None
    world.enter_namespaces()
    signal.signal(signal.SIGALRM, time_out)
    world.install()
    if jupyter:
        world.share(jupyter, "jupyter")
    words = [word for word in sys.argv if word != "--jupyter"]
    tests = "JupyterTest" if jupyter else "OutsideTest"
    run = unittest.main(argv=words, defaultTest=tests, verbosity=2, warnings="ignore", exit=False)
    if not run.result.wasSuccessful():
        os.system(f"tail -n 20 {world.SITE}/*.log")
        sys.exit(1)
