"""Reduces a site's slurm.conf to what can run on one machine with Slurm 24.11. No I/O."""

import dataclasses
import re
from collections.abc import Callable

MAX_NODES = 16
# These name the site's machines, files and programs, need a database or cgroups, or are obsolete.
LOCAL_KEYS = re.compile(
    r"(Accounting|AcctGather|Auth|Backup|Control|JobAcctGather|JobComp|Slurmctld|Slurmd|SlurmSched"
    r"|HealthCheck|TaskPlugin)\w*|\w*(Prolog|Epilog|Program|Plugins|PlugStack)\w*"
    r"|FastSchedule|MailProg|PluginDir|ProctrackType|SlurmUser|StateSaveLocation"
    r"|NodeAddr|NodeHostname|Port|MemSpecLimit|CoreSpecCount|CpuSpecList",
    re.IGNORECASE,
)


@dataclasses.dataclass
class SiteFile:
    text: str  # has one line for each node
    nodes: dict[str, str]  # each node's other settings, by its name


def reduced(text: str, expand: Callable[[str], list[str]]) -> SiteFile:
    """`expand` turns a host list into names. Raises ValueError if there are too many, or none."""
    lines, nodes = [], {}
    text = re.sub(r"#.*", "", text).replace("\\\n", " ").replace("cons_res", "cons_tres")
    for line in text.splitlines():
        words = [word for word in line.split() if not LOCAL_KEYS.fullmatch(word.split("=")[0])]
        key, _, value = words[0].partition("=") if words else ("", "", "")
        if key.lower() != "nodename" or value.upper() == "DEFAULT":
            lines.append(" ".join(words))
            continue
        for name in expand(value):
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
        if gpus := re.search(r"Gres=gpu(?::([a-z]\w*))?:(\d+)", settings, re.IGNORECASE):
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
