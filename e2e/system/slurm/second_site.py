#!/usr/bin/env python3
"""Runs tests of this folder in a site that is less friendly than the first.

The site has the hosts and queues of e2e/framework/site, and also TLS with temporary certificates,
typed GPUs, and the traits of e2e/framework/site_traits.py. The worker of n1 has only a container's
capabilities. Cases run as the ordinary user ann, except for those in FOR_ROOT.
`as-administrator COMMAND` uses root's certificate. Each test gets a new site, which needs root, and
has its own network, mounts and processes.
"""

import argparse
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import cases
import site_traits

SITE = pathlib.Path("/run/site")
PROGRAMS = (
    "apiserver/xce_apiserver",
    "cli/xce",
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "slurm/xce-slurm",
    "worker/xcecd",
    "worker/shepherd/xce_shepherd",
    "worker/step/xce_step",
)
# The user cannot read the files where they are.
TEST_FILES = (
    "e2e/system/slurm/*.py",
    "e2e/system/slurm/rights/*",
    "e2e/framework/*.py",
    "examples/slurm/*",
)
HOSTS = ("n1", "n2", "n3", "n4")
CONTROLLER = "127.0.0.1:9988"  # in the site's own network
SETTINGS = f"""
xce queue add normal --default --default-time 1h --max-time 1d --memory-per-cpu 100M
xce queue add short --hosts 'n[1-2]' --max-time 10m --memory-per-cpu 100M --allow-groups students
xce queue remove default
{site_traits.ACCOUNTS_AND_ROLES}
sacctmgr -iQ add user root account=LAB
"""
AS_ADMINISTRATOR = """#!/bin/sh
export XCE_TLS_CA=/etc/xce/pki/ca.crt XCE_TLS_CERT=/run/site/root.crt XCE_TLS_KEY=/run/site/root.key
exec "$@"
"""
ROOT_SETTINGS = f"""tls_cert = "{SITE}/pki/user-root.crt"
tls_key = "{SITE}/pki/user-root.key"
"""
# The tests that administer the site or act as other users.
ADMINISTRATORS_TESTS = """accounting.py import_rights.py migration.py ondemand.py preemption.py
    racks.py releases.py reservations.py rest.py suspension.py""".split()
# The cases of the other tests that need root.
FOR_ROOT = {
    "arrays.py": """cancelling_by_filter cancelling_filtered_ids ended_jobs_among_several
        partial_refusals_of_another_user refused_change""",
    "hetjobs.py": "a_group_admits_a_later_part",
    "lifecycle.py": "drain_forms sreport_counts_every_attempt sreport_follows_the_account_tree",
    "utilities.py": """a_drain_hides_no_busy_host administration holds_of_an_administrator
        home_of_another_user job_updates""",
}
# The cases that run only in the first site, with the reason.
LEFT_OUT = {
    "imported_weights_order_the_jobs": "stops the scheduler through the first site's socket",
    "large_array_with_one_failure": "would run a prolog and an epilog for each of 2,100 tasks",
    "sacct_never_shows_configuring": "with a prolog, a job that starts is shown as RUNNING",
}


def sh(command: str) -> str:
    return str(cases.sh(command, SITE))


def install(built: pathlib.Path) -> None:
    (SITE / "bin").mkdir(parents=True)
    for program in PROGRAMS:
        shutil.copy(built / program, SITE / "bin")
    for name in sh("bin/xce-slurm --list").split():
        (SITE / "bin" / name).symlink_to("xce-slurm")
    for pattern in TEST_FILES:
        for path in pathlib.Path().glob(pattern):
            (SITE / path.parent).mkdir(parents=True, exist_ok=True)
            shutil.copy(path, SITE / path)
    sh("mount --bind bin /usr/local/bin")  # for jobs that reset their PATH
    site_traits.write_hook(SITE / "hook", SITE / "bin/squeue", SITE / "hook.log")
    (SITE / "bin/as-administrator").write_text(AS_ADMINISTRATOR)
    (SITE / "bin/as-administrator").chmod(0o755)
    for name in [name for name in os.environ if name.startswith(("XCE_", "SLURM_", "XDG_"))]:
        del os.environ[name]
    os.environ.update(PATH=f"{SITE}/bin:/usr/sbin:/usr/bin", HOME=str(SITE), TMPDIR=f"{SITE}/tmp")


def make_etc() -> None:
    sh("cp -a /etc etc; mount --bind etc /etc; mkdir -p /etc/xce/pki /run/xce; mkdir -m 1777 tmp")
    site_traits.add_staff_and_students(["ann", "root"])
    sh("sed -i '/^nobody:/s/:65534:/:2004:/' /etc/passwd")  # 65534 cannot authenticate with TLS
    lines = {
        "passwd": [f"ann:x:61001:61001::{SITE}/ann:/bin/bash"],
        "group": ["ann:x:61001:"],
        "hosts": [f"127.0.0.{10 + i} {host}" for i, host in enumerate(("login", *HOSTS))],
        "xce/xce.toml": [
            f'masters = "{CONTROLLER}"',
            'tls_ca = "/etc/xce/pki/ca.crt"',
            'vouchers = "/run/xce/voucher"',
        ],
    }
    for name, added in lines.items():
        site_traits.add_lines(f"/etc/{name}", added)
    sh("install -d -o ann -g ann ann; mkdir -m 700 root; mkdir -p root/.config/xce")
    (SITE / "root/.config/xce/config.toml").write_text(ROOT_SETTINGS)


