"""Shortens a scenario. Pure."""

from collections.abc import Callable

from scenario import Scenario


def shrink(scenario: Scenario, differs: Callable[[Scenario], bool]) -> Scenario:
    """Removes ever smaller groups of steps, as long as the rest still differs."""
    size = len(scenario)
    while size > 1:
        size = (size + 1) // 2
        for start in reversed(range(0, len(scenario), size)):
            shorter = scenario[:start] + scenario[start + size :]
            if shorter and differs(shorter):
                scenario = shorter
    return scenario
