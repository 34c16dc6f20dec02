"""Runs in a cluster: sets the scene, and answers the queries on its input, one per line."""

import concurrent.futures
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

import scene
from query import SCENE_S, START_S, WHEN, Answer, Facts, Query, as_typed

LIMIT_S = 60  # for one query


def _get(path: str, token: str) -> tuple[int, str]:
    url = os.environ["SLURMRESTD_URL"]
    request = urllib.request.Request(url + path, headers={"X-SLURM-USER-TOKEN": token})
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(request, timeout=LIMIT_S) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def _ask(query: Query, facts: Facts, token: str) -> Answer:
    words = [as_typed(word, facts) for word in query.words]
    if words[0] == "GET":
        return Answer(*_get(words[1], token), "", facts)
    variables = os.environ | dict(query.variables)
    if words[0] == "sreport":
        # Its headings show full hours of UTC. Slurm ends a report at the local hour that is
        # nearest to now, so usage appears only in the second half of an hour. XCE warns if local
        # hours are not those of UTC.
        follows_utc = query.header or shutil.which("xce")
        past_hour_s = facts.start % 3600 if follows_utc else scene.REPORT_MINUTE * 60
        variables["TZ"] = scene.time_zone(facts.start, START_S // 3600 * 3600 + past_hour_s)
    done = subprocess.run(
        words,
        env=variables,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        timeout=LIMIT_S,
        check=False,
    )
    return Answer(done.returncode, done.stdout, done.stderr, facts)


def _at(when: str | None, queries: list[Query]) -> list[Query]:
    return [query for query in queries if dict(query.variables).get(WHEN) == when]


def main() -> None:
    queries = [Query.from_json(line) for line in sys.stdin]
    # rules.py knows this name. Its length matters, because columns cut it.
    with tempfile.TemporaryDirectory(prefix="q.", dir="/tmp") as folder:
        no_facts = Facts(0, "", [], {})
        answers = {query: _ask(query, no_facts, "") for query in _at("before", queries)}
        facts = scene.play(pathlib.Path(folder))
        said = subprocess.run(["scontrol", "token"], capture_output=True, text=True, check=False)
        token = said.stdout.strip().removeprefix("SLURM_JWT=")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            during = _at(None, queries)
            got = pool.map(lambda query: _ask(query, facts, token), during)
            answers.update(zip(during, got, strict=True))
        took_s = time.time() - facts.start
        subprocess.run(["scancel", "--me"], check=False)
        answers |= {query: _ask(query, facts, token) for query in _at("after", queries)}
    for query in queries:
        print(json.dumps(answers[query]._replace(facts=facts)))
    if took_s >= SCENE_S:
        sys.exit(f"ask.py: the queries took more than {SCENE_S} s, so their times are ambiguous")


if __name__ == "__main__":
    main()
