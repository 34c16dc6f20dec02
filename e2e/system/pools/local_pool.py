"""A pool of examples/providers/local: what XCE says about it, and what its provider knows."""

import json
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

from cluster import HEARTBEAT_FLAG, XCE, Cluster, wait_for
from descendants import power_off

PROVIDER = Path("examples/providers/local").absolute()


class Event(NamedTuple):
    time_s: float
    action: str  # start or stop
    key: str
    host: str


class LocalPool:
    """Adds a pool. `options` are those of `xce pool add`, with "_" for "-"."""

    def __init__(
        self,
        cluster: Cluster,
        name: str,
        maximum: int,
        boot_s: int = 0,
        xce: Path = XCE,
        flags: str = "",
        **options: object,
    ) -> None:
        self.name = name
        self.maximum = maximum
        self.folder = cluster.folder / name
        self._cluster = cluster
        self._settings = {
            "dir": str(self.folder),
            "xce": str(xce),
            "boot_s": str(boot_s),
            "worker_flags": f"{HEARTBEAT_FLAG} --log-format=text {flags}",
        }
        (self.folder / "instances").mkdir(parents=True)
        options = {"cpus": 1, "mem": "1G", "idle": 1, "list_delay": 1, "max": maximum} | options
        cluster.run(
            *("xce", "pool", "add", name, f"--provider={PROVIDER}"),
            *(f"--set={key}={value}" for key, value in self._settings.items()),
            *(f"--{key.replace('_', '-')}={value}" for key, value in options.items()),
        )

    # What XCE says.

    def modify(self, *options: str) -> None:
        self._cluster.run("xce", "pool", "modify", self.name, *options)

    def status(self) -> Any:
        return self._cluster.query("pool", "show", self.name)["pool"]["status"]

    def phases(self) -> dict[str, str]:
        hosts = self._cluster.query("pool", "show", self.name)["hosts"]
        return {host["name"]: host["instance_of_pool"]["phase"] for host in hosts}

    def wait_until_empty(self) -> None:
        wait_for(f"pool {self.name} has no hosts", lambda: not self.phases())

    # What the provider knows.

    def instances(self) -> list[str]:
        """The keys of the instances that exist."""
        return sorted(path.name for path in (self.folder / "instances").iterdir())

    def events(self) -> list[Event]:
        lines = map(str.split, self._cluster.lines(f"{self.name}/events"))
        return [Event(float(time_s), *rest) for time_s, *rest in lines]

    def hosts(self, action: str) -> list[str]:
        """The host of each start, or of each stop, in order."""
        return [event.host for event in self.events() if event.action == action]

    def calls(self, action: str) -> int:
        return sum(line.endswith(action) for line in self._cluster.lines(f"{self.name}/calls"))

    def instance_of(self, host: str) -> Path:
        """The folder of the host's latest instance."""
        return self.folder / "instances" / [e.key for e in self.events() if e.host == host][-1]

    def peak(self) -> int:
        """The largest number of instances at one time."""
        count = peak = 0
        for event in self.events():
            count += 1 if event.action == "start" else -1
            peak = max(peak, count)
        return peak

    def broken_promises(self) -> list[str]:
        """Call this when XCE says that the pool has no hosts."""
        keys = [event.key for event in self.events() if event.action == "start"]
        broken = [f"{key} was started twice" for key in set(keys) if keys.count(key) > 1]
        broken += [f"{key} was left running" for key in self.instances()]
        if self.peak() > self.maximum:
            broken.append(f"{self.peak()} instances existed, with a maximum of {self.maximum}")
        return broken

    # Faults.

    def set_fault(self, action: str, fault: str) -> None:
        self._replace(f"{action}.fault", fault)

    def clear_faults(self) -> None:
        for path in self.folder.glob("*.fault"):
            path.unlink()

    def set_capacity(self, instances: int) -> None:
        self._replace("capacity", str(instances))

    def _replace(self, name: str, text: str) -> None:
        """A running call must never see an empty file, which means no fault and no limit."""
        (self.folder / "new").write_text(text)
        (self.folder / "new").rename(self.folder / name)

    def send_notice(self, host: str, reason: str) -> None:
        """Does what a watcher on the host does, with the host's own credential."""
        run_dir = self.instance_of(host) / "run"
        self._cluster.run("xce", "host", "notice", f"--dir={run_dir}", f"--reason={reason}")

    def reclaim(self, host: str) -> None:
        """The host loses power and its instance ends, without a request from XCE."""
        instance = self.instance_of(host)
        power_off(int((instance / "pid").read_text()))
        request = {
            "settings": self._settings,
            "shape": {"cpus": 1, "memory_mb": 0, "gres": {}},
            "instances": [{"key": instance.name}],
        }
        subprocess.run(
            [PROVIDER, "stop"], input=json.dumps(request).encode(), capture_output=True, check=True
        )
