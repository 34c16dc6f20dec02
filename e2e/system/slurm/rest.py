#!/usr/bin/env python3
"""Slurm's REST API, its tokens and --json, in a site. With --install, only installs the client."""

import json
import pathlib
import sys
import time
from typing import Any

import cases
import packages
from checks import AS_NOBODY, await_state, eventually, expect, expect_match, submit
from rest_server import ask, job, serving, token

API = "/slurm/v0.0.42/"
REPAIR = "reservationname=repair user=root starttime=now+1day duration=5 nodes=n1"
CLIENT = ["ebi-slurpy", "urllib3"]


def same(seen: object, wanted: object) -> None:
    if seen != wanted:
        raise cases.Failed(f"saw {seen!r}, not {wanted!r}")


def printed(folder: pathlib.Path, command: str) -> Any:
    return json.loads(cases.sh(command, folder))


def a_job_runs(folder: pathlib.Path) -> None:
    fields = {"tasks": 2, "argv": ["job.sh", "hello"], "standard_output": "out", "time_limit": 5}
    _, made = ask("POST", API + "job/submit", {"job": job(folder, 'srun echo "$1"', **fields)})
    same(made["errors"], [])
    await_state(folder, str(made["job_id"]), "COMPLETED")
    expect(folder, "cat out", "hello\nhello")
    record = ask("GET", f"/slurmdb/v0.0.42/job/{made['job_id']}")[1]["jobs"][0]
    same([step["step"]["name"] for step in record["steps"]], ["batch", "echo"])
    same(printed(folder, f"sacct --json=v0.0.42 -j {made['job_id']}")["jobs"], [record])


def a_job_has_parts(folder: pathlib.Path) -> None:
    parts = [job(folder, "true", hold=True), {"nodes": "2", "name": "second"}]
    leader = ask("POST", API + "job/submit", {"jobs": parts})[1]["job_id"]
    jobs = ask("GET", f"{API}job/{leader}")[1]["jobs"]
    same(
        [(one["job_id"], one["node_count"]["number"]) for one in jobs],
        [(leader, 1), (leader + 1, 2)],
    )
    same(ask("GET", f"{API}job/{leader + 1}")[1]["jobs"][0]["job_id"], leader + 1)
    same(ask("DELETE", f"{API}job/{leader + 1}")[0], 422)
    same(ask("DELETE", f"{API}job/{leader}+0")[1]["status"], [])
    listed = ask("GET", "/slurmdb/v0.0.42/jobs?job_name=second&state=CA&start_time=1&end_time=now")
    same([one["job_id"] for one in listed[1]["jobs"]], [leader + 1])


def a_repetition_finds_its_job_although_it_would_be_refused(folder: pathlib.Path) -> None:
    last_start_s = int(time.time()) + 10
    body = {"job": job(folder, "true", hold=True, time_limit=1, deadline=last_start_s + 60)}
    first = ask("POST", API + "job/submit", body, key="first")[1]
    same(first["errors"], [])
    cases.wait_for("it is too late to start", lambda: time.time() > last_start_s + 2)
    status, repeated = ask("POST", API + "job/submit", body, key="first")
    same((status, repeated["errors"], repeated["job_id"]), (200, [], first["job_id"]))
    status, refused = ask("POST", API + "job/submit", body, key="second")
    same((status, [error["error_number"] for error in refused["errors"]]), (500, [2051]))


def a_minimum_of_one_host_is_no_maximum(folder: pathlib.Path) -> None:
    body = {"job": job(folder, "true", hold=True, minimum_nodes=1, tasks=20)}
    same(ask("POST", API + "job/submit", body)[1]["errors"], [])


def a_signal_arrives(folder: pathlib.Path) -> None:
    script = "trap 'exit 7' USR1; touch ready; while :; do sleep 0.1; done"
    for query, body in (
        ("?signal=USR1&flags=BATCH_JOB", None),
        ("?signal=USR1", None),
        ("", {"signal": "USR1", "flags": ["BATCH_JOB"]}),
    ):
        number = ask("POST", API + "job/submit", {"job": job(folder, script)})[1]["job_id"]
        cases.wait_for("the job is ready", (folder / "ready").exists)
        (folder / "ready").unlink()
        await_state(folder, str(number), "RUNNING")
        same(ask("DELETE", f"{API}job/{number}{query}", body)[1]["status"], [])
        await_state(folder, str(number), "FAILED")
        shown = ask("GET", f"{API}job/{number}")[1]["jobs"][0]
        same(shown["exit_code"]["return_code"]["number"], 7)


