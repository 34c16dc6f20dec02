#!/usr/bin/env -S python3 -B
"""Writes the generated parts of the manual from the built programs and their sources.

Run it in the root of the repository. The programs come from bazel-bin, or from XCE_BUILT.
"""

import argparse
import difflib
import http.client
import json
import os
import re
import subprocess
import sys
from http import HTTPStatus
from pathlib import Path

sys.path.extend(["packaging", "python"])
import from_help
import reference
from testing import cluster

DAEMONS = (
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "worker/xcecd",
    "apiserver/xce_apiserver",
)
# Each provider's main module.
PROVIDERS = {name: name for name in ("ec2", "ipmi", "scripts", "slurm")} | {
    "kubernetes": "kubernetes_pods"
}
# submission/slurm/options_test.cc generates and checks this page's tables.
SLURM_OPTIONS = Path("docs/reference/slurm-options.md")
WHOAMI = "/api/v1/whoami"
# Objects that share most of their fields with another.
BASES = {
    "AccountSettings": "Association",
    "JobChange": "Job",
    "NewCorrection": "Correction",
    "NewQueue": "Queue",
    "NewReservation": "Reservation",
    "NewService": "Submission",
    "PoolSettings": "Pool",
    "QosSettings": "Qos",
    "QueueChange": "Queue",
    "ReservationChange": "Reservation",
    "SelectedJobFields": "Job",
    "Submission": "Job",
    "TopologySettings": "Topology",
}


def helps(*programs: str) -> dict[str, str]:
    """Returns the help of each program and subcommand, without this machine's defaults."""
    return {
        page.path: re.sub(r"(--name TEXT=)\S+", r"\1HOSTNAME", "\n".join(page.lines))
        for program in programs
        for page in from_help.read(str(cluster.BUILT / program), [Path(program).name])
    }


def get(address: str, path: str) -> tuple[int, str]:
    """Returns the HTTP status and body. The status is 0 while nothing listens."""
    connection = http.client.HTTPConnection(address, timeout=cluster.TIMEOUT_S)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except ConnectionError:
        return 0, ""
    finally:
        connection.close()


def fetch(address: str, path: str, containing: str) -> str:
    """Waits until a page contains a text, and returns the page."""
    pages: list[str] = []

    def arrived() -> bool:
        pages[:] = [get(address, path)[1]]
        return containing in pages[0]

    cluster.wait_until(f"{path} has {containing}", arrived)
    return pages[0]


def served_sections() -> dict[str, str]:
    """Returns the sections that come from a running cluster."""
    with cluster.running(controllers=3, metrics=True) as site:
        # Some metrics appear only with a pool, a service, a waiting job or a refused request.
        site.xce("pool", "add", "spare", "--provider", "/bin/false", "--cpus", 1, "--max", 1)
        site.xce("submit", "--hold", "--", "true")
        site.xce("serve", "--name", "web", "--", "sleep", "1000")
        api = site.launcher.start_api_server("api", "--rate", "5")
        openapi = json.loads(fetch(api, "/openapi.json", '"paths"'))
        cluster.wait_until(
            "the rate limit applies",
            lambda: HTTPStatus.TOO_MANY_REQUESTS in (get(api, WHOAMI)[0] for _ in range(1000)),
        )
        fetch(api, "/metrics", "xce_service_")
        work = fetch(api, "/metrics", "xce_pool_hosts{")
        primary = site.metrics_addresses[site.primary() - 1]
        controller = fetch(primary, "/metrics", "xce_raft_peer_match_index{")
        site.xce("serve", "stop", "web")
    return {
        "objects": reference.objects(openapi, BASES),
        "operations": reference.operations(openapi),
        "api-server-metrics": reference.metrics(work),
        "controller-metrics": reference.metrics(controller),
    }


def sections() -> dict[str, str]:
    os.environ["HOME"] = "~"  # it appears in a default
    headers = sorted(Path("libxce/include/xce").glob("*.h"))
    keys = subprocess.check_output([cluster.BUILT / "cli/xce", "config", "keys", "--json"])
    rights = subprocess.check_output([cluster.BUILT / "cli/xce", "role", "rights", "--json"])
    return {
        "commands": reference.commands(helps("cli/xce")),
        "flags": reference.settings(helps(*DAEMONS)),
        **reference.functions({f"xce/{h.name}": h.read_text() for h in headers}),
        "records": reference.record_settings(json.loads(keys)),
        "rights": reference.rights(json.loads(rights)),
        **{
            f"provider-{name}": reference.provider_settings(
                Path(f"scheduler/providers/{module}.py").read_text()
            )
            for name, module in PROVIDERS.items()
        },
        **served_sections(),
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="only fail if a page is out of date")
    check = parser.parse_args().check
    texts = sections()
    paths = [*sorted(Path("docs/reference").glob("*.md")), Path("docs/admin/roles.md")]
    pages = {path: path.read_text() for path in paths if path != SLURM_OPTIONS}
    marked = {name for page in pages.values() for name, _ in reference.GENERATED.findall(page)}
    if marked != set(texts):
        sys.exit(f"these sections and markers do not match: {sorted(marked ^ set(texts))}")
    status = 0
    for path, old in pages.items():
        new = reference.fill(old, texts)
        if new == old:
            continue
        if check:
            print(*difflib.unified_diff(old.split("\n"), new.split("\n"), n=0), sep="\n")
            print(f"{path} is out of date; run ./dev docs --generate")
            status = 1
        else:
            path.write_text(new)
            print(f"updated {path}")
    return status


if __name__ == "__main__":
    sys.exit(main())
