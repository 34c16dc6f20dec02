"""The time that a machine with two cores and empty caches needs before it can run a part. Pure."""

from collections.abc import Iterable

_SETUP_MINUTES = 7  # the container, the checkout and tools/setup.sh
# An entry leaves out what it shares with the programs of its configuration.
_MINUTES = {
    "development": 8,
    "development-simulator": 3,
    "release": 30,
    "release-simulator": 5,
    "release-e2e-tests": 6,
    "release-unit-tests": 24,
    "asan": 35,
    "asan-clusters-tests": 8,
    "asan-simulators-tests": 7,
    "asan-unit-tests": 28,
    "tsan": 30,
    "tsan-e2e-tests": 7,
    "tsan-unit-tests": 24,
    "fuzzers": 30,
    "portable": 30,
    "arm64": 35,
    "machine-image": 5,
    # The programs of earlier releases.
    "0.3": 8,
    "0.7": 30,
}


def cold_minutes(builds: Iterable[str]) -> int:
    """Returns the estimate for the set-up and these builds. A repeated build counts once."""
    return _SETUP_MINUTES + sum(_MINUTES[name] for name in set(builds))
