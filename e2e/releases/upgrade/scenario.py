"""One rolling upgrade under load, and its checks."""

import time
from pathlib import Path

import ledger
import usage
from cluster import SNAPSHOT_TRAILING, Cluster
from descendants import kill_descendants
from failure import Failure, wait_until
from features import FEATURES, Probe, submit_probes
from load import Job, Load
from plan import CONTROLLERS, WORKERS
from releases import Release

_FINAL_ROUNDS = 10  # of load under the new version, in which controllers compare their states
_FAULTS_SHOWN = 10
_SNAPSHOT_INSTALLED = "installed the snapshot"
_ALARMS = ("differs from the majority", "the states of the controllers differ")


class Upgrade:
    """Prints and counts the result of each check."""

    def __init__(self, old: Release, new: Release, folder: Path) -> None:
        self.passed = 0
        self.failed = 0
        self._old = old
        self._new = new
        self._cluster = Cluster(folder)
        self._load = Load(self._cluster)
        self._probes: list[Probe] = []
        self._began = time.monotonic()

    def run(self, parts: list[str]) -> None:
        """Replaces the parts in this order. Leaves no process behind."""
        try:
            self._upgrade(parts)
        except Failure as failure:
            self._check("the upgrade finishes", [str(failure), *self._load.failures])
        finally:
            self._load.stop()
            kill_descendants()

    def _say(self, text: str) -> None:
        print(f"{time.monotonic() - self._began:4.0f} s  {text}", flush=True)

    def _check(self, claim: str, faults: list[str]) -> None:
        self.passed += not faults
        self.failed += bool(faults)
        self._say(f"{'FAILED' if faults else 'ok'}: {claim}")
        for fault in faults[:_FAULTS_SHOWN]:
            print(f"          {fault}")
        if len(faults) > _FAULTS_SHOWN:
            print(f"          and {len(faults) - _FAULTS_SHOWN} more")

    def _still_old(self, names: tuple[str, ...]) -> list[str]:
        return [name for name in names if self._cluster.release_of[name] == self._old]

    def _wait_for_version(self, release: Release) -> None:
        wait_until(
            f"Version is {release.version}",
            lambda: self._cluster.status()["version"] == release.version,
        )

    def _upgrade(self, parts: list[str]) -> None:
        cluster, load = self._cluster, self._load
        cluster.start(self._old)
        self._wait_for_version(self._old)
        long_jobs = load.start()
        usage.begin(cluster)
        self._stage("before the upgrade")
        for part in parts:
            cluster.replace(part, self._new)
            old_controllers = self._still_old(CONTROLLERS)
            if part in CONTROLLERS and old_controllers:
                # First a new primary among old standbys, then an old one among new standbys.
                primary = part if len(old_controllers) > 1 else old_controllers[0]
                cluster.make_primary(primary)
                self._stage(f"after {part} with primary {primary}")
                self._fail_over(primary)
                continue
            if part in CONTROLLERS:
                self._wait_for_version(self._new)
                self._check(f"Version reaches {self._new.version}", [])
            self._stage(f"after {part}")
        usage.add_new(cluster)
        load.advance(_FINAL_ROUNDS)
        final = self._stage("at the end")
        ended = {job.id.partition("_")[0] for job in long_jobs} - load.unfinished()
        ended_early = [f"job {number} ended too early" for number in sorted(ended)]
        load.stop()
        wait_until("all jobs end", lambda: not load.unfinished())
        self._check_jobs(long_jobs, ended_early)
        self._check("xce report counts old and new usage exactly once", usage.faults(cluster))
        self._check_features(final)
        self._check_daemons()

    def _stage(self, name: str) -> list[Probe]:
        """Tries the new features and the whole load on the present mix of releases."""
        host = (self._still_old(WORKERS) or WORKERS)[0]
        probes = submit_probes(self._cluster, self._new, name, host)
        self._probes += probes
        refused = [probe.feature.options[0] for probe in probes if probe.refusal is not None]
        self._say(f"{name}; refused: {' '.join(refused) or 'nothing'}")
        self._load.advance()
        return probes

    def _fail_over(self, name: str) -> None:
        """Kills the primary, and keeps it down until it needs a snapshot of the other release."""
        cluster = self._cluster
        release = cluster.release_of[name]
        cluster.make_primary(name)
        installed = cluster.log(name).count(_SNAPSHOT_INSTALLED)
        cluster.kill(name)
        goal = cluster.status()["commit"] + 3 * SNAPSHOT_TRAILING
        wait_until("the log grows", lambda: cluster.status()["commit"] > goal)
        cluster.run("xce", "cluster", "backup", f"without-{name}.backup")  # takes a snapshot
        cluster.replace(name, release)
        used = cluster.log(name).count(_SNAPSHOT_INSTALLED) > installed
        self._check(
            f"a killed primary of {release.version} returns with a snapshot of the other release",
            [] if used else [f"{name} installed no snapshot"],
        )

    def _check_jobs(self, long_jobs: list[Job], ended_early: list[str]) -> None:
        jobs, lines = self._load.jobs, self._load.ledger()
        rows = self._cluster.run("sacct", "-nPX", "--format=JobID,State", "--starttime=now-1days")
        states = dict(row.split("|") for row in rows.splitlines())
        self._check("no request failed", self._load.failures)
        self._check(f"each of {len(jobs)} jobs ran exactly once", ledger.not_run_once(jobs, lines))
        self._check("every job is COMPLETED", ledger.not_completed(jobs, states))
        self._check("dependent jobs ran in order", ledger.too_early(jobs, lines))
        self._check("the tasks of long arrays kept their turns", ledger.too_early(long_jobs, lines))
        self._check(
            "a job on every host and two arrays ran across the whole upgrade",
            ended_early
            + ledger.not_run_once(long_jobs, lines)
            + ledger.not_completed(long_jobs, states),
        )

    def _check_features(self, final: list[Probe]) -> None:
        for feature in FEATURES:
            faults = [probe.fault() for probe in self._probes if probe.feature == feature]
            claim = f"{feature.options[0]} is honoured or refused at every stage"
            self._check(claim, [fault for fault in faults if fault])
        self._check(
            "every feature is accepted at the end",
            [f"{p.feature.options[0]}: {p.refusal}" for p in final if p.refusal is not None],
        )

    def _check_daemons(self) -> None:
        cluster = self._cluster
        self._check("no daemon has exited", cluster.exited())
        logged = [f"{c}: {line}" for c in CONTROLLERS for line in cluster.log(c).splitlines()]
        self._check(
            "no controller's state differs from the majority",
            [line for line in logged if any(alarm in line for alarm in _ALARMS)],
        )
        troubles = []
        for name in CONTROLLERS:  # the status is that of the primary
            cluster.make_primary(name)
            if (trouble := cluster.status()["disk"]) != "ok":
                troubles.append(f"{name}: {trouble}")
        self._check("xce cluster status reports no Trouble", troubles)
