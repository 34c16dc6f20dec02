"""The order in which the programs of a cluster are replaced. Pure."""

import random

CONTROLLERS = ("c1", "c2", "c3")
WORKERS = ("n1", "n2", "n3")
# The kinds of part that follow the controllers, in any order.
KINDS = {
    "clients": ("clients",),
    "workers": WORKERS,
    "scheduler": ("scheduler",),
    "apiserver": ("apiserver",),
}


def draw_order(seed: int) -> list[str]:
    """Returns the kinds of part in a random order."""
    return random.Random(seed).sample(list(KINDS), len(KINDS))


def parts_in_order(order: list[str], seed: int) -> list[str]:
    """Returns the controllers, and then the other parts by kind. The seed orders each kind."""
    generator = random.Random(seed)
    kinds = [CONTROLLERS, *(KINDS[kind] for kind in order)]
    return [part for parts in kinds for part in generator.sample(parts, len(parts))]
