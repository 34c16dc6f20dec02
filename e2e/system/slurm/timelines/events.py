"""Chooses a timeline's events from its seed and from the reference's answers so far. No I/O.

An event is a command for event.sh. Events avoid the races that Slurm itself decides either way, and
the differences by design in docs/slurm/differences.md.
"""

import random
from collections.abc import Iterator

from answer import BILL, Answer, jobs_in

ROUNDS = 5
# A weight, and events that must follow each other.
Choice = tuple[float, list[str]]


def host_count(seed: int) -> int:
    return 2 if seed % 4 == 3 else 1


def _id(job: str) -> str:
    """Turns a_1 into ${a}_1."""
    return f"${{{job[0]}}}{job[1:]}"


def _submit(rng: random.Random, name: str, parents: list[str]) -> str:
    options = ["--step"] if rng.random() < 0.4 else []
    if parents and rng.random() < 0.4:
        kind = rng.choice(["after", "afterok", "afternotok", "afterany"])
        options.append(f"-d {kind}:{_id(rng.choice(parents))}")
    options += rng.choice([[], [], [], [], ["--hold"], ["-a 1-2"], ["-a 1-3%1"]])
    return " ".join(["submit", name, *options])


def _on_running(rng: random.Random, job: str, answer: Answer) -> Iterator[Choice]:
    id_ = _id(job)
    update = f"scontrol update JobId={id_}"
    finish = f"finish {job} {rng.choice([0, 0, 3])}"
    suspend, resume = f"scontrol suspend {id_}", f"scontrol resume {id_}"
    has_step = f"process state {job}.task0" in answer
    target = rng.choice(["--batch ", "" if has_step else "--full "])
    yield 4, [finish]
    # Slurm's scancel delivers the signal, but fails, if other tasks of the array are pending.
    if not any(other[0] == job[0] for other in jobs_in(answer, "PENDING")):
        yield 3, [f"scancel {target}-s {rng.choice(['USR1', 'HUP'])} {id_}"]
        if not has_step:
            yield 1, [f"scancel {target}-s TERM {id_}"]  # which kills the script
    yield 2, [f"scancel {rng.choice([id_, _id(job[0])])}"]
    yield 2, [f"{update} {rng.choice(['TimeLimit=50', 'TimeLimit=+10', 'Comment=changed'])}"]
    yield 2, [f"scontrol requeuehold {id_}"]
    yield 1, [f"scontrol hold {id_}", f"scontrol release {id_}"]
    yield 1, [f"touch epilog.slow; {finish}", "rm epilog.slow"]
    yield 2, [suspend, rng.choice([resume, resume, f"scancel {id_}"])]
    # The warning comes first, because it would race with the limit.
    warn = f"{update} TimeLimit=15; await warned {job}"
    yield 1, [warn, finish]
    yield 1, [warn, f"{update} TimeLimit=1; await ended {id_}"]
    if not jobs_in(answer, "PENDING"):  # which would overtake the requeued job, or the drain
        yield 4, [f"scontrol requeue {id_}"]
        yield 1, [f"touch epilog.fails; {finish}", "rm epilog.fails"]


def _on_pending(rng: random.Random, job: str, answer: Answer) -> Iterator[Choice]:
    id_ = _id(job)
    held = "held" in answer[f"squeue Reason {job}"].lower()
    change = rng.choice(["TimeLimit=40", "MinMemoryNode=300", "Name=renamed", "Dependency="])
    yield (6, [f"scontrol release {id_}"]) if held else (2, [f"scontrol hold {id_}"])
    yield 3, [f"scontrol update JobId={id_} {change}"]
    yield 2, [f"scancel {id_}"]
    yield 0.5, [f"scontrol {rng.choice(['suspend', 'resume'])} {id_}"]


def _on_free_hosts(name: str, idle: bool) -> Iterator[Choice]:
    """Events for a new job that starts at once. The short jobs get a warning that they ignore."""
    submit, id_ = f"submit {name}", _id(name)
    yield 3, [f"touch prolog.slow; {submit}", "rm prolog.slow"]
    yield 3, [f"touch prolog.fails; {submit}", "rm prolog.fails"]
    pause = f"scontrol suspend {id_}; await lasted 95"
    yield 1, [f"{submit} -t 1 --signal=URG@1", pause, f"scontrol resume {id_}", f"finish {name} 0"]
    if idle:
        reserve = "reserve Users=root StartTime=now Duration=1"
        yield (
            3,
            [
                f"{reserve}; {submit} --reservation=$T --signal=URG@1",
                f"await ended {id_}; unreserve || true",
            ],
        )


def _on_cluster(rng: random.Random, name: str, answer: Answer) -> Iterator[Choice]:
    submit, host = f"submit {name}", "scontrol update NodeName=${T}n1"
    queue = "scontrol update PartitionName=$T"
    if answer["sinfo StateLong Tn1"].startswith("drain"):
        yield 10, [f"{host} State=RESUME"]
        return
    yield 1.5, [f"{host} State=DRAIN Reason=repair"]
    yield 1, [f"{queue} State=DOWN; {submit}", f"{queue} State=UP"]
    yield (
        0.5,
        [
            f"{submit} --hold; {queue} MaxTime=30",
            f"scontrol release {_id(name)}",
            f"{queue} MaxTime=120",
        ],
    )
    limit = rng.choice(["MaxJobs", "MaxSubmitJobs", "GrpTRES=cpu"])
    yield 1.5, [f"limit {limit}=2", submit, f"limit {limit}=-1"]
    flags = rng.choice(["IGNORE_JOBS", "IGNORE_JOBS,MAINT"])
    reserve = f"reserve Accounts=lab StartTime=now+5 Duration=60 Flags={flags}; await reserved"
    yield 1.5, [reserve, submit, "unreserve"]
    running = jobs_in(answer, "RUNNING")
    if running:
        yield 2, [f"{submit} -p $T-urgent -c 2", f"finish {name} 0"]
    if len(running) < 2:
        yield from _on_free_hosts(name, not running)


def generate(seed: int, answers: list[Answer]) -> Iterator[str]:
    """Yields the events. The caller appends each one's answer before it takes the next."""
    rng = random.Random(seed)
    names = iter("abcdefghij")
    for _ in range(rng.choice([1, 2, 3])):
        yield _submit(rng, next(names), jobs_in(answers[-1], "RUNNING") if answers else [])
    for _ in range(ROUNDS):
        answer, name = answers[-1], next(names)
        running, pending = jobs_in(answer, "RUNNING"), jobs_in(answer, "PENDING")
        choices = [(3, [_submit(rng, name, running + pending)]), *_on_cluster(rng, name, answer)]
        if running:
            choices += _on_running(rng, rng.choice(running), answer)
        if pending:
            choices += _on_pending(rng, rng.choice(pending), answer)
        yield from rng.choices(choices, [weight for weight, _ in choices])[0][1]
    yield "scancel -A $T -t PENDING; scancel -A $T"
    yield BILL
