"""Asks queries in a new cluster of Slurm or XCE, and keeps Slurm's answers in files."""

import json
import os
import pathlib
import subprocess
import tempfile
import time
import zlib

import scene
from query import START_S, Answer, Query

HERE = pathlib.Path(__file__).resolve().parent
PER_SCENE = 1000  # queries; a scene is good for a few minutes
# The files on which Slurm's answers depend.
SOURCES = ("ask.py", "clusters.py", "query.py", "scene.py", "../diff/real_slurm.sh")
# A command that runs its arguments in a cluster.
Cluster = list[str]


def xce(built: pathlib.Path, own_site: Cluster | None = None) -> Cluster:
    """`own_site` replaces the program e2e/framework/site of that folder."""
    site = own_site or [str(built / "e2e/framework/site")]
    server = (built / "apiserver/xce_apiserver").resolve()
    return [*site, "python3", "-B", str(HERE.parent / "with_api_server.py"), str(server)]


def slurm() -> Cluster:
    """Downloads Slurm if necessary."""
    subprocess.run([HERE.parent / "diff/fetch_slurm.sh"], check=True)
    # The database, too, ends a report at its nearest full hour. See ask.py.
    zone = scene.time_zone(int(time.time()), START_S // 3600 * 3600 + scene.REPORT_MINUTE * 60)
    script = str(HERE.parent / "diff/real_slurm.sh")
    return ["env", f"TZ={zone}", script, "--rest", "--queries"]


def ask(cluster: Cluster, queries: list[Query]) -> dict[Query, Answer]:
    answers: dict[Query, Answer] = {}
    for i in range(0, len(queries), PER_SCENE):
        some = queries[i : i + PER_SCENE]
        # Through a pipe, long answers lost their ends on a busy machine.
        with tempfile.TemporaryFile("w+") as output:
            subprocess.run(
                [*cluster, "python3", "-B", str(HERE / "ask.py")],
                input="".join(query.to_json() + "\n" for query in some),
                stdout=output,
                text=True,
                check=True,
            )
            output.seek(0)
            lines = output.readlines()
        answers.update(zip(some, (Answer.from_list(json.loads(x)) for x in lines), strict=True))
    return answers


def parse(line: str) -> tuple[Query, Answer]:
    query, answer = line.split("\t")
    return Query.from_json(query), Answer.from_list(json.loads(answer))


def read(path: pathlib.Path) -> dict[Query, Answer]:
    return dict(map(parse, path.read_text().splitlines()))


def lines(answers: dict[Query, Answer]) -> str:
    compact = json.JSONEncoder(separators=(",", ":")).encode
    return "".join(f"{query.to_json()}\t{compact(answer)}\n" for query, answer in answers.items())


def reference(queries: dict[int, Query]) -> dict[Query, Answer]:
    """Slurm's answers to these seeds' queries, from the cache where possible."""
    version = zlib.crc32(b"".join((HERE / name).read_bytes() for name in SOURCES))
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
    folder = cache / f"xce/slurm-queries-{version:08x}"
    folder.mkdir(parents=True, exist_ok=True)
    answers: dict[Query, Answer] = {}
    for part in sorted({seed // PER_SCENE for seed in queries}):
        path = folder / f"{part}.jsonl"
        known = read(path) if path.exists() else {}
        wanted = {query: None for seed, query in queries.items() if seed // PER_SCENE == part}
        if missing := [query for query in wanted if query not in known]:
            known |= ask(slurm(), missing)
            path.with_suffix(".new").write_text(lines(known))
            path.with_suffix(".new").replace(path)
        answers |= {query: known[query] for query in wanted}
    return answers
