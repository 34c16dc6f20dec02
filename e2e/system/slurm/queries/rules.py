"""The only differences that a query may show. No I/O.

VARYING masks what differs between two runs of the same system, in both answers. DOCUMENTED turns
Slurm's value into XCE's without seeing it; docs/slurm/differences.md lists these differences.
"""

import datetime
import re
from collections.abc import Callable
from typing import NamedTuple

from query import SCENE_S, STAGES, START_S, Facts

Replace = Callable[[re.Match[str], Facts], str]


class Rule(NamedTuple):
    name: str
    fields: str  # a pattern for all of "COMMAND FIELD"; REST and --json have the command "json"
    value: str  # a pattern for the part of the value that is replaced
    replacement: str | Replace | None  # None: the field is not compared


def _moment(local: datetime.datetime, facts: Facts) -> str:
    """Names a time after the scene's stage, or counts its day from today.

    Generated times are exact, and their minute ends in 0. Others follow from the scene's times.
    """
    today = datetime.datetime.fromisoformat(facts.today)
    offset_s = (local - today).total_seconds() - START_S
    if -900 < offset_s < 0:
        return "<before the scene>"
    if 0 <= offset_s < SCENE_S:
        stages = (name for name, end in zip(STAGES, facts.stages, strict=True) if offset_s <= end)
        return f"<{next(stages, 'queries')}>"
    days = (local - today).days
    day = f"<today{days:+}>" if abs(days) < 300 else f"{local:%F}"
    return f"{day} {local:%T}" if local.minute % 10 == 0 else f"{day} {local:%T}"[:-4]


def _written_time(found: re.Match[str], facts: Facts) -> str:
    day = found["day"] or facts.today
    return (found["t"] or "") + _moment(datetime.datetime.fromisoformat(f"{day}T{found[3]}"), facts)


def _epoch_time(found: re.Match[str], facts: Facts) -> str:
    since_midnight = datetime.timedelta(seconds=int(found[0]) - facts.start + START_S)
    return "@" + _moment(datetime.datetime.fromisoformat(facts.today) + since_midnight, facts)


def _time_left(found: re.Match[str], _: Facts) -> str:
    return f"{found[1]}{'0:00' if found[2] == '0:00' else '<less>'}"


def _cpus_from_zero(found: re.Match[str], _: Facts) -> str:
    return f"0-{int(found[2]) - int(found[1])}" if found[2] else "0"


def _array(found: re.Match[str], facts: Facts) -> str:
    return f"<task of {facts.arrays[found[0]]}>" if found[0] in facts.arrays else found[0]


_NOT_ZERO = r"^(?=.*[1-9])"
_NUMBER = r"^\d+(\.\d+)?(e-\d+)?$"
_WRITTEN = r"(?:(?P<day>\d{4}-\d\d-\d\d)(?P<t>[T ])|(?<![\d:-])(?=1[3-9]))(\d\d:\d\d:\d\d)"
_SHARES = r"sshare (effectv|norm)usage|\w+ (levelfs|(norm)?fairshare)"

