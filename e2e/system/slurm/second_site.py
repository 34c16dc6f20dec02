#!/usr/bin/env python3
"""Runs tests of this folder as an ordinary user, in a site that is less friendly than the first.

The site has the hosts and queues of e2e/framework/site, and also TLS with temporary certificates,
private data, roles, a group of 5,000, an account in capitals, typed GPUs, a prolog and an epilog
that call squeue, and on n1 only a container's default capabilities. `as-administrator COMMAND` uses
root's certificate. The site needs root, has its own network, mounts and processes, and ends with
the tests.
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

SITE = pathlib.Path("/run/site")
PROGRAMS = (
    "cli/xce",
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "slurm/xce-slurm",
    "worker/xcecd",
    "worker/shepherd/xce_shepherd",
    "worker/step/xce_step",
)
# The user cannot read the files where they are.
TEST_FILES = ("e2e/system/slurm/*.py", "e2e/framework/*.py", "examples/slurm/*")
USERS = {"ann": 2001, "olga": 2002, "cora": 2003}
HOSTS = ("n1", "n2", "n3", "n4")
CONTROLLER = "127.0.0.1:9988"  # in the site's own network
CONTAINER_CAPABILITIES = (
    "audit_write chown dac_override fowner fsetid kill mknod net_bind_service net_raw setfcap "
    "setgid setpcap setuid sys_chroot"
)
HOOK = f"""#!/bin/sh
listed=$({SITE}/bin/squeue -h -t all -j "$SLURM_JOB_ID" -o %u 2>&1)
case $listed in "$SLURM_JOB_USER"*) exit 0 ;; esac
echo "squeue in the $SLURM_SCRIPT_CONTEXT of job $SLURM_JOB_ID printed: $listed" >>{SITE}/hook.log
"""
SETTINGS = """
xce queue add normal --default --default-time 1h --max-time 1d --memory-per-cpu 100M
xce queue add short --hosts 'n[1-2]' --max-time 10m --memory-per-cpu 100M --allow-groups students
xce queue remove default
sacctmgr -iQ add account GEO101
sacctmgr -iQ add account lab parent=geo101
sacctmgr -iQ add user ann account=LAB
xce role add operator @hpc-ops
xce role add coordinator cora --account GEO101
xce cluster privacy jobs,usage,accounts
"""
AS_ADMINISTRATOR = """#!/bin/sh
export XCE_TLS_CA=/etc/xce/pki/ca.crt XCE_TLS_CERT=/run/site/root.crt XCE_TLS_KEY=/run/site/root.key
exec "$@"
"""
# The cases that run only in the first site, by the reason.
LEFT_OUT = {
    "must be root": """a_drain_hides_no_busy_host a_group_admits_a_later_part administration
        cancelling_by_filter cancelling_filtered_ids drain_forms holds_of_an_administrator
        home_of_another_user job_updates partial_refusals partial_refusals_of_another_user
        refused_change sreport_counts_every_attempt sreport_follows_the_account_tree""",
    "delays a start with a pipe, which holds up only root's jobs": "sacct_never_shows_configuring",
    "would run a prolog and an epilog for each of its tasks": "large_array_with_one_failure",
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
    for name, script in (("hook", HOOK), ("bin/as-administrator", AS_ADMINISTRATOR)):
        (SITE / name).write_text(script)
        (SITE / name).chmod(0o755)
    for name in [name for name in os.environ if name.startswith(("XCE_", "SLURM_", "XDG_"))]:
        del os.environ[name]
    os.environ.update(PATH=f"{SITE}/bin:/usr/sbin:/usr/bin", HOME=str(SITE), TMPDIR=f"{SITE}/tmp")


def make_etc() -> None:
    sh("cp -a /etc etc; mount --bind etc /etc; mkdir -p /etc/xce/pki /run/xce; mkdir -m 1777 tmp")
    students = ",".join(["ann", *(f"s{number:07}" for number in range(4999))])
    lines = {
        "passwd": [f"{user}:x:{n}:{n}::{SITE}/{user}:/bin/bash" for user, n in USERS.items()],
        "group": [f"{user}:x:{n}:" for user, n in USERS.items()]
        + ["hpc-ops:x:3000:olga", f"students:x:3001:{students}"],
        "hosts": [f"127.0.0.{10 + i} {host}" for i, host in enumerate(("login", *HOSTS))],
        "xce/xce.toml": [
            f'masters = "{CONTROLLER}"',
            'tls_ca = "/etc/xce/pki/ca.crt"',
            'vouchers = "/run/xce/voucher"',
        ],
    }
    for name, added in lines.items():
        with pathlib.Path("/etc", name).open("a", encoding="utf-8") as file:
            file.writelines(line + "\n" for line in added)
    for user in USERS:
        sh(f"install -d -o {user} -g {user} {user}")


def certificate(role: str, name: str, options: str = "") -> str:
    """Issues one, and returns the options with which a daemon uses it."""
    sh(f"xce pki issue pki --role {role} --name {name} {options}")
    stem = f"{SITE}/pki/{role}-{name}"
    return f"--tls-ca {SITE}/pki/ca.crt --tls-cert {stem}.crt --tls-key {stem}.key"


def start(name: str, command: str) -> None:
    sh(f"setsid {command} >{name}.log 2>&1 &")


def on_machine(name: str, command: str) -> str:
    """Returns a command line that runs `command` on a machine as `xce join` leaves it."""
    certificate("worker", name)
    sh(f"mkdir -p {name}/pki {name}/run; cp -p pki/ca.crt {name}/pki")
    sh(f"for kind in crt key; do cp -p pki/worker-{name}.$kind {name}/pki/worker.$kind; done")
    script = f"""hostname {name}
        mount --bind {SITE}/{name}/pki /etc/xce/pki; mount --bind {SITE}/{name}/run /run/xce
        xce pki serve >{SITE}/{name}-certificates.log 2>&1 &
        until [ -S /run/xce/voucher ]; do kill -0 $!; sleep 0.1; done
        exec {command}"""
    return f"unshare --uts --mount sh -ec {shlex.quote(script)}"


def start_worker(host: str) -> None:
    pki = "/etc/xce/pki"
    command = (
        f"xcecd --name {host} --data-dir {SITE}/{host}/data --cpus 16 --memory-mb 64000 "
        f"--cgroup none --no-limit-memory --prolog {SITE}/hook --epilog {SITE}/hook "
        f"--tls-ca {pki}/ca.crt --tls-cert {pki}/worker.crt --tls-key {pki}/worker.key "
        + ("--features big --gres gpu:a100:2" if host == HOSTS[-1] else "--features small")
    )
    if host == HOSTS[0]:
        kept = "".join(f",+{name}" for name in CONTAINER_CAPABILITIES.split())
        command = f"setpriv --bounding-set=-all{kept} {command}"
    start(host, on_machine(host, command))


def start_cluster() -> None:
    sh("ip link set lo up; xce pki init pki")
    options = f"--single --listen {CONTROLLER} --data-dir data --login-hosts login"
    start("controller", f"xce_controller {options} {certificate('controller', '1')}")
    start("scheduler", f"xce_scheduler --name s {certificate('scheduler', 's')}")
    for host in HOSTS:
        start_worker(host)
    certificate("user", "root", "--uid 0 --gid 0")
    sh("for kind in crt key; do install -o ann -m 600 pki/user-root.$kind root.$kind; done")
    sh("cp pki/ca.crt /etc/xce/pki")
    hosts = "as-administrator xce hosts --json 2>/dev/null"
    cases.wait_for(
        "the workers have joined", lambda: len(json.loads(sh(hosts))["hosts"]) == len(HOSTS)
    )
    sh(f"as-administrator sh -ec {shlex.quote(SETTINGS)}")


def run_tests(tests: list[str]) -> int:
    """Runs them as ann on the login host, and returns an exit code."""
    left_out = " ".join(" ".join(LEFT_OUT.values()).split())
    script = f"""code=0
        for test in {shlex.join(tests)}; do python3 -B e2e/system/slurm/$test || code=1; done
        exit $code"""
    as_ann = ["setpriv", "--reuid=ann", "--regid=ann", "--init-groups", "env", "USER=ann"]
    as_ann += [f"HOME={SITE}/ann", f"CASES_LEFT_OUT={left_out}", "sh", "-c", script]
    command = on_machine("login", shlex.join(as_ann))
    code = subprocess.run(command, shell=True, cwd=SITE, check=False).returncode
    if not (SITE / "hook.log").exists():
        return code
    print((SITE / "hook.log").read_text(), end="")
    return 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--built", type=pathlib.Path, default="bazel-bin")
    parser.add_argument("tests", nargs="+", metavar="TEST.py")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("it needs root")
    if os.getpid() != 1:
        namespaces = ["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, "-B", *sys.argv])
    if (child := os.fork()) != 0:  # the first process must reap orphans
        while (ended := os.wait())[0] != child:
            pass
        return os.waitstatus_to_exitcode(ended[1])
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run"], check=True)
    install(arguments.built)
    make_etc()
    try:
        start_cluster()
        code = run_tests(arguments.tests)
    except cases.Failed as reason:
        print(reason)
        code = 1
    if code != 0:
        print(sh("tail -n 15 controller.log n?.log"))
    return code


if __name__ == "__main__":
    sys.exit(main())
