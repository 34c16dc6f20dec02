"""The provider whose hosts are allocations in an existing Slurm cluster."""

from __future__ import annotations

import os
import re
import shlex
import shutil
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from protocol import Instance, NoAnswer, Refusal, Report, SequentialProvider, State, serve
from shape import gpus_of, gres_text, worker_flags

ENDED = "BOOT_FAIL CANCELLED COMPLETED DEADLINE FAILED NODE_FAIL OUT_OF_MEMORY PREEMPTED TIMEOUT"
STATES: dict[str, State] = {"COMPLETING": "stopping", **dict.fromkeys(ENDED.split(), "stopped")}
# With these, an allocation could not be found again, or would not be exactly one host.
RESERVED_OPTIONS = """
    array clusters gid help job-name no-requeue nodes parsable quiet requeue signal test-only time
    uid usage version wait wrap
""".split()
# Variables that change what Slurm's commands do or show, and the scheduler's own configuration.
HIDDEN_VARIABLES = re.compile(
    r"(SBATCH|SCANCEL|SQUEUE|SRUN|XCE)_|SLURM_(?!CONF|JWT$)|NOTIFY_SOCKET$|WATCHDOG_"
)
SLURM_TIME = r"(\d+-)?\d+(:\d+){0,2}"
# Slurm may send the signal this much earlier than it was asked to.
SIGNAL_SLACK_S = 60

# Slurm sends USR1 to this shell before the time limit. When the grace time of a preemption begins,
# it signals only job steps, so an idle step passes that on. TERM means that the end has come.
BATCH_SCRIPT = """\
#!/bin/bash
export PATH  # after --export=NONE, only this shell may have one
xce={xce}
dir=$(mktemp -d {work_dir}/xce.XXXXXX) || exit
trap 'trap "" TERM; rm -rf "$dir"' EXIT
(umask 077 && printf %s {credential} >"$dir/join.xce") || exit

notice() {{
  timeout "$1" "$xce" host notice --dir "$dir/worker" --reason "Slurm job $SLURM_JOB_ID $2"
}}
warn() {{
  [ -z "$warner" ] || return
  until notice 20 "$1"; do sleep 1; done &
  warner=$!
}}
warner='' worker=''
trap 'warn "is about to end"' USR1
trap 'warn "is being preempted"' USR2
trap 'notice 2 "is ending"; kill "$worker" 2>/dev/null' TERM

"$xce" join "$dir/join.xce" --run "$dir/worker" -- {worker_flags} &
worker=$!
{srun} --quiet --overlap --ntasks=1 --mpi=none --export=ALL --job-name=xce-notice \\
  bash -c 'trap "kill -USR2 $0; exit" TERM; sleep infinity & wait' $$ &
step=$!
disown  # or the shell would report that it was killed
while kill -0 "$worker" 2>/dev/null; do wait "$worker"; done
wait "$worker"
code=$?
kill -KILL $step $warner 2>/dev/null
exit $code
"""


