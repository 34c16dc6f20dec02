#!/usr/bin/env python3
"""A job opens the very card that it was assigned, while cards come and go. The driver is a fake."""

import shutil
from pathlib import Path

import machine
from machine import ClusterTest, as_root, wait_until

CARDS = Path("/proc/driver/nvidia/gpus")
MINORS = [2, 0, 1]  # of the cards in PCI order
# Prints the assigned number and UUID, and the UUID of each card that the job can open. Nothing
# drives the fake devices, so opening a permitted one fails with another error.
IDENTIFY = f"""
opened=
for card in {CARDS}/*/information; do
  device=/dev/nvidia$(sed -n 's/^Device Minor:\\s*//p' $card)
  cat $device 2>&1 | grep -q 'not permitted' || opened="$opened $(grep -o 'GPU-.*' $card)"
done
echo $XCE_GRES_GPU $XCE_GPU_UUIDS $opened
"""
# Runs each command that the test sends.
SERVE = """
while sleep 0.1; do
  [ -e $XCE_JOB_ID.ask ] || continue
  sh $XCE_JOB_ID.ask > $XCE_JOB_ID.answer 2>&1
  rm $XCE_JOB_ID.ask
done
"""


def card_dir(card: int) -> Path:
    return CARDS / f"0000:1{card}:00.0"


def add_card(card: int) -> None:
    card_dir(card).mkdir(parents=True)
    (card_dir(card) / "information").write_text(
        f"Model: \t NVIDIA H100\nGPU UUID: \t GPU-card{card}\nDevice Minor: \t {MINORS[card]}\n"
    )


def add_device_files() -> None:
    as_root("for n in 0 1 2; do mknod -m 666 /dev/nvidia$n c 195 $n; done")


class GpuIdentityTest(ClusterTest):
    def setUp(self) -> None:
        as_root("""
            mount -t tmpfs tmpfs /proc/driver
            mount -t tmpfs tmpfs /usr/local/bin
            ln -s /bin/false /usr/local/bin/nvidia-smi""")
        self.addCleanup(as_root, "umount -l /proc/driver /usr/local/bin; rm -f /dev/nvidia?")
        for card in range(len(MINORS)):
            add_card(card)
        add_device_files()
        (machine.HOME / "identify").write_text(IDENTIFY)
        (machine.HOME / "serve").write_text(SERVE)

    def begin(self, name: str, *args: str) -> None:
        self.name = name
        self.worker = self.start_worker(name, *args)
        self.addCleanup(self.stop_worker)

    def stop_worker(self) -> None:
        self.worker.terminate()
        self.worker.wait()

    def wait_for_gres(self, gres: dict[str, int]) -> None:
        wait_until(f"the host to offer {gres}", lambda: self.host(self.name)["gres"] == gres)
        self.assertEqual(self.host(self.name)["state"], "UP")

    def start_job(self) -> str:
        job = self.submit(f"--hosts {self.name} --gres gpu:1 -- sh serve")
        self.wait_for_state(job, "RUNNING")
        return job

    def expect_card(self, job: str, card: int, launcher: str = "") -> None:
        self.sh(f"echo {launcher} sh identify > ask; mv ask {job}.ask")
        wait_until("the job's answer", lambda: not (machine.HOME / f"{job}.ask").exists())
        answer = self.sh(f"cat {job}.answer").split()
        self.assertEqual(answer[:2], [str(card), f"GPU-card{card}"], answer)
        if self.host(self.name)["enforces"]["gpus"] == "cgroup":
            self.assertEqual(answer[2:], [f"GPU-card{card}"])

    def lose_a_card_during_a_restart(self, saved: bool) -> None:
        first, second = self.start_job(), self.start_job()
        self.attempt(f"xce kill {first}; xce wait {first}")
        self.stop_worker()
        shutil.rmtree(card_dir(0))
        if not saved:
            (machine.data_dir(self.name) / "gpus").unlink()
        self.worker = self.start_worker(self.name)
        self.wait_for_gres({"gpu:h100": 2})
        self.expect_card(self.start_job(), 2)
        self.expect_card(second, 1)
        self.expect_card(second, 1, f"xce run --quiet --job {second} --")

    def test_numbers_survive_a_restart(self) -> None:
        self.begin("restart")
        self.lose_a_card_during_a_restart(saved=True)

    def test_numbers_survive_an_upgrade_from_a_release_that_did_not_save_them(self) -> None:
        self.begin("upgrade")
        self.lose_a_card_during_a_restart(saved=False)

    def test_a_missing_card_takes_only_itself_out_of_service(self) -> None:
        self.begin("missing", "--gres=gpu:big:4")
        self.wait_for_gres({"gpu:big": 3})
        self.expect_card(self.start_job(), 0)
        shutil.rmtree(card_dir(1))
        self.expect_card(self.start_job(), 2)  # without waiting for the next scan
        self.wait_for_gres({"gpu:big": 2})
        add_card(1)
        self.expect_card(self.start_job(), 1)

    def test_a_card_in_use_is_not_offered_under_a_new_name(self) -> None:
        self.begin("renamed")
        self.expect_card(self.start_job(), 0)
        self.stop_worker()
        self.worker = self.start_worker(self.name, "--gres=gpu:big:3")
        self.wait_for_gres({"gpu:big": 2})
        self.expect_card(self.start_job(), 1)

    def test_device_files_may_appear_after_the_jobs_have_started(self) -> None:
        as_root("rm /dev/nvidia?")
        self.begin("late")
        jobs = [self.start_job() for _ in MINORS]
        add_device_files()
        for card, job in enumerate(jobs):
            self.expect_card(job, card)


if __name__ == "__main__":
    machine.main()
