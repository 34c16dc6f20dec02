"""What the import of a slurm.conf must have in common with real Slurm."""

import difflib
import re
from collections.abc import Iterator
from typing import Any

from imported import Imported

Row = dict[str, Any]
Record = dict[str, str]  # keys and values in lower case

BY_DEFAULT = "Slurm's default"
# The lines of `scontrol show config` that may differ although the import does not name them.
ACCEPTED = {
    "accountingstoragetype acctgatherprofiletype proctracktype slurmctldhost[0] slurm_version": (
        "they describe daemons and plugins"
    ),
    "accountingstoragetres grestypes": "the workers report their resources",
    "defmempercpu defmempernode maxmempercpu preemptmode preempttype": (
        "each queue has them, and is compared"
    ),
    "minjobage": "finished jobs stay visible for longer",
    "prioritytype": "without weights, priority/multifactor orders jobs as priority/basic does",
}
NODE_KEYS = ("availablefeatures", "cputot", "gres", "partitions", "realmemory", "weight")
# If XCE differs in one of these, a job that runs on Slurm can be killed or refused.
HARMFUL = re.compile(
    r"(OverTimeLimit|DefMemPerGPU|PrologEpilogTimeout)=",
    re.IGNORECASE,
)


def cluster_record(text: str) -> Record:
    pairs = (line.lower().split("=", 1) for line in text.splitlines() if "=" in line)
    return {key.strip(): (value.split() or [""])[0] for key, value in pairs}


def records(text: str) -> dict[str, Record]:
    """Of partitions or nodes, by name."""
    found = [dict(re.findall(r"(\w+)=(\S*)", line.lower())) for line in text.splitlines()]
    return {next(iter(record.values())): record for record in found}


def key_of(row: Row) -> str:
    return str(row["slurm"].lower().split("=")[0])


def differences(imported: Imported) -> list[Row]:
    return [row for row in imported.rows if row["fate"] in ("by hand", "missing")]


def wrong_defaults(config: Record, given: Imported) -> Iterator[str]:
    for row in given.rows:
        key, is_setting, value = row["slurm"].lower().partition("=")
        # With priority/basic, Slurm does not show the other settings of priorities.
        is_shown = key in config or not key.startswith("priority")
        if row["where"] == BY_DEFAULT and is_setting and is_shown and config.get(key) != value:
            yield f"the import assumes {row['slurm']}, but Slurm has {config.get(key)}"


def changes_when_written_out(given: Imported, written: Imported) -> Iterator[str]:
    def result(imported: Imported) -> list[str]:
        # Slurm regroups the nodes and expands Nodes=ALL. unnamed_differences() checks the hosts.
        rows = [row for row in differences(imported) if key_of(row) != "nodename"]
        named = {f"{key_of(row)}: {row['xce']}".lower() for row in rows}
        settings = [line for line in imported.settings.splitlines() if "hosts = " not in line]
        return [*settings, *sorted(named)]

    for line in difflib.ndiff(result(given), result(written)):
        if line[0] in "+-":
            yield f"{'only with' if line[0] == '+' else 'lost with'} the defaults: {line[2:]}"


def cluster_in_xces_terms(config: Record) -> Record:
    hidden = {"accounts" if data == "users" else data for data in config["privatedata"].split(",")}
    same = {**config, "privatedata": ",".join(sorted(hidden))}
    if config["selecttype"] == "select/linear":  # each queue gives whole hosts instead
        del same["selecttype"]
    return {key: value for key, value in same.items() if key not in " ".join(ACCEPTED).split()}


def partition_in_xces_terms(config: Record, partition: Record) -> Record:
    """With what it inherits from the cluster, because an XCE queue inherits nothing."""
    same = {**partition, "minnodes": partition["minnodes"].replace("1", "0")}
    del same["disablerootjobs"]  # each worker decides that
    for limit in ("defmem", "maxmem"):
        if partition.get(f"{limit}pernode") == "unlimited" and f"{limit}percpu" in config:
            del same[f"{limit}pernode"]
            same[f"{limit}percpu"] = config[f"{limit}percpu"]
    if same.get("defmempernode") == "unlimited":
        same["defmempernode"] = config.get("defmempernode", "unlimited")
    if config["selecttype"] == "select/linear" and partition["oversubscribe"] == "no":
        same["oversubscribe"] = "exclusive"
    if config.get("preempttype") != "preempt/partition_prio":
        same["preemptmode"] = "off"
    return same


def unnamed_differences(slurm: dict[str, str], given: Imported) -> Iterator[str]:
    config, shown = cluster_record(slurm["config"]), cluster_record(given.shown["config"])
    common = {key: value for key, value in cluster_in_xces_terms(config).items() if key in shown}
    pairs = {"the cluster": (common, shown)}
    # XCE also lists the generic resources in TRES, and has a built-in queue.
    partitions = records(re.sub(r",gres/\S+", "", given.shown["partitions"]))
    nodes = records(given.shown["nodes"].replace(",default", ""))
    for name, record in records(slurm["partitions"]).items():
        theirs = partition_in_xces_terms(config, record)
        if any(row["xce"].endswith(f"queue {name} will refuse all jobs") for row in given.rows):
            del theirs["state"]
        # The form of the record depends on the values and on the release.
        kept = {key for key in theirs if key in partitions[name] or key.endswith("percpu")}
        pairs[f"partition {name}"] = {key: theirs[key] for key in kept}, partitions[name]
    for name, record in records(slurm["nodes"]).items():
        pairs[f"node {name}"] = {key: record[key] for key in NODE_KEYS}, nodes[name]
    named = {key_of(row) for row in differences(given)}
    for name, (theirs, ours) in pairs.items():
        for key in sorted(theirs.keys() - named):
            if theirs[key] != ours.get(key):
                yield f"{name}: {key} is {ours.get(key)}, but {theirs[key]} in Slurm"


def late_harmful_rows(given: Imported) -> Iterator[str]:
    first = given.rows[: sum(row["harmful"] for row in given.rows)]
    for row in differences(given):
        is_harmful = HARMFUL.match(row["slurm"]) or row["xce"].endswith("will refuse all jobs")
        if is_harmful and not (row["harmful"] and row in first):
            yield f"{row['slurm']} is harmful, but does not come first"


def faults(slurm: dict[str, str], given: Imported, written: Imported) -> Iterator[str]:
    """`given` is the import of a file, and `written` that of Slurm's copy of it."""
    yield from wrong_defaults(cluster_record(slurm["config"]), given)
    yield from changes_when_written_out(given, written)
    yield from unnamed_differences(slurm, given)
    yield from late_harmful_rows(given)
