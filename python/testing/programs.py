"""Generates programs that print the same under ProcessPoolExecutor and under xce.Executor.

A program is a list of steps, each a `submit` or a map of a generated function. Functions are made
of statements that touch what calls could wrongly share, and return what they saw.
"""

from __future__ import annotations

import dataclasses
import sys
import textwrap

from hypothesis import strategies as st

# Each may use `x`, `extra` and the list `seen`. These behave alike in any ProcessPoolExecutor.
_OBJECT_STATEMENTS = [
    "seen.append(x)",
    "extra['last'] = x; seen.append(extra)",
    "extra['count'] = extra.get('count', 0) + 1; seen.append(extra['count'])",
    "if isinstance(x, list): x.append(len(x)); seen.append(x)",
    "seen.append(Point(x, UNIT))",
    "seen.append(dataclasses.asdict(Point(1, 2)))",
    "seen.append([Color.BLUE, Color(1) is Color.RED, isinstance(x, Point)])",
    "seen.append(fibonacci(30))",
    "seen.append(pickle.loads(pickle.dumps(Point(x, fibonacci))).x)",
    "seen.append((os.environ.get('flavor'.upper()), os.path.basename(os.getcwd())))",
    "seen.append(len(bytes(70_000)) if x != 1 else bytes(70_000))",
    "seen.append([Pair(x, 2), Pair(1, x).second(), hasattr(Pair(1, 2), '__dict__')])",
    "if x == 2: raise Odd(x, 'two')",
    "if x == 3: sys.exit(x - 3)",
    "if x == 'a': {}[x]",
]
_NEW_SYNTAX = ""
if sys.version_info >= (3, 15):
    _NEW_SYNTAX = (
        "lazy import xml.dom\nlazy from colorsys import rgb_to_hls\nNONE = sentinel('NONE')"
    )
    _OBJECT_STATEMENTS += [
        "seen.append([xml.dom.XML_NAMESPACE, rgb_to_hls(1, 0, 0)])",
        "seen.append([NONE, extra.get('none', NONE) is NONE])",
    ]
# These leave state in a process, so the reference makes each call in a new pool.
_PROCESS_STATEMENTS = [
    "HISTORY.append(x); seen.append(len(HISTORY))",
    "Point.made += 1; seen.append(Point.made)",
    "default.append(x); seen.append(len(default))",
    "seen.append(helper.count())",
    "seen.append(os.environ.get('LEFT')); os.environ['LEFT'] = 'behind'",
    "seen.append(os.path.basename(os.getcwd())); os.chdir('/')",
]
_ITEMS = ["0", "1", "2", "3", "'a'", "None", "SHARED", "SHARED", "Point(1, [2])", "Color.RED"]

