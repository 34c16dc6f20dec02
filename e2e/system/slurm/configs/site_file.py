"""Reduces a site's slurm.conf to what can run on one machine with Slurm 24.11. No I/O."""

import dataclasses
import re
from collections.abc import Callable

MAX_NODES = 16
# The settings that decide which jobs run and what they get. None names a program or a file.
KEPT_KEYS = re.compile(
    r"(DefCpu|DefMem|MaxMem|Preempt|Priority|SelectType)\w*|ClusterName|DisableRootJobs"
    r"|EnforcePartLimits|GresTypes|InactiveLimit|JobRequeue|KillWait|Licenses|MaxTasksPerNode"
    r"|MinJobAge|OverTimeLimit|ReturnToService|SchedulerType|WaitTime",
    re.IGNORECASE,
)
RECORDS = ("nodename", "nodeset", "partitionname")
# In a record, these name the site's machines or need cgroups.
LOCAL_KEYS = re.compile(
    r"BcastAddr|NodeAddr|NodeHostname|Port|MemSpecLimit|CoreSpecCount|CpuSpecList", re.IGNORECASE
)


@dataclasses.dataclass
class SiteFile:
    text: str  # has one line for each node
    nodes: dict[str, str]  # each node's other settings, by its name


def kept_words(line: str) -> list[str]:
    keys = {word: word.split("=")[0].lower() for word in line.split()}
    first = next(iter(keys.values()), "")
    if first == "include":
        raise ValueError(f"replace the line '{line.strip()}' with that file's text")
    if first in RECORDS:
        return [word for word, key in keys.items() if not LOCAL_KEYS.fullmatch(key)]
    return [word for word, key in keys.items() if KEPT_KEYS.fullmatch(key)]


def reduced(text: str, expand: Callable[[str], list[str]]) -> SiteFile:
    """`expand` turns a host list into names. Raises ValueError if there are too many, or none."""
    lines, nodes = [], {}
    text = re.sub(r"#.*", "", text).replace("\\\n", " ").replace("cons_res", "cons_tres")
    for line in text.splitlines():
        words = kept_words(line)
        key, _, value = words[0].partition("=") if words else ("", "", "")
        if key.lower() != "nodename" or value.upper() == "DEFAULT":
            lines.append(" ".join(words))
            continue
        for name in expand(value):
            if not re.fullmatch(r"\w[\w.-]*", name):
                raise ValueError(f"invalid node name {name}")
            nodes[name] = " ".join(words[1:])
            lines.append(f"NodeName={name} {nodes[name]}")
    if not 1 <= len(nodes) <= MAX_NODES:
        raise ValueError(f"it has {len(nodes)} nodes, but 1 to {MAX_NODES} are needed")
    return SiteFile("\n".join(filter(None, lines)) + "\n", nodes)


def for_real_slurm(site: SiteFile, folder: str) -> dict[str, str]:
    """Returns slurm.conf and gres.conf. The GPUs are the files gpu0 and so on in `folder`."""
    text, gres = site.text, ""
    for number, (name, settings) in enumerate(site.nodes.items()):
        address = f"NodeAddr=127.0.0.1 Port={17001 + number}"
        text = text.replace(f"NodeName={name} ", f"NodeName={name} {address} ")
        if gpus := re.search(r"Gres=gpu(?::([a-z][\w.-]*))?:(\d+)", settings, re.IGNORECASE):
            kind = f"Type={gpus[1]}" if gpus[1] else ""
            gres += f"NodeName={name} Name=gpu {kind} File={folder}/gpu[0-{int(gpus[2]) - 1}]\n"
    own = f"""SlurmctldHost=login(127.0.0.1)
SlurmUser=root
StateSaveLocation={folder}/state
SlurmdSpoolDir={folder}/spool/%n
SlurmdPidFile={folder}/%n.pid
ProctrackType=proctrack/linuxproc
MailProg=/bin/true
SlurmdParameters=config_overrides
SchedulerParameters=sched_interval=1,sched_min_interval=0,batch_sched_delay=0,bf_interval=1
"""
    return {"slurm.conf": own + text, "gres.conf": gres}
