"""The order in which the programs of a cluster are replaced. Pure."""

import random

CONTROLLERS = ("c1", "c2", "c3")
WORKERS = ("n1", "n2", "n3")
KINDS = {
    "clients": ("clients",),
    "workers": WORKERS,
    "scheduler": ("scheduler",),
    "apiserver": ("apiserver",),
    "controllers": CONTROLLERS,
}


def draw_order(seed: int) -> list[str]:
    """Returns the kinds of part in a random order."""
    return random.Random(seed).sample(list(KINDS), len(KINDS))


def parts_in_order(order: list[str], seed: int) -> list[str]:
    """Returns every part, kind by kind. The seed orders the parts of one kind."""
    generator = random.Random(seed)
    return [part for kind in order for part in generator.sample(KINDS[kind], len(KINDS[kind]))]