VARYING = (
    # The scene is played at another time.
    Rule("clock", ".*", r"^\w{3} \w{3} [ \d]\d [\d:]{8} \d{4}$", "<now>"),
    Rule("clock", r"\w+ (boottime|lastschedeval)", r"^(\d|Ystday).+", "<time>"),
    Rule("clock", r"json .*(boot_time|last_sched_evaluation)\.number", r"^\d{10}$", "<time>"),
    Rule("clock", r"json last_(update|backfill)\.number", _NUMBER, "<time>"),
    Rule("clock", ".*", _WRITTEN, _written_time),
    Rule("clock", r"(?!json .*tres).*", r"\b(1[7-9]|2[01])\d{8}\b", _epoch_time),
    # It is also played at another speed. Whether any time has passed is compared.
    Rule("elapsed time", "squeue time(used)?", _NOT_ZERO + r"\d:\d\d$", "<m:ss>"),
    Rule("elapsed time", "squeue timeleft", r"^(.*)(\d:\d\d)$", _time_left),
    Rule("elapsed time", r"\w+ (runtime|elapsed|cputime)", _NOT_ZERO + r"[\d:]{8}$", "<time>"),
    Rule("elapsed time", "sacct (elapsed|cputime)raw", r"^[1-9]\d*$", "<seconds>"),
    Rule("elapsed time", r"json .*time\.(elapsed|running\.number)", r"^[1-9]\d*$", "<seconds>"),
    # A wait may or may not reach into the next second.
    Rule("waiting time", "squeue pendingtime|sacct planned.*", r"^(\d+|[\d:]{8})$", "<wait>"),
    Rule("waiting time", r"json .*time\.planned\.number", r"^-?\d+$", "<wait>"),
    # Slurm numbers the tasks of an array when they start, and XCE when they are submitted.
    Rule("task ID", r"\w+ jobid(raw)?|json jobs\.job_id", r"^\d+(?=$|\.)", _array),
    Rule("task ID", r"json jobs\.(job_id|steps\[\]\.step\.id)", r'(?<=^")\d+(?=[".])', _array),
    Rule("task ID", r"json steps\.id", r'(?<=^")\d+(?=\.)', _array),
    # Each run has its own folder and database.
    Rule("folder", ".*", r"/tmp/q\.\w*", lambda found, _: found[0][:7].ljust(len(found[0]), "x")),
    Rule("database index", "sacct dbindex", _NUMBER, "<number>"),
    # Measurements must have the right form.
    Rule("usage", r"\w+ (total|user|system|ave)cpu", r"^\d\d:\d\d[:.]\d\d\d?$", "<CPU time>"),
    Rule("usage", r"\w+ (max|ave)rss", r"^\d+(\.\d\d)?[KMGTP]?$", "<size>"),
    # XCE knows a task's maximum CPU time only for steps with one task per host.
    Rule("usage", r"\w+ tresusageinmax", "^mem=", "cpu="),
    Rule("usage", r"\w+ (tresusagein(ave|max|tot)|grptresraw)", "^cpu=.*", "<amounts>"),
    Rule("usage", "sshare rawusage|sreport used|sprio fairshare", _NUMBER, "<number>"),
    Rule("usage", r"json .*time\.(user|system|total)\.(micro)?seconds", _NUMBER, "<number>"),
    Rule("usage", r"json shares.*(usage.*|fairshare.*)", r"^([\d.e+-]+|true|false)$", "<number>"),
    # Slurm computes these every five minutes, and leaves them empty or zero until then.
    Rule("usage", _SHARES, r"^(\d+\.\d+|inf|)$", "<fraction>"),
    # Slurm's accounting has a job's reason only if the job was sent there at the right moment.
    Rule("last reason", r"sacct reason|json jobs\.state\.reason", r'^"?\w+"?$', "<reason>"),
    # Slurm sets it only if its scheduler happened to see the job pending.
    Rule("accrue time", r"\w+ accruetime|json jobs\.accrue_time\.number", "^.+$", "<any>"),
    # The machine, its daemons and their addresses.
    Rule("machine", r"\w+ cpus?load", r"^\d+\.\d\d(-\d+\.\d\d)?$", "<load>"),
    Rule("machine", r"\w+ (freemem|(tmp)?disk|port)", r"^\d+(-\d+)?$", "<number>"),
    Rule("machine", "(sinfo|scontrol) (nodeaddr|version|arch)", r"^\S+$", "<word>"),
    Rule("machine", r"scontrol os|json nodes\.operating_system", '^"?Linux.*', "Linux"),
    Rule("machine", r"json (nodes|sinfo)\..*(load|free|disk).*", _NUMBER, "<number>"),
    Rule("machine", r"json (sinfo|nodes)\.port|json pings\.latency", _NUMBER, "<number>"),
    Rule(
        "machine", r"json (nodes\.(address|version|architecture)|pings\.hostname)", ".+", "<word>"
    ),
    Rule("machine", r"json meta\.client\.source", '^".*"$', "<connection>"),
    # As on standard error, the wording is free.
    Rule("message", r"json (errors|warnings)\.(description|source)", '^".*"$', "<text>"),
)