def a_filter_is_applied_or_refused(folder: pathlib.Path) -> None:
    number = submit(folder, "-J filtered --wrap true")
    await_state(folder, number, "COMPLETED")
    for users, wanted in ((["root"], [int(number)]), (["daemon"], [])):
        listed = ask("GET", "/slurmdb/v0.0.42/jobs", {"job_name": "filtered", "users": users})[1]
        same([one["job_id"] for one in listed["jobs"]], wanted)
    same(ask("GET", "/slurmdb/v0.0.40/jobs?submit_time=1")[0], 422)
    same(ask("GET", "/slurmdb/v0.0.42/jobs", {"exit_code": 1})[0], 422)


def a_hidden_job_is_cancelled_like_an_unknown_one(folder: pathlib.Path) -> None:
    number, stranger = submit(folder, "-H --wrap true"), token("username=nobody")
    cases.sh("xce cluster privacy jobs", folder)  # the other cases read only their users' jobs
    for target in (number, "999999"):
        status, new = ask("DELETE", f"{API}job/{target}", token=stranger)
        same((status, new["status"][0]["error"]["code"]), (200, 2017))
        status, old = ask("DELETE", f"/slurm/v0.0.41/job/{target}", token=stranger)
        same((status, old["errors"], len(old["warnings"])), (200, [], 1))
    expect(folder, f"squeue -h -j {number} -o %T", "PENDING")


def cancelling_a_row_by_its_id_warns_about_its_other_tasks(folder: pathlib.Path) -> None:
    array = int(submit(folder, "-H -a 0-9 --wrap true"))
    warnings = ask("DELETE", f"{API}job/{array + 1}")[1]["warnings"]
    same(["which has 9 more pending" in one["description"] for one in warnings], [True])
    for target in (f"{array}_2", array):
        same(ask("DELETE", f"{API}job/{target}")[1]["warnings"], [])


def shares_and_the_accounting_ping(_: pathlib.Path) -> None:
    shares = ask("GET", f"{API}shares?accounts=LAB&users=root")[1]["shares"]["shares"]
    same([one["name"] for one in shares], ["lab", "root"])
    first = ask("GET", "/slurmdb/v0.0.42/ping")[1]["pings"][0]
    same(sorted(first), ["hostname", "latency", "primary", "responding"])
    same(first["responding"], True)


def an_unknown_host_has_slurms_error(_: pathlib.Path) -> None:
    same(ask("GET", f"{API}node/gone")[1]["errors"][0]["description"], "Failure to query node gone")


def a_repeated_cancellation_spares_the_next_run(folder: pathlib.Path) -> None:
    for query in ("", "?signal=KILL", "?signal=TERM&flags=FULL_JOB"):
        number = submit(folder, "--requeue --wrap 'sleep 600'")
        await_state(folder, number, "RUNNING")
        path, key = f"{API}job/{number}{query}", f"cancel-{number}"
        same(ask("DELETE", path, key=key)[1]["status"], [])
        eventually(folder, f"squeue -h -j {number} -t R,CG | wc -l", "0")
        same(ask("DELETE", path, key=key)[1]["status"], [])
        same(ask("DELETE", path)[1]["status"][0]["error"]["code"], 2021)
        cases.sh(f"scontrol requeuehold {number}", folder)
        ask("DELETE", path, key=key)
        expect(folder, f"squeue -h -j {number} -o %T", "PENDING")
        same(ask("DELETE", f"{API}job/{number}")[1]["status"], [])


def error_numbers(answer: tuple[int, Any]) -> tuple[int, list[int]]:
    return answer[0], [error["error_number"] for error in answer[1]["errors"]]