HELPER = """\
calls = []
def count():
    calls.append(1)
    return len(calls)
"""
_START = """\
import asyncio, concurrent.futures, dataclasses, enum, functools, multiprocessing
import os, pickle, signal, sys, zlib
import helper
TOP = os.getcwd()
UNIT, HISTORY, SHARED = 1, [], []
class Color(enum.Enum):
    RED = 1
    BLUE = 2
@dataclasses.dataclass
class Point:
    x: object
    y: object
    made = 0
    def scaled(self): return UNIT
class Pair:
    __slots__ = ("first", "__second")
    def __init__(self, first, second): self.first, self.__second = first, second
    def second(self): return self.__second
    def __repr__(self): return f"Pair({show(self.first)}, {show(self.__second)})"
class Odd(Exception):
    pass
@functools.lru_cache(maxsize=None)
def fibonacci(n): return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)
def note(tag):
    with open(TOP + "/ran", "a") as ran:
        print(tag, file=ran)
def show(value):
    if isinstance(value, BaseException):
        return type(value).__name__, value.args, isinstance(value, Odd)
    if isinstance(value, Point):
        return "Point", show(value.x), show(value.y), value.scaled()
    if type(value).__name__ == "sentinel":
        return value, value is NONE
    if isinstance(value, (list, tuple)):
        return [show(part) for part in value]
    return len(value) if isinstance(value, bytes) else value
async def awaited(future):
    return await asyncio.wrap_future(future)
def outcome(future):
    return future.exception() or asyncio.run(awaited(future))
def until_failure(results):
    try:
        yield from results
    except BaseException as error:
        yield error
"""
_MAIN = """\
def enter(unit, flavor, directory):
    global UNIT
    UNIT = unit
    os.environ["FLAVOR"] = flavor
    os.makedirs(f"{TOP}/{directory}", exist_ok=True)
    os.chdir(f"{TOP}/{directory}")

def reference(number, function, items, how, chunksize, stateful):
    tags = [f"{number}.{i}" for i in range(len(items))]
    def results(function, tags, items):
        fork = multiprocessing.get_context("fork")
        with concurrent.futures.ProcessPoolExecutor(2 - stateful, fork) as pool:
            if how == "map" and not stateful:
                return list(until_failure(pool.map(function, tags, items)))
            return [outcome(pool.submit(function, *call)) for call in zip(tags, items)]
    def separately(function, tags, items):
        return [results(function, [tag], [item])[0] for tag, item in zip(tags, items)]
    found = (separately if stateful else results)(function, tags, items)
    if how == "chain":
        found = [
            x if isinstance(x, BaseException) else separately(function, [tag + "+"], [x])[0]
            for tag, x in zip(tags, found)
        ]
    failed = [i for i, each in enumerate(found) if isinstance(each, BaseException)]
    return found[: failed[0] + 1] if how in ("map", "buffered") and failed else found

def on_cluster(number, function, items, how, chunksize, stateful):
    tags = [f"{number}.{i}" for i in range(len(items))]
    if how == "map":
        return until_failure(executor.map(function, tags, items, chunksize=chunksize))
    if how == "buffered":
        results = executor.map(function, tags, items, chunksize=chunksize, buffersize=2)
        return list(until_failure(results))
    if how == "survive":
        return executor.map(function, tags, items, chunksize=chunksize, return_exceptions=True)
    if how == "submit":
        return map(outcome, [executor.submit(function, *call) for call in zip(tags, items)])
    futures = executor.map_futures(function, tags, items, chunksize=chunksize)
    if how == "chain":
        futures = [executor.submit(function, tag + "+", f) for tag, f in zip(tags, futures)]
    return map(outcome, futures)

mode, die_after, *order = sys.argv[1:]
if mode != "reference":
    import xce
    executor = xce.Executor(**{"plain": {}, "key": {"key": TOP}, "pool": {"max_workers": 2}}[mode])
started = {}
for number in map(int, order):
    enter(*STEPS[number][0])
    started[number] = (reference if mode == "reference" else on_cluster)(number, *STEPS[number][1])
    if len(started) == int(die_after):
        os.kill(os.getpid(), signal.SIGKILL)
UNIT = 1000
for number in sorted(started):
    print(number, *map(show, started[number]), sep="\\n  ")
print(Point.made, HISTORY, SHARED, helper.calls, Point(0, 0).scaled())
"""


@dataclasses.dataclass(frozen=True)
class Step:
    statements: list[str]
    items: list[str]
    how: str
    chunksize: int | None
    context: tuple[int, str, str]  # a variable of the script, one of the environment, and cwd


_STEPS = st.builds(
    Step,
    statements=st.lists(
        st.sampled_from(_OBJECT_STATEMENTS + _PROCESS_STATEMENTS), min_size=1, max_size=5
    ),
    items=st.lists(st.sampled_from(_ITEMS), max_size=6),
    how=st.sampled_from(["map", "buffered", "survive", "futures", "submit", "chain"]),
    chunksize=st.sampled_from([None, 1, 2, 3, 100]),
    context=st.tuples(st.integers(1, 2), st.sampled_from("uv"), st.sampled_from("de")),
)
programs = st.lists(_STEPS, min_size=1, max_size=3)
# A short run of random programs may miss a statement.
EVERY_OBJECT = [
    Step(_OBJECT_STATEMENTS, ["1", "2"], how, None, (1, "u", "d")) for how in ("chain", "buffered")
]


def source(steps: list[Step]) -> str:
    """Returns a script with the arguments MODE, the number of steps until it dies, and their order.

    MODE is "reference", "plain", "key" or "pool". Each call adds a line to the file `ran`.
    """
    parts, table = [_NEW_SYNTAX, _START], []
    for number, step in enumerate(steps):
        body = "\n".join(["note(tag)", "seen = []", *step.statements, "return seen"])
        parts.append(f"def f{number}(extra, tag, x, default=[]):\n{textwrap.indent(body, '    ')}")
        stateful = any(statement in _PROCESS_STATEMENTS for statement in step.statements)
        call = f"functools.partial(f{number}, {{}}), [{', '.join(step.items)}]"
        table.append(f"({step.context}, ({call}, {step.how!r}, {step.chunksize}, {stateful}))")
    return "\n".join([*parts, f"STEPS = [{', '.join(table)}]", _MAIN])
