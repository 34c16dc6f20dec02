"""A short job succeeds, although the warning that submitit requests is due from the start."""

import time

import submitit


def slow_square(number: int) -> int:
    time.sleep(3)
    return number * number


if __name__ == "__main__":
    executor = submitit.AutoExecutor(folder="short", cluster="slurm")
    executor.update_parameters(timeout_min=1)
    assert executor.submit(slow_square, 7).result() == 49
