"""Follows a job with slurpy, which checks the type of every value in each answer."""

import importlib
import os
import time


def follow_a_job(version: str) -> None:
    slurpy = importlib.import_module("slurpy." + version)
    keys = {"user": "root", "token": os.environ["SLURM_JWT"]}
    client = slurpy.ApiClient(slurpy.Configuration(os.environ["SLURMRESTD_URL"], api_key=keys))
    api, accounting = slurpy.SlurmApi(client), slurpy.SlurmdbApi(client)
    assert api.get_ping().pings[0].pinged == "UP"
    assert {node.name for node in api.get_nodes().nodes} == {"n1", "n2", "n3", "n4"}
    assert {"normal", "short"} <= {queue.name for queue in api.get_partitions().partitions}
    description = {
        "name": version,
        "script": "#!/bin/sh\nsleep 1\n",
        "environment": ["PATH=/usr/bin:/bin"],
        "current_working_directory": os.getcwd(),
        "time_limit": {"set": True, "number": 5},
    }
    job_id = api.post_job_submit(slurpy.JobSubmitReq.from_dict({"job": description})).job_id
    assert job_id in {job.job_id for job in api.get_jobs().jobs}
    while api.get_job(str(job_id)).jobs[0].job_state != ["COMPLETED"]:  # the caller sets a limit
        time.sleep(0.2)
    assert accounting.get_job(str(job_id)).jobs[0].name == version


if __name__ == "__main__":
    for name in ("v0040", "v0042"):
        follow_a_job(name)