def a_job_is_updated_once(folder: pathlib.Path) -> None:
    number = submit(folder, "--begin now+1day --comment old --wrap true")
    path, shown = f"{API}job/{number}", f"squeue -h -j {number} -o '%j %l %P %k %r'"
    change = {"name": "new", "time_limit": 7, "partition": "short", "comment": "", "hold": True}
    same(error_numbers(ask("POST", path, change, key="update")), (200, []))
    expect_match(folder, shown, r"^new 7:00 short \(null\) JobHeld")
    cases.sh(f"scontrol update job {number} name=later; scontrol release {number}", folder)
    same(error_numbers(ask("POST", path, change, key="update")), (200, []))
    same(ask("POST", path, {"name": "other"}, key="update")[0], 422)
    status, refused = ask("POST", path, {"name": "x", "partition": "nowhere"})
    same((status, "nowhere" in refused["errors"][0]["description"]), (422, True))
    same(error_numbers(ask("POST", path, {"dependency": "afterok:999999"})), (422, [2038]))
    same(ask("POST", path, {"name": "x"}, token=token("username=nobody"))[0] in (403, 404), True)
    eventually(folder, shown, "later 7:00 short (null) BeginTime")
    same(error_numbers(ask("POST", API + "job/999999", {"name": "x"})), (404, [2017]))
    cases.sh(f"scontrol hold {number}", folder)
    same(error_numbers(ask("POST", path, {"begin_time": 0, "hold": False})), (200, []))
    await_state(folder, number, "COMPLETED")
    same(ask("POST", path, {"name": "x"})[0], 422)


def a_path_that_needs_a_shell_is_refused(folder: pathlib.Path) -> None:
    def errors(output: str) -> int:
        body = {"job": job(folder, "true", hold=True, standard_output=output)}
        return len(ask("POST", API + "job/submit", body)[1]["errors"])

    same([errors("$HOME/o"), errors("~/o")], [1, 0])


def a_cancellation_names_its_series(folder: pathlib.Path) -> None:
    def is_named() -> bool:
        command = "xce submit --quiet --name yearly --calendar @yearly -- true"
        number = cases.sh(command, folder).strip()
        warnings = ask("DELETE", API + "jobs", {"job_name": "yearly"})[1]["warnings"]
        return any(f"job {number} (yearly) was recurring" in one["description"] for one in warnings)

    cases.wait_for("the series is named, which a failover can prevent", is_named)


def an_update_of_a_task_spares_its_array(folder: pathlib.Path) -> None:
    array = submit(folder, "-H -a 0-2 --wrap true")
    for target, name in ((array, "all"), (f"{array}_0", "one")):
        same(error_numbers(ask("POST", f"{API}job/{target}", {"name": name})), (200, []))
    expect(folder, f"squeue -h -r -j {array} -o %K:%j | sort | xargs", "0:one 1:all 2:all")


def jobs_are_cancelled_by_filters(folder: pathlib.Path) -> None:
    def refusals(body: dict[str, Any], **headers: str) -> list[tuple[str, int]]:
        status, answer = ask("DELETE", "/slurm/v0.0.40/jobs", body, **headers)
        same((status, answer["errors"]), (200, []))
        return [(one["step_id"], one["error"]["code"]) for one in answer["status"]]

    plain, comma, array, other = (
        submit(folder, f"-H {options} --wrap true")
        for options in ("-J fa", "-J fa,fb", "-J fa -a 0-4999", "-J fb")
    )
    left = f"squeue -h -j {plain},{comma},{array},{other} -o %j | sort | xargs"
    for body in ({"jobs": []}, {"wckey": "a"}, {"job_state": ["PENDING"]}):  # the last has too many
        same(ask("DELETE", API + "jobs", body | {"job_name": "fa"})[0], 422)
    stranger = refusals({"jobs": [plain]}, token=token("username=nobody"))
    same(stranger in ([(plain, 2002)], [(plain, 2017)]), True)  # another case hides jobs
    same(refusals({"jobs": [plain, array], "signal": "USR1"}), [(array, 2020), (plain, 2020)])
    same(refusals({"job_name": "fa,fb"}), [])
    expect(folder, left, "fa fa fb")
    same(refusals({"job_name": "fa", "jobs": [array, other], "account": "LAB", "user_id": 0}), [])
    expect(folder, left, "fa fb")
    body = {"jobs": [plain, other, "999999_1"]}
    same(refusals(body, key="several"), [("999999_1", 2017)])
    cases.sh(f"scontrol requeuehold {plain}", folder)
    same(refusals(body, key="several"), [("999999_1", 2017)])
    expect(folder, left, "fa")