class Slurm(SequentialProvider):
    """One batch job per instance, named KEY@HOST and owned by the scheduler's user."""

    SETTINGS: ClassVar[Mapping[str, str]] = {
        "time": "Time limit of an allocation, in a format of `sbatch --time`. Required",
        "partition": "Passed to `sbatch`. Default: Slurm's",
        "account": "Passed to `sbatch`. Default: Slurm's",
        "qos": "Passed to `sbatch`. Default: Slurm's",
        "sbatch_args": (
            "Further options of the form `--NAME[=VALUE]`, quoted as in a shell. Options such as "
            "`--array` and `--job-name` are refused. `SBATCH_*` variables have no effect"
        ),
        "notice_before": (
            "How long before the time limit the host is drained. Slurm may be up to a minute "
            "early. Default: 120"
        ),
        "slurm_dir": (
            "Folder of Slurm's own commands. XCE's commands of the same names are never used. "
            "Default: from `PATH`"
        ),
        "xce": "Path of `xce` on the compute nodes. Default: from `PATH`",
        "worker_args": "Further flags for the worker, quoted as in a shell",
        "work_dir": (
            "Where each allocation makes its private folder, which it removes at its end. Default:"
            " `$TMPDIR` or `/tmp`"
        ),
        "log_dir": (
            "Folder for each allocation's output, as `xce-JOBID.log`. Without it, the output is "
            "discarded"
        ),
    }

    def __init__(self, request: Mapping[str, Any]) -> None:
        super().__init__(request)
        settings = self.settings
        self._slurm_dir = _find_slurm(settings.path("slurm_dir", ""))
        self._env = {n: v for n, v in os.environ.items() if not HIDDEN_VARIABLES.match(n)}
        self._xce = settings.path("xce", "") or shutil.which("xce") or "xce"
        self._work_dir = settings.path("work_dir", "")
        self._worker_flags = worker_flags(self.shape) + settings.words("worker_args")
        self._options = self._resource_options() + self._site_options() + self._time_options()

    def start(self, instances: Sequence[Instance]) -> Sequence[Report]:
        if not all(instance.credential for instance in instances):
            raise Refusal("the scheduler supplied no credential, so the host could not join")
        # The exit code of a real submission cannot tell a refusal from a lost reply.
        try:
            self._slurm("sbatch", "--test-only", *self._options, stdin="#!/bin/sh\n")
        except NoAnswer as error:
            raise Refusal(str(error)) from None
        return super().start(instances)

    def start_one(self, instance: Instance) -> str:
        script = BATCH_SCRIPT.format(
            xce=shlex.quote(self._xce),
            srun=shlex.quote(os.path.join(self._slurm_dir, "srun")),
            work_dir=shlex.quote(self._work_dir) if self._work_dir else '"${TMPDIR:-/tmp}"',
            credential=shlex.quote(instance.credential),
            worker_flags=shlex.join(self._worker_flags),
        )
        name = f"--job-name={instance.key}@{instance.host}"
        output = self._slurm("sbatch", "--parsable", name, *self._options, stdin=script)
        if not (match := re.search(r"^(\d+)(;.*)?$", output, re.MULTILINE)):
            raise NoAnswer(f"sbatch printed no job ID: {output}")
        return match[1]

    def stop(self, instances: Sequence[Instance]) -> Sequence[Report]:
        # A job that Slurm does not show may yet appear, so it is left out.
        keys = {instance.key for instance in instances}
        jobs = [job for job in self.list_all(instances) if job.key in keys]
        if running := [job.id for job in jobs if job.state == "running"]:
            self._slurm("scancel", "--quiet", *running)
        return [
            Report(job.key, "stopped" if job.state == "stopped" else "stopping", job.id)
            for job in jobs
        ]

    def list_all(self, instances: Sequence[Instance]) -> Sequence[Report]:
        options = ["--noheader", "--all", "--states=all", f"--user={os.getuid()}"]
        output = self._slurm("squeue", *options, "--format=%i %T %j")
        pattern = rf"^(\d+) (\S+) ({re.escape(self.key_prefix)}[\w.-]*)@(\S+)$"
        jobs: dict[str, Report] = {}
        for job, state, key, host in re.findall(pattern, output, re.MULTILINE):
            if key not in jobs or jobs[key].state == "stopped":
                jobs[key] = Report(key, STATES.get(state, "running"), job, host)
        return tuple(jobs.values())

    def _slurm(self, command: str, *arguments: str, stdin: str = "") -> str:
        program = os.path.join(self._slurm_dir, command)
        return self.deadline.run([program, *arguments], stdin, self._env)

    def _resource_options(self) -> list[str]:
        log_dir = self.settings.matching("log_dir", r"/[^%\\]*", "an absolute path without %", "")
        values = {
            "nodes": 1,
            "ntasks": 1,
            "cpus-per-task": self.shape["cpus"],
            "mem": self.shape["memory_mb"],
            "gres": gres_text(gpus_of(self.shape)),
            "chdir": "/",
            "output": f"{log_dir}/xce-%j.log" if log_dir else "/dev/null",
            **{name: self.settings.text(name, "") for name in ("partition", "account", "qos")},
        }
        # A requeued job would start the instance a second time.
        return ["--no-requeue"] + [f"--{name}={value}" for name, value in values.items() if value]

    def _site_options(self) -> list[str]:
        options = self.settings.words("sbatch_args")
        for option in options:
            if not (match := re.fullmatch(r"--([a-z][a-z-]*)(=.*)?", option)):
                raise Refusal(f"sbatch_args must have the form --NAME[=VALUE], not '{option}'")
            # sbatch accepts abbreviations.
            if any(name.startswith(match[1]) for name in RESERVED_OPTIONS):
                raise Refusal(f"sbatch_args must not contain --{match[1]}")
        return options

    def _time_options(self) -> list[str]:
        limit = self.settings.matching("time", SLURM_TIME, "a time such as 4:00:00")
        notice_s = self.settings.number("notice_before", 120, 1, 65535)
        if _seconds(limit) <= notice_s + SIGNAL_SLACK_S:
            raise Refusal(
                f"the setting 'time' must be longer than {notice_s + SIGNAL_SLACK_S} s, "
                "or each host would get its notice as soon as it starts"
            )
        return [f"--time={limit}", f"--signal=B:USR1@{notice_s}"]


def _seconds(limit: str) -> int:
    """Converts a time in one of sbatch's formats."""
    days, _, rest = limit.rpartition("-")
    parts = rest.split(":")
    units = (3600, 60, 1) if days or len(parts) == 3 else (60, 1)
    return int(days or 0) * 86400 + sum(int(part) * units[i] for i, part in enumerate(parts))


def _find_slurm(slurm_dir: str) -> str:
    """Returns the folder of Slurm's own commands. XCE has commands of the same names."""
    for folder in [slurm_dir] if slurm_dir else os.get_exec_path():
        paths = [os.path.join(folder, name) for name in ("sbatch", "squeue", "scancel")]
        if os.path.isabs(folder) and all(
            os.access(path, os.X_OK) and os.path.basename(os.path.realpath(path)) != "xce-slurm"
            for path in paths
        ):
            return folder
    where = f"in slurm_dir '{slurm_dir}'" if slurm_dir else "on PATH; set slurm_dir"
    raise Refusal(f"Slurm's own sbatch, squeue and scancel are not {where}")


if __name__ == "__main__":
    serve(Slurm)
