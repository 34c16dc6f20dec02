"""Sums an array over two processes, which find each other through Slurm's variables."""

import socket

import jax
import numpy as np
from jax.sharding import Mesh, NamedSharding, PartitionSpec

jax.distributed.initialize(cluster_detection_method="slurm")
rank = jax.process_index()
spread = NamedSharding(Mesh(np.array(jax.devices()), ("hosts",)), PartitionSpec("hosts"))
numbers = jax.make_array_from_process_local_data(spread, np.arange(50 * rank, 50 * (rank + 1)))
total = int(jax.jit(jax.numpy.sum)(numbers))
print(f"process {rank} of {jax.process_count()} on {socket.gethostname()}: sum {total}", flush=True)
