#!/usr/bin/env python3
"""hyperqueue_cost.py N: runs N jobs of `true` in HyperQueue, whose server and worker are threads of this process.

Prints the processor time of all of it and of the jobs, in microseconds a job. The server keeps nothing on disk.
"""

import os
import sys
import tempfile

try:
    from hyperqueue import Job, LocalCluster
    from hyperqueue.cluster import WorkerConfig
except ImportError:
    sys.exit("not installed: pip install hyperqueue==0.27.0")

result = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)  # the server prints a table
jobs = [Job() for _ in range(int(sys.argv[1]))]
for job in jobs:
    job.program(["/bin/true"], stdout=None, stderr=None)
folder = tempfile.TemporaryDirectory()
os.environ["TMPDIR"] = folder.name  # the worker leaves a socket there
with folder, LocalCluster(folder.name, WorkerConfig(cores=64)) as cluster:
    client = cluster.client()
    before = sum(os.times()[:4])
    for submitted in [client.submit(job) for job in jobs][::-1]:
        client.connection.wait_for_jobs((submitted.id,), lambda _: None)  # without a progress bar
    print(round((sum(os.times()[:4]) - before) * 1e6 / len(jobs)), file=result, flush=True)
