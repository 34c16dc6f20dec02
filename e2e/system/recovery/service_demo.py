#!/usr/bin/env python3
"""./dev demo --service: requests flow while a host, the primary and an API server are killed."""

import concurrent.futures
import dataclasses
import http.client
import json
import os
import sys
import tempfile
import time

from api_servers import EXAMPLE_SERVER, ApiServer, ready_replicas, service, token_for
from demo import say
from faults import Faults, run, wait_for

CLIENTS = 4
PAUSE_S = 0.05  # of a client, between its requests


@dataclasses.dataclass(frozen=True)
class Outcome:
    """Of one request."""

    sent: float
    ended: float
    server: ApiServer
    answer: dict[str, object] | None  # None: it failed
    error: str = ""


class Load:
    """Clients that use the API servers in turn. They skip one that refuses the connection."""

    def __init__(self, servers: list[ApiServer]) -> None:
        self.outcomes: list[Outcome] = []
        self._servers, self._token, self._stops = servers, token_for("root"), False
        self._pool = concurrent.futures.ThreadPoolExecutor(CLIENTS)
        self._clients = [self._pool.submit(self._send_requests, turn) for turn in range(CLIENTS)]

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, *exception: object) -> None:
        self._stops = True
        for client in self._clients:
            client.result()

    def _send_requests(self, turn: int) -> None:
        while not self._stops:
            turn += 1
            sent, server = time.monotonic(), self._servers[turn % len(self._servers)]
            try:
                status, text = server.ask("GET", "/", self._token, "hello")
            except ConnectionRefusedError:
                continue
            except (OSError, http.client.HTTPException) as error:
                status, text = 0, repr(error)
            answer = json.loads(text) if status == 200 else None
            self.outcomes.append(Outcome(sent, time.monotonic(), server, answer, text))
            time.sleep(PAUSE_S)

    def flow(self, count: int = 40) -> None:
        """Waits for further requests."""
        goal = len(self.outcomes) + count
        wait_for("more requests", lambda: len(self.outcomes) >= goal)


def serve(version: str) -> None:
    options = ["--name", "hello", "--replicas", "2", "--ready", "/health"]
    say(f"xce serve {' '.join(options)} -- server.py {version}")
    run("xce", "serve", *options, "--", EXAMPLE_SERVER, version)


def hosts_of(revision: int) -> set[str]:
    return {each["host"] for each in ready_replicas("hello", revision)}


def lose_host(faults: Faults) -> None:
    victim = min(hosts_of(1))
    faults.power_off(victim)
    lost_at = time.monotonic()
    say(f"Host {victim} has lost power.")
    wait_for("a new replica", lambda: len(hosts_of(1) - {victim}) == 2)
    say(f"Replicas are ready on {sorted(hosts_of(1))}, {time.monotonic() - lost_at:.1f} s later.")


def update(load: Load) -> None:
    serve("v2")
    wait_for("the update", lambda: len(hosts_of(2)) == 2 == len(service("hello")["replicas"]))
    load.flow()
    say(f"The replicas now answer {load.outcomes[-1].answer}.")


def main() -> int:
    with ApiServer("first") as first, ApiServer("second") as second:
        say("Three controllers, four hosts and two API servers are up.")
        serve("v1")
        wait_for("two replicas on different hosts", lambda: len(hosts_of(1)) == 2)
        say(f"Replicas are ready on {sorted(hosts_of(1))}. {CLIENTS} clients begin to call them.")
        faults = Faults()
        with Load([first, second]) as load:
            load.flow()
            lose_host(faults)
            primary = faults.primary()
            faults.power_off_controller(primary)
            say(f"Controller {primary + 1}, the primary, has lost power.")
            load.flow()
            killed_at = time.monotonic()
            first.kill()
            say("The first API server is killed.")
            load.flow()
            update(load)
    print(f"\n$ xce serve show hello\n{run('xce', 'serve', 'show', 'hello')}")
    failed = [each for each in load.outcomes if each.answer is None]
    wrong = [each for each in failed if each.server is not first or each.ended < killed_at]
    slowest_s = max(each.ended - each.sent for each in load.outcomes)
    print(f"{len(load.outcomes)} requests, of which the slowest took {slowest_s:.2f} s.")
    print(f"{len(failed) - len(wrong)} failed because they were in the killed API server.")
    for each in wrong[:5]:
        print(f"FAILED: {each.error}")
    if (load.outcomes[-1].answer or {}).get("version") != "v2":
        print("FAILED: the old version still answers.")
        return 1
    print(f"{len(wrong)} failed otherwise.")
    return 1 if wrong else 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="xce-service.") as folder:
        os.chdir(folder)
        sys.exit(main())
