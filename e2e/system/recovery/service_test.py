#!/usr/bin/env python3
"""What the demo of services omits: rights, REST, Python, a drain, crashes, and no primary."""

import json
import os
import pathlib
import sys
import tempfile
import time

from api_servers import EXAMPLE_SERVER, ApiServer, ready_replicas, service, token_for
from faults import CONTROLLERS, Faults, job, run, wait_for

sys.path.append(str(pathlib.Path("python").absolute()))
import xce


def a_job_gets_a_port() -> None:
    words = run("xce", "run", "--quiet", "--free-port", "--", "echo", "$PORT", "$PORTAL").split()
    assert words == [str(job(1)["port"]), "$PORTAL"], words


def only_named_users_may_call(api: ApiServer, token: str) -> None:
    bob = token_for("bob")
    assert api.ask("GET", "/", "", "web")[0] == 401
    assert api.ask("GET", "/", bob, "web")[0] == 404
    assert json.loads(api.ask("GET", "/api/v1/services", bob)[1])["services"] == []
    run("xce", "serve", "allow", "web", "bob")
    wait_for("bob may call", lambda: '"bob"' in api.ask("POST", "/", bob, "web", {})[1])
    assert api.ask("DELETE", "/api/v1/services/web?user=root", bob)[0] == 404
    metrics = api.ask("GET", "/metrics", token)[1]
    assert 'xce_service_replicas_ready{service="web",user="root"} 1' in metrics, metrics


def a_drain_lets_a_stream_finish(api: ApiServer, token: str) -> None:
    [old] = ready_replicas("web", 1)
    with api.send("GET", "/count?6", token, "web") as stream:
        assert stream.readline() == b"1\n"
        run("xce", "drain", old["host"])
        assert stream.read() == b"2\n3\n4\n5\n6\n"
    wait_for("the old replica ends", lambda: job(old["job_id"])["state"] == "KILLED")
    assert json.loads(api.ask("GET", "/", token, "web")[1])["host"] != old["host"]


def crashes_back_off() -> None:
    with xce.Client() as client:
        client.serve("broken", ["sh", "-c", "exit 3"])
        wait_for("three crashes", lambda: service("broken")["crashes"] >= 3)
        assert "code 3" in client.service("broken").reason
        assert "backing off" in run("xce", "serve", "list")
        client.stop_service("broken")
        wait_for("its removal", lambda: [each.name for each in client.services()] == ["web"])


def requests_flow_without_a_primary(api: ApiServer, token: str) -> None:
    faults = Faults()
    for number in CONTROLLERS:
        faults.power_off_controller(number)
    end = time.monotonic() + 4  # longer than a token's rights count as recent
    while time.monotonic() < end:
        assert api.ask("GET", "/", token, "web")[0] == 200
        time.sleep(0.05)
    faults.repair()
    wait_for("the API server reaches a primary", lambda: api.ask("GET", "/readyz")[0] == 200)
    assert len(ready_replicas("web", 1)) == 1


def main() -> None:
    a_job_gets_a_port()
    with ApiServer("api") as api:
        token = token_for("root")
        definition = {"command": [str(EXAMPLE_SERVER)], "work_dir": os.getcwd()}
        assert api.ask("PUT", "/api/v1/services/web", token, body=definition)[0] == 200
        assert api.ask("GET", "/", token, "web")[0] == 200  # it waits for the replica
        wait_for("a ready replica", lambda: ready_replicas("web", 1))
        only_named_users_may_call(api, token)
        a_drain_lets_a_stream_finish(api, token)
        crashes_back_off()
        requests_flow_without_a_primary(api, token)
        scaled = api.ask("PUT", "/api/v1/services/web/replicas", token, body={"replicas": 0})
        assert scaled[0] == 200, scaled
        wait_for("no replica", lambda: api.ask("GET", "/", token, "web")[0] == 503)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="xce-service.") as folder:
        os.chdir(folder)
        main()