def a_host_is_drained_downed_and_resumed(folder: pathlib.Path) -> None:
    path, shown = API + "node/n3", "sinfo -h -n n3 -p normal -o '%T %E'"
    drain = {"state": ["DRAIN"], "reason": "fan"}
    same(ask("POST", path, drain, token=token("username=nobody"))[0], 403)
    same(error_numbers(ask("POST", API + "node/n[3-4]", drain)), (404, [2018]))
    kept, lost = (
        submit(folder, f"-w n3 {option} --wrap 'sleep 600'")
        for option in ("--requeue", "--no-requeue")
    )
    for number in (kept, lost):
        await_state(folder, number, "RUNNING")
    same(error_numbers(ask("POST", path, drain)), (200, []))
    expect(folder, shown, "draining fan")
    down = {"state": ["DOWN"], "reason": "fire"}
    same(error_numbers(ask("POST", path, down, key="down")), (200, []))
    await_state(folder, lost, "NODE_FAIL")
    await_state(folder, kept, "PENDING")
    for _ in range(2):
        same(error_numbers(ask("POST", path, {"state": ["RESUME"]})), (200, []))
    later = submit(folder, "-w n3 --wrap 'sleep 600'")
    await_state(folder, later, "RUNNING")
    same(error_numbers(ask("POST", path, down, key="down")), (200, []))
    expect(folder, f"squeue -h -j {later} -o %T", "RUNNING")
    expect(folder, shown, "mixed none")
    same(error_numbers(ask("POST", path, drain)), (200, []))
    same(error_numbers(ask("POST", path, down, key="down")), (200, []))
    expect(folder, f"squeue -h -j {later} -o %T", "RUNNING")
    expect(folder, shown, "draining fan")
    same(error_numbers(ask("POST", path, {"state": ["RESUME"]})), (200, []))
    cases.sh(f"scancel {kept} {later}", folder)