def certificate(role: str, name: str, options: str = "") -> str:
    """Issues one, and returns the options with which a daemon uses it."""
    sh(f"xce pki issue pki --role {role} --name {name} {options}")
    stem = f"{SITE}/pki/{role}-{name}"
    return f"--tls-ca {SITE}/pki/ca.crt --tls-cert {stem}.crt --tls-key {stem}.key"


def start(name: str, command: str) -> None:
    sh(f"setsid {command} >{name}.log 2>&1 &")


def on_machine(name: str, command: str) -> str:
    """Returns a command line that runs `command` on a machine as `xce join` leaves it."""
    if not (SITE / name).exists():
        certificate("worker", name)
        sh(f"mkdir -p {name}/pki {name}/run; cp -p pki/ca.crt {name}/pki")
        sh(f"for kind in crt key; do cp -p pki/worker-{name}.$kind {name}/pki/worker.$kind; done")
    script = f"""hostname {name}
        mount --bind {SITE}/{name}/pki /etc/xce/pki; mount --bind {SITE}/{name}/run /run/xce
        [ -S /run/xce/voucher ] || xce pki serve >{SITE}/{name}-certificates.log 2>&1 &
        until [ -S /run/xce/voucher ]; do kill -0 $!; sleep 0.1; done
        exec {command}"""
    return f"unshare --uts --mount sh -ec {shlex.quote(script)}"


def start_worker(host: str) -> None:
    pki = "/etc/xce/pki"
    command = (
        f"xcecd --name {host} --data-dir {SITE}/{host}/data --cpus 16 --memory-mb 64000 "
        f"--cgroup none --no-limit-memory --prolog {SITE}/hook --epilog {SITE}/hook "
        "--allow-root-jobs "
        f"--tls-ca {pki}/ca.crt --tls-cert {pki}/worker.crt --tls-key {pki}/worker.key "
        + ("--features big --gres gpu:a100:2" if host == HOSTS[-1] else "--features small")
    )
    if host == HOSTS[0]:
        command = f"{shlex.join(site_traits.AS_IN_A_CONTAINER)} {command}"
    start(host, on_machine(host, command))


def start_cluster() -> None:
    sh("ip link set lo up; xce pki init pki")
    options = f"--single --listen {CONTROLLER} --data-dir data --login-hosts login"
    start("controller", f"xce_controller {options} {certificate('controller', '1')}")
    start("scheduler", f"xce_scheduler --name s {certificate('scheduler', 's')}")
    for host in HOSTS:
        start_worker(host)
    server = SITE / "apiserver/xce_apiserver"  # where rest.py expects it
    server.parent.mkdir()
    server.write_text(f'#!/bin/sh\nexec xce_apiserver "$@" {certificate("apiserver", "login")}\n')
    server.chmod(0o755)
    certificate("user", "root", "--uid 0 --gid 0")
    sh("for kind in crt key; do install -o ann -m 600 pki/user-root.$kind root.$kind; done")
    sh("cp pki/ca.crt /etc/xce/pki")
    hosts = "as-administrator xce hosts --json 2>/dev/null"
    cases.wait_for(
        "the workers have joined", lambda: len(json.loads(sh(hosts))["hosts"]) == len(HOSTS)
    )
    sh(f"as-administrator sh -ec {shlex.quote(SETTINGS)}")


def run_as(user: str, test: str, **variables: str) -> int:
    """Runs a test on the login host, and returns its exit code."""
    print(f"{test} as {user}", flush=True)
    command = ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", "python3", "-B"]
    line = on_machine("login", shlex.join([*command, f"e2e/system/slurm/{test}"]))
    env = {**os.environ, "USER": user, "HOME": f"{SITE}/{user}", **variables}
    return subprocess.run(line, shell=True, cwd=SITE, env=env, check=False).returncode


def run_test(test: str) -> bool:
    """Returns whether its cases passed, and every prolog and epilog saw its job."""
    left_out, for_root = " ".join(LEFT_OUT), FOR_ROOT.get(test, "")
    user = "root" if test in ADMINISTRATORS_TESTS else "ann"
    codes = [run_as(user, test, CASES_LEFT_OUT=f"{left_out} {for_root}")]
    if for_root:
        codes.append(run_as("root", test, CASES_CHOSEN=for_root))
    if (SITE / "hook.log").exists():
        print((SITE / "hook.log").read_text(), end="")
        return False
    return not any(codes)


def run_site(built: pathlib.Path, test: str) -> int:
    """The first process of a site. Returns an exit code."""
    if (child := os.fork()) != 0:  # the first process must reap orphans
        while (ended := os.wait())[0] != child:
            pass
        return os.waitstatus_to_exitcode(ended[1])
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run"], check=True)
    install(built)
    make_etc()
    try:
        start_cluster()
        if run_test(test):
            return 0
    except cases.Failed as reason:
        print(reason)
    print(sh("tail -n 15 controller.log n?.log"))
    return 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--built", type=pathlib.Path, default="bazel-bin")
    parser.add_argument("tests", nargs="+", metavar="TEST.py")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("it needs root")
    if os.getpid() == 1:
        return run_site(arguments.built, *arguments.tests)
    site = ["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]
    site += [sys.executable, "-B", __file__, "--built", str(arguments.built)]
    failed = [test for test in arguments.tests if subprocess.call([*site, test]) != 0]
    if failed:
        print("FAILED:", *failed)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
