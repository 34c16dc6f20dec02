"""Whether this machine reaches its cluster through `xce login URL`, and so shares no files."""

from __future__ import annotations

import getpass

from xce import _libxce


def cluster_home() -> str | None:
    """Returns the user's home directory in the cluster, or None if this machine is inside it."""
    home: str | None = _libxce.validate("login").get("home")
    return home


def is_outside() -> bool:
    return cluster_home() is not None


def user_name() -> str:
    """Returns the name under which the cluster knows the user."""
    return str(_libxce.validate("login").get("user") or getpass.getuser())
