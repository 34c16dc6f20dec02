"""Turns a pool's shape into the settings of a worker that has only a part of its machine."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def gpus_of(shape: Mapping[str, Any]) -> dict[str, int]:
    """Returns the number of GPUs by resource name, such as `gpu` or `gpu:h100`."""
    return {name: count for name, count in shape["gres"].items() if name.split(":")[0] == "gpu"}


def gres_text(gres: Mapping[str, int]) -> str:
    """Returns resources in the format of `--gres`."""
    return ",".join(f"{name}:{count}" for name, count in gres.items())


def worker_flags(shape: Mapping[str, Any]) -> list[str]:
    """Returns the flags that make a worker offer the shape, and nothing else."""
    values = {
        "cpus": shape["cpus"],
        "memory-mb": shape["memory_mb"],
        "gres": gres_text(shape["gres"] if gpus_of(shape) else {**shape["gres"], "gpu": 0}),
        "features": ",".join(shape["features"]),
    }
    return [f"--{name}={value}" for name, value in values.items() if value]