def tokens_and_portals(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add user nobody account=lab", folder)
    own = token("username=nobody lifespan=60")
    body = {"job": job(folder, "true", hold=True)}
    for headers in ({"token": own}, {"user": "nobody"}):
        number = ask("POST", API + "job/submit", body, **headers)[1]["job_id"]
        expect(folder, f"squeue -h -j {number} -o %u", "nobody")
        same(ask("DELETE", f"{API}job/{number}", None, **headers)[1]["status"], [])
    same(ask("GET", API + "jobs", token=own, user="daemon")[0], 403)
    same(ask("GET", API + "jobs", token=own + "x")[0], 511)
    expect_match(folder, f"{AS_NOBODY} scontrol token username=root", "only root", code=1)
    expect_match(folder, "scontrol token lifespan=forever", "expected 1 to", code=1)
    expect_match(folder, "scontrol token lifespan=infinite", "warning: .* 365 days")
    same(ask("GET", API + "ping", token=token("lifespan=infinite 2>/dev/null"))[0], 200)


def commands_print_json(folder: pathlib.Path) -> None:
    number = submit(folder, "-H --wrap true")
    cases.sh("scontrol create reservation " + REPAIR, folder)
    shown = printed(folder, f"scontrol show job {number} --json")["jobs"]
    same(shown, ask("GET", f"{API}job/{number}")[1]["jobs"])
    same(shown[0]["current_working_directory"], str(folder))
    same(printed(folder, "scontrol show job 999999 --json")["jobs"], [])
    same(printed(folder, "scontrol show res --json")["reservations"][0]["name"], "repair")
    default = printed(folder, f"squeue --json -j {number}")
    same(default["meta"]["plugin"]["data_parser"], "data_parser/v0.0.42")
    same(default["jobs"][0]["cpus_per_task"]["number"], 1)
    new = printed(folder, f"XCE_SLURM_RELEASE=25.05 squeue --json -j {number}")
    same(new["meta"]["plugin"]["data_parser"], "data_parser/v0.0.43")
    same(new["jobs"][0]["job_state"], ["PENDING"])
    for command, key in (
        ("sinfo", "sinfo"),
        ("sdiag", "statistics"),
        ("sshare", "shares"),
        ("scontrol ping", "pings"),
        ("scontrol show nodes", "nodes"),
        ("scontrol show partitions", "partitions"),
        ("sacctmgr show assoc", "associations"),
        ("sacctmgr show tres", "TRES"),
    ):
        same((command, bool(printed(folder, command + " --json=v0.0.45")[key])), (command, True))
    expect_match(folder, "squeue --json=list", r"^data_parser/v0\.0\.40$")
    expect_match(folder, "sinfo --json=v0.0.9", "unknown version", code=1)
    expect_match(folder, f"scontrol release {number} --json", "only to show and ping", code=1)


def an_array_is_listed_as_in_slurm(folder: pathlib.Path) -> None:
    array = cases.sh("sbatch --parsable -J ordered -a 1-3 --wrap true", folder).strip()
    eventually(folder, f"sacct -nPX -j {array} -o state | uniq", "COMPLETED")
    for path, tasks in (("jobs?job_name=ordered", [3, 1, 2]), (f"job/{array}", [1, 2, 3])):
        records = ask("GET", f"/slurmdb/v0.0.42/{path}")[1]["jobs"]
        same([record["array"]["task_id"]["number"] for record in records], tasks)


def a_long_array_is_unfinished_on_its_first_page(folder: pathlib.Path) -> None:
    array = int(submit(folder, "-H -a 0-599 --wrap true"))
    cases.sh(f"scancel {array}_[0-598:2]; scancel {array}_[1-299:2]", folder)
    jobs = ask("GET", f"{API}job/{array}")[1]["jobs"]
    same([job["job_id"] for job in jobs[:2]], [array, array + 1])
    same([job["job_state"] for job in jobs[:2]], [["PENDING"], ["CANCELLED"]])
    same(len({job["job_id"] for job in jobs}), len(jobs))
    cases.sh(f"scancel {array}", folder)


def a_task_that_is_named_twice_is_listed_once(folder: pathlib.Path) -> None:
    array = cases.sh("sbatch --parsable -H -a 1-3 --wrap true", folder).strip()
    expect(folder, f"squeue -h -j {array},{array}_2 -o %i", f"{array}_[1-3]")
    expect(folder, f"sacct -nP -j {array},{array}_2 -o jobid", f"{array}_[1-3]")


def typed_client(folder: pathlib.Path) -> None:
    python = packages.python(CLIENT) / "python"
    cases.sh(f"{python} {packages.HERE / 'rest_client.py'}", folder)


ALL = (
    a_job_runs,
    a_job_has_parts,
    a_repetition_finds_its_job_although_it_would_be_refused,
    a_minimum_of_one_host_is_no_maximum,
    a_signal_arrives,
    a_filter_is_applied_or_refused,
    a_hidden_job_is_cancelled_like_an_unknown_one,
    cancelling_a_row_by_its_id_warns_about_its_other_tasks,
    a_repeated_cancellation_spares_the_next_run,
    a_job_is_updated_once,
    a_path_that_needs_a_shell_is_refused,
    a_cancellation_names_its_series,
    an_update_of_a_task_spares_its_array,
    jobs_are_cancelled_by_filters,
    an_unknown_host_has_slurms_error,
    shares_and_the_accounting_ping,
    tokens_and_portals,
    commands_print_json,
    an_array_is_listed_as_in_slurm,
    a_long_array_is_unfinished_on_its_first_page,
    a_task_that_is_named_twice_is_listed_once,
)
ALONE = (a_host_is_drained_downed_and_resumed,)  # it would stop the jobs of other cases

if __name__ == "__main__":
    if sys.argv[1:] == ["--install"]:
        packages.python(CLIENT)
        sys.exit(0)
    chosen = (typed_client,) if sys.argv[1:] == ["--client"] else ALL
    with serving("apiserver/xce_apiserver"):
        code = cases.run([(case.__name__, case) for case in chosen], at_once=3)
        if chosen is ALL:
            code = cases.run([(case.__name__, case) for case in ALONE], at_once=1) or code
        sys.exit(code)