# An array of XCE takes one more ID, so the next has another. In these fields it gets Slurm's.
WITH_ARRAY_IDS = (
    r"(squeue|sacct|sprio|sstat) line|\w+ ((array)?jobid|jobarrayid|stepid|std(out|err))"
    r"|json .*(job_id(\.number)?|steps?\.id|std(out|err)_expanded|standard_(output|error))"
)

_UNMEASURED = (
    r"(max|ave)(disk|pages|vmsize).*|avecpufreq|consumedenergy.*|mincpu.*|maxrss(node|task)"
    r"|tresusage(out.*|inmin.*|inmax(node|task))"
)
_JSON_UNMEASURED = r"json .*(tres\.(requested\.(ave|m|tot)|consumed|run_sec|usage)|\.statistics).*"
_JSON_IDS = r"json (.*association[._]id|.*reservation\.id|(qos|associations|shares.shares..)\.id)"

DOCUMENTED = (
    Rule("not measured", f"(sacct|sstat) ({_UNMEASURED})|sshare tresrunmins", ".+", ""),
    Rule("not measured", _JSON_UNMEASURED, "", None),
    Rule("no database IDs", "sacct (associd|qosraw|reservat(ionid)?|sluid)|sshare id", ".+", ""),
    Rule("no database IDs", f"squeue associd|{_JSON_IDS}", r"^\d+$", "0"),
    Rule("no submitting host", "squeue allocnodes", ".+", "(null)"),
    Rule("no submitting host", r"squeue allocsid|json steps\.srun\.pid", ".+", "0"),
    Rule("no submitting host", "scontrol (allocnode:sid|srunhost:pid)", ".+", "(null):0"),
    Rule("no submitting host", r"json (jobs\.allocating_node|steps\.srun\.host)", ".+", '""'),
    Rule("no command line", "sacct submitline", ".+", ""),
    Rule("no command line", r"json .*\.submit_line", ".+", '""'),
    Rule("no scheduling flags", "sacct flags", ".+", ""),
    Rule("no scheduling flags", "scontrol scheduler", ".+", "Main"),
    Rule("no scheduling flags", r"json jobs\.flags.*", "", None),
    Rule("no planned hosts", "squeue schednodes", ".+", "(null)"),
    Rule("no planned hosts", r"json jobs\.scheduled_nodes", ".+", '""'),
    Rule("no last busy time", "scontrol lastbusytime", ".+", "Unknown"),
    Rule("no last busy time", r"json nodes\.last_busy\.number", ".+", "0"),
    Rule("CPUs count from 0", "scontrol cpuids", r"^(\d+)(?:-(\d+))?$", _cpus_from_zero),
    Rule("CPUs count from 0", r"json jobs\.job_resources\..*(sockets|allocated_cores).*", "", None),
    Rule("priority is a rank", "sprio normpriority", "", None),
    Rule("Slurm prints no number", "squeue numtasks", "^4294967294$", "1"),
    Rule("Slurm prints no number", "scontrol numtasks", "^N/A$", "1"),
    Rule("Slurm prints no number", "sacct planned(cpu)?", "^INVALID$", "00:00:00"),
)

# These change all of scontrol's output, before it is split.
DOCUMENTED_IN_RECORDS = (
    Rule("no planned hosts", "", r" SchedNodeList=\S+", ""),
    Rule("no spare blanks", "", r"(?m)\n +$| +$|(?<=\S) +(?= [A-Z])", ""),
)
