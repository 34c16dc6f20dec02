"""Generates block topologies, their busy hosts, and the jobs that are tried on them."""

import dataclasses
import random

HOSTS = 24
JOBS_PER_LAYOUT = 16
BLOCK_SIZES = ([3], [3, 6], [3, 6, 12], [3, 12], [4], [4, 8], [4, 16], [6], [6, 12])


@dataclasses.dataclass
class Layout:
    """The hosts n1, n2 and so on fill the blocks b1, b2 and so on, in that order."""

    seed: int
    block_sizes: list[int]
    busy: list[int]  # per block: how many of its hosts another job has
    jobs: list[str]  # options of sbatch

    def topology_conf(self) -> str:
        size = self.block_sizes[0]
        blocks = [
            f"BlockName=b{block + 1} Nodes=n[{block * size + 1}-{(block + 1) * size}]\n"
            for block in range(len(self.busy))
        ]
        return "".join(blocks) + f"BlockSizes={','.join(map(str, self.block_sizes))}\n"

    def busy_hosts(self) -> list[str]:
        size = self.block_sizes[0]
        return [
            f"n{block * size + place + 1}"
            for block, count in enumerate(self.busy)
            for place in range(count)
        ]

    def hosts_per_block(self, hosts: list[str]) -> list[int]:
        blocks = [(int(host[1:]) - 1) // self.block_sizes[0] for host in hosts]
        return [blocks.count(block) for block in range(len(self.busy))]


def generate_job(draw: random.Random, block_size: int) -> str:
    if draw.random() < 0.4:
        options = [f"-N{draw.randint(1, draw.choice([block_size, 2 * block_size, HOSTS]))}"]
    else:
        segment = draw.randint(1, block_size) if draw.random() < 0.95 else 2 * block_size
        hosts = segment * draw.randint(1, 5) if draw.random() < 0.85 else draw.randint(1, 12)
        options = [f"-N{min(hosts, HOSTS)}", f"--segment={segment}"]
        flags = ("--spread-segments", "--consolidate-segments")
        options += [flag for flag in flags if draw.random() < 0.3]
    if draw.random() < 0.15:
        options.append("--exclusive=topo")
    return " ".join(options)


def generate(seed: int) -> Layout:
    draw = random.Random(seed)
    sizes = BLOCK_SIZES[seed % len(BLOCK_SIZES)]
    load = draw.choice([0.3, 0.6, 0.9])
    busy = [
        draw.randint(1, sizes[0] - 1) if draw.random() < load else 0
        for _ in range(HOSTS // sizes[0])
    ]
    return Layout(seed, sizes, busy, [generate_job(draw, sizes[0]) for _ in range(JOBS_PER_LAYOUT)])
