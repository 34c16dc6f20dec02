"""Sums squares in two actors, each of which needs the only CPU of a host."""

import socket

import ray


@ray.remote(num_cpus=1)
class Summer:
    def sum_squares(self, numbers: range) -> tuple[str, int]:
        return socket.gethostname(), sum(number * number for number in numbers)


ray.init()
actors = [Summer.remote(), Summer.remote()]
results = ray.get(
    [actor.sum_squares.remote(range(first, 20, 2)) for first, actor in enumerate(actors)]
)
print("hosts", *sorted(host for host, _ in results))
print("sum", sum(total for _, total in results))
