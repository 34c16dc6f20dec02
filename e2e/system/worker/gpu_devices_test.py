#!/usr/bin/env python3
"""Hosts report their devices, and a GPU that fails takes only itself out of service.

The driver, its library and the kernel log are fakes. XCE_GPU_PROFILES may list further hosts to
discover, as paths that are separated by colons (see gpu_profiles.py).
"""

import os
import shutil
from pathlib import Path
from typing import Any

import gpu_profiles
import machine
from machine import ClusterTest, as_root, wait_until

LIBRARY = Path("e2e/system/worker/libcuda.so").absolute()
PROGRAMS = Path("/usr/local/bin")
KERNEL_LOG = PROGRAMS / "kmsg"
# Writes down the GPUs that the library gives it, and fails once the file JOB.crash exists.
PROGRAM = f"""
import ctypes, os, pathlib, sys, time
cuda = ctypes.CDLL("{PROGRAMS}/libcuda.so.1")
count, text = ctypes.c_int(), ctypes.create_string_buffer(64)
assert cuda.cuInit(0) == 0 and cuda.cuDeviceGetCount(ctypes.byref(count)) == 0
words = []
for device in range(count.value):
    assert cuda.cuDeviceGetUuid(text, device) == 0
    words.append(text.value.decode())
    assert cuda.cuDeviceGetPCIBusId(text, 64, device) == 0
    words.append(text.value.decode())
assert words[0::2] == os.environ["XCE_GPU_UUIDS"].split(",")
assert words[1::2] == os.environ["XCE_GPU_PCI_ADDRESSES"].split(",")
job = os.environ["XCE_JOB_ID"]
pathlib.Path(job + ".new").write_text(" ".join(words))
os.rename(job + ".new", job + ".gpus")
while not os.path.exists(job + ".crash"):
    time.sleep(0.05)
os.unlink(job + ".crash")
sys.exit(1)
"""


