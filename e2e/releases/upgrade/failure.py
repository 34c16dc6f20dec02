"""What ends a run of an upgrade, and how long it waits."""

from waiting import Waiter

TIMEOUT_S = 90


class Failure(Exception):
    """A request failed, or the cluster did not reach a state in time."""


wait_until = Waiter(TIMEOUT_S, Failure)
