"""Slurm's recorded answers, and the seeds among them that XCE is known to answer differently."""

import clusters
import probes
import rest_probes
from query import Answer, Query

ANSWERS = clusters.HERE / "answers.jsonl"
OPEN = clusters.HERE / "open.txt"
MAX_ANSWER_BYTES = 6000
# Each of these seeds has shown a fault. They are always recorded, whatever their size.
FIXED_SEEDS = (
    *(20461, 70066),  # scontrol show hostlist
    *(20985, 24711, 70171, 70980, 80098, 91491, 131877),  # squeue
    *(22927, 23109, 23925, 24546, 70164, 70726, 70728, 80571),  # sacct
    *(100355, 100892, 110633, 111673),  # sacct's periods and narrow columns
    *(25287, 70661, 82634, 83255),  # sinfo
    *(22424, 22953, 70643),  # sprio, sreport and sshare
    *(21344, 70314, 70740),  # REST
    *range(200002, 200500, 20),  # sacctmgr
    *range(200010, 200010 + 20 * len(probes.ALL), 20),
    *range(200019, 200019 + 20 * len(rest_probes.ALL), 20),
)
_OPEN_HEADER = """\
# The recorded seeds that XCE answers differently from Slurm, each with what differs. These are open
# faults. queries_test reports them, and fails on any other difference. To drop fixed seeds, run
# ./dev compare slurm --queries 300 --update-open
"""


def read() -> tuple[dict[int, Query], dict[Query, Answer]]:
    """Returns the queries by seed, and their answers."""
    rows = (line.partition("\t") for line in ANSWERS.read_text().splitlines())
    pairs = {int(seed): clusters.parse(rest) for seed, _, rest in rows}
    return {seed: query for seed, (query, _) in pairs.items()}, dict(pairs.values())


def write(queries: dict[int, Query], answers: dict[Query, Answer]) -> None:
    """Keeps each query with a small answer or a fixed seed, under its first seed."""
    first = {query: seed for seed, query in reversed(queries.items())}
    fixed = {queries[seed] for seed in FIXED_SEEDS}
    kept = (q for q, answer in answers.items() if q in fixed or len(answer.out) <= MAX_ANSWER_BYTES)
    ANSWERS.write_text("".join(f"{first[q]}\t{clusters.lines({q: answers[q]})}" for q in kept))


def open_seeds() -> set[int]:
    lines = OPEN.read_text().splitlines()
    return {int(line.split()[0]) for line in lines if line and line[0] != "#"}


def write_open(kinds: dict[int, list[str]]) -> None:
    lines = (f"{seed} {', '.join(names)}"[:100].rstrip() + "\n" for seed, names in kinds.items())
    OPEN.write_text(_OPEN_HEADER + "".join(lines))