class GpuDevicesTest(ClusterTest):
    def begin(self, name: str, profile: gpu_profiles.Profile, *args: str) -> None:
        as_root(f"mount -t tmpfs tmpfs /proc/driver; mount -t tmpfs tmpfs {PROGRAMS}")
        self.addCleanup(as_root, f"umount -l /proc/driver {PROGRAMS}; rm -f /dev/nvidia*")
        gpu_profiles.install(profile, PROGRAMS)
        shutil.copy(LIBRARY, PROGRAMS / "libcuda.so.1")
        (machine.HOME / "program.py").write_text(PROGRAM)
        self.env["HWLOC_XMLFILE"] = str(PROGRAMS / "hwloc.xml")
        self.name, self.profile, self.records = name, profile, 0
        self.args = (f"--kernel-log={KERNEL_LOG}", *args)
        self.log_xid(0, 79)  # from before the worker's time
        self.worker = self.start_worker(name, *self.args)
        self.addCleanup(self.stop_worker)
        wait_until("the GPUs", lambda: len(self.gpus()) == len(profile.gpus))

    def stop_worker(self) -> None:
        self.worker.terminate()
        self.worker.wait()

    def start_worker_again(self) -> None:
        joined = self.host(self.name)["joined_time"]
        self.worker = self.start_worker(self.name, *self.args)
        wait_until("the join", lambda: self.host(self.name)["joined_time"] != joined)

    def gpus(self) -> list[dict[str, Any]]:
        gpus: list[dict[str, Any]] = self.host(self.name)["hardware"]["gpus"]
        return gpus

    def faults(self) -> dict[int, str]:
        return {gpu["number"]: gpu["fault"] for gpu in self.gpus() if gpu["fault"]}

    def log_xid(self, gpu: int, xid: int, details: str = "pid=7, name=python") -> None:
        card = self.profile.gpus[gpu].address.removesuffix(".0")
        self.records += 1
        with KERNEL_LOG.open("a") as log:
            log.write(f"4,{self.records},9,-;NVRM: Xid (PCI:{card}): {xid}, {details}\n")

    def start_job(self, options: str) -> str:
        return self.submit(f"--hosts {self.name} {options} -- python3 program.py")

    def opened_gpus(self, job: str) -> list[int]:
        """Waits for the job's next attempt, and checks that it has opened the assigned cards."""
        file = machine.HOME / f"{job}.gpus"
        wait_until("the job's GPUs", lambda: file.exists() or self.job(job)["end_time"])
        opened = file.read_text().split()
        file.unlink()
        assigned = self.job(job)["allocations"][0]["gpu_devices"]
        self.assertEqual(opened, [gpu[key] for gpu in assigned for key in ("uuid", "pci_address")])
        for gpu in assigned:
            self.assertEqual(gpu["uuid"], self.profile.gpus[gpu["number"]].uuid)
        return [gpu["number"] for gpu in assigned]

    def check_discovery(self, profile: gpu_profiles.Profile) -> None:
        self.begin(profile.name, profile)
        hardware = self.host(self.name)["hardware"]
        self.assertEqual(hardware["architecture"], os.uname().machine)
        self.assertEqual(hardware["network_cards"], profile.network_cards)
        self.assertEqual(hardware["nvlink_domain"], profile.nvlink_domain)
        keys = ("uuid", "pci_address", "numa_node", "peers", "model", "memory_mb", "fault")
        self.assertEqual(
            [tuple(gpu[key] for key in keys) for gpu in hardware["gpus"]],
            [
                (
                    gpu.uuid,
                    gpu.address,
                    gpu.numa_node,
                    gpu.peers,
                    profile.model,
                    profile.memory_mb,
                    "",
                )
                for gpu in profile.gpus
            ],
        )
        first, rest = self.start_job("--gpus 1"), len(profile.gpus) - 1
        numbers = self.opened_gpus(first) + self.opened_gpus(self.start_job(f"--gpus {rest}"))
        self.assertCountEqual(numbers, range(len(profile.gpus)))
        self.assertIn(profile.gpus[numbers[0]].uuid, self.sh(f"xce job {first}"))
        self.assertIn(profile.gpus[-1].uuid, self.sh(f"xce host {self.name}"))

    def test_hosts_report_their_devices(self) -> None:
        profiles = [gpu_profiles.small_profile()]
        for path in filter(None, os.environ.get("XCE_GPU_PROFILES", "").split(":")):
            profiles += gpu_profiles.read_profiles(Path(path))
        for profile in profiles:
            with self.subTest(profile.name):
                self.check_discovery(profile)
                print("discovered", profile.name)
            self.doCleanups()

    def test_an_xid_error_restarts_only_the_job_on_that_card(self) -> None:
        self.begin("xid", gpu_profiles.small_profile())
        other, job = self.start_job("--gpus 1"), self.start_job("--gpus 1 --requeue")
        (good,), (bad,) = self.opened_gpus(other), self.opened_gpus(job)
        self.log_xid(good, 31)
        self.log_xid(bad, 48)
        self.assertNotIn(self.opened_gpus(job)[0], (good, bad))
        self.assertEqual(self.faults(), {bad: "Xid 48 (double-bit ECC error)"})
        self.assertRegex(self.sh("xce hosts"), rf"xid +UP .* GPU {bad} is out of service: Xid 48")
        first = self.job(job)["attempts"][0]
        self.assertEqual((first["state"], first["reason_code"]), ("LOST", "gpu_failed"))
        self.assertEqual(first["devices"][0]["uuid"], f"GPU-card{bad}")
        self.assertEqual((self.job(other)["state"], self.job(other)["attempt"]), ("RUNNING", 1))

        card = self.profile.gpus[bad].address.removesuffix(".0")
        self.stop_worker()
        self.start_worker_again()
        self.assertEqual(list(self.faults()), [bad])
        (machine.data_dir(self.name) / "gpu_faults" / card).unlink()
        self.assertIn(bad, self.opened_gpus(self.start_job("--gpus 2")))
        self.stop_worker()
        self.log_xid(good, 79)
        self.start_worker_again()
        self.assertEqual(list(self.faults()), [good])
        self.wait_for_state(other, "LOST")

    def test_the_output_of_a_stopped_job_blames_the_gpu_and_not_the_host(self) -> None:
        self.begin("blamed", gpu_profiles.small_profile())
        job = self.start_job("--gpus 1 --output blamed.out")
        self.log_xid(self.opened_gpus(job)[0], 48)
        self.wait_for_state(job, "LOST")
        output = machine.HOME / "blamed.out"
        wait_until("the notice", lambda: "stopping job" in output.read_text())
        self.assertIn(": a GPU of host blamed failed\n", output.read_text())

    def test_a_warning_spares_the_job_and_ends_when_the_driver_withdraws_it(self) -> None:
        self.begin("warned", gpu_profiles.small_profile())
        script = "until [ -e go ]; do sleep 0.05; done; srun printenv XCE_GPU_UUIDS > seen"
        job = self.sh(f"sbatch --parsable -w warned --gres=gpu:1 --wrap '{script}'")
        self.wait_for_state(job, "RUNNING")
        card = self.job(job)["allocations"][0]["gpu_devices"][0]["number"]
        self.log_xid(card, 154, "GPU recovery action changed from 0x0 (None) to 0x4 (Drain)")
        wait_until("the warning", lambda: self.gpus()[card]["warning"])
        self.assertRegex(self.sh("xce hosts"), rf"warned +UP .* GPU {card} is draining: Xid 154")
        self.assertNotIn(card, self.opened_gpus(self.start_job("--gpus 3")))
        self.sh(f"touch go; xce wait {job}")
        self.assertEqual(self.sh("cat seen"), f"GPU-card{card}")
        waiting = self.start_job("--gpus 1")
        wait_until("its reason", lambda: self.job(waiting)["reason_code"])
        self.assertEqual(self.job(waiting)["state"], "PENDING")
        self.log_xid(card, 154, "GPU recovery action changed from 0x4 (Drain) to 0x0 (None)")
        self.assertEqual(self.opened_gpus(waiting), [card])

    def test_a_new_data_directory_finds_the_errors_of_this_boot(self) -> None:
        self.begin("moved", gpu_profiles.small_profile(), "--worker-id=moved")
        self.log_xid(1, 79)
        wait_until("the fault", lambda: 1 in self.faults())
        self.stop_worker()
        shutil.rmtree(machine.data_dir(self.name))
        self.start_worker_again()
        self.log_xid(2, 79)
        wait_until("the next fault", lambda: 2 in self.faults())
        self.assertIn(1, self.faults())

    def test_evidence_against_an_unknown_card_drains_the_host(self) -> None:
        self.begin("unknown", gpu_profiles.small_profile())
        with KERNEL_LOG.open("a") as log:
            log.write("4,9,9,-;NVRM: Xid (PCI:0007:00:00): 79, x\n")
        wait_until("the drain", lambda: self.host(self.name)["state"] == "DRAINED")
        self.assertIn("card 0007:00:00", self.host(self.name)["fault"])
        file = machine.data_dir(self.name) / "gpu_faults/0007:00:00"
        wait_until("its file", file.exists)
        file.unlink()
        wait_until("the host", lambda: self.host(self.name)["state"] == "UP")

    def test_a_fault_that_follows_a_failure_explains_it(self) -> None:
        self.begin("race", gpu_profiles.small_profile())
        own, hit = self.start_job("--gpus 1 --requeue"), self.start_job("--gpus 1")
        self.opened_gpus(own)
        (bad,) = self.opened_gpus(hit)
        self.sh(f"touch {own}.crash {hit}.crash")
        wait_until("the failure", lambda: self.job(hit)["reason_code"])
        shutil.rmtree(gpu_profiles.CARDS / self.profile.gpus[bad].address)
        self.attempt(f"xce wait {own} {hit}")
        self.assertEqual((self.job(own)["state"], self.job(hit)["state"]), ("FAILED", "LOST"))
        self.assertRegex(self.job(hit)["reason"], f"GPU-card{bad} .* the driver no longer lists it")

    def test_fractions_and_shards_share_a_card(self) -> None:
        self.begin("shared", gpu_profiles.small_profile(), "--gres=gpu:4,shard:16")
        self.opened_gpus(self.start_job("--gpus 3"))
        half, quarter = self.start_job("--gres gpu:0.5"), self.start_job("--gres shard:1")
        card = self.opened_gpus(half)
        self.assertEqual(self.opened_gpus(quarter), card)
        told = self.sh("xce run --hosts shared --gpus 0.25 -- printenv XCE_GPU_FRACTION")
        self.assertEqual(told.splitlines()[-1], "0.25")
        too_large = self.start_job("--gres gpu:0.3")
        wait_until("its reason", lambda: self.job(too_large)["reason_code"])
        self.assertEqual(self.job(too_large)["state"], "PENDING")
        self.sh(f"xce kill {half}")
        self.assertEqual(self.opened_gpus(too_large), card)

    def test_a_job_gets_linked_gpus(self) -> None:
        self.begin("linked", gpu_profiles.small_profile())
        (single,) = self.opened_gpus(self.start_job("--gpus 1"))
        pair = self.opened_gpus(self.start_job("--gpus 2"))
        self.assertEqual(pair, [2, 3] if single < 2 else [0, 1])

    def test_a_job_gets_cpus_near_its_gpus(self) -> None:
        self.begin("near", gpu_profiles.small_profile(), "--cpus=2", "--visible-devices=uuids")
        tasks = "sh -c 'echo $XCE_CORES $XCE_GPU_CORES $CUDA_VISIBLE_DEVICES'"
        self.log_xid(0, 79)
        self.log_xid(1, 79)
        wait_until("the faults", lambda: len(self.faults()) == 2)
        told = self.sh(f"xce run --hosts near --gpus 2 -- {tasks}")
        self.assertEqual(told.splitlines()[-1], "1 1;1 GPU-card2,GPU-card3")

    def test_tasks_bind_to_the_closest_gpus(self) -> None:
        self.begin("closest", gpu_profiles.small_profile(), "--cpus=2", "--visible-devices=uuids")
        told = self.sh(
            "srun -w closest -n2 --gres=gpu:4 --gpu-bind=closest printenv CUDA_VISIBLE_DEVICES"
        )
        self.assertCountEqual(told.split(), ["GPU-card0,GPU-card1", "GPU-card2,GPU-card3"])

    def test_a_health_check_can_name_single_gpus(self) -> None:
        check = machine.TOP / "check"
        check.write_text("#!/bin/sh\necho 'GPU 00000000:5A:00.0: row remapping failed'\nexit 3\n")
        check.chmod(0o755)
        self.begin("checked", gpu_profiles.small_profile(), f"--health-check={check}")
        self.assertEqual(self.faults(), {1: "health check: row remapping failed"})
        self.assertEqual(self.opened_gpus(self.start_job("--gpus 3")), [0, 2, 3])


if __name__ == "__main__":
    machine.main()
