"""Starts a cluster in which each timeline has its own hosts, and plays the timelines in it."""

import json
import pathlib
import subprocess
import tempfile

import events
from answer import Timeline

HERE = pathlib.Path(__file__).resolve().parent
# A command that takes a folder, and a command to run in the cluster.
Cluster = list[str]


def xce(built: pathlib.Path, variables: dict[str, str] | None = None) -> Cluster:
    settings = (f"{name}={value}" for name, value in (variables or {}).items())
    return [str(HERE / "xce_cluster.sh"), *settings, str(built.resolve())]


def slurm() -> Cluster:
    """Downloads Slurm if necessary."""
    subprocess.run([HERE.parent / "diff/fetch_slurm.sh"], check=True)
    return [str(HERE.parent / "diff/real_slurm.sh"), "--timelines"]


def play(
    cluster: Cluster, timelines: dict[int, Timeline], patience_s: int = 12
) -> dict[int, Timeline]:
    """Repeats each seed's timeline, or generates it if it is empty.

    An unexpected answer counts when it has lasted for `patience_s`.
    """
    with tempfile.TemporaryDirectory(prefix="timelines.") as name:
        base = pathlib.Path(name)
        for link, file in (("prolog", "hook.sh"), ("epilog", "hook.sh"), ("job.py", "job.py")):
            (base / link).symlink_to(HERE / file)
        folders = {seed: base / f"tl{seed}x" for seed in timelines}
        hosts = []
        for seed, folder in folders.items():
            folder.mkdir()
            (folder / "input").write_text(json.dumps([seed, timelines[seed]]))
            hosts += [f"{folder.name}n{i + 1}\n" for i in range(events.host_count(seed))]
        (base / "hosts").write_text("".join(hosts))
        command = ["python3", "-B", str(HERE / "play.py"), name, str(patience_s)]
        subprocess.run([*cluster, name, *command], check=True)
        return {seed: json.loads((path / "output").read_text()) for seed, path in folders.items()}
