#!/usr/bin/env python3
"""GPU usage, idle GPUs and IMEX channels on two hosts. The drivers and devices are fakes."""

import os
import subprocess
from typing import Any

import machine
from machine import BIN, HOME, TOP, ClusterTest, as_root, wait_until

HOSTS = ("n1", "n2")
CHANNELS = "/dev/nvidia-caps-imex-channels"
# No driver has this major number, so opening a permitted channel fails with another error.
IMEX_MAJOR = 120
DRIVER = f"""
mount -t tmpfs tmpfs /proc/driver
for card in 0 1; do
  mkdir -p /proc/driver/nvidia/gpus/0000:0$card:00.0
  printf 'Model: \\t NVIDIA GB200\\nDevice Minor: \\t %s\\n' $card \\
    > /proc/driver/nvidia/gpus/0000:0$card:00.0/information
  mknod -m 666 /dev/nvidia$card c 195 $card
done
echo 'ImexChannelCount: 2048' > /proc/driver/nvidia/params
printf 'Character devices:\\n{IMEX_MAJOR} nvidia-caps-imex-channels\\n' > {TOP}/devices
mount --bind {TOP}/devices /proc/devices
mount -t tmpfs tmpfs /usr/local/bin
cat > /usr/local/bin/nvidia-smi <<'END'
#!/bin/sh
read load < {TOP}/own/load
case $* in
  -L) for card in 0 1; do echo "GPU $card: NVIDIA GB200 (UUID: GPU-$card)"; done ;;
  *utilization.gpu*) for card in 0 1; do echo "00000000:0$card:00.0, $load, 2048"; done ;;
  *fabric.*) echo 7d7c2f0e-51a4-4d0c-9c5e-3b1f6a8e2d40, 1 ;;
  *) echo "<gpu><uuid>GPU-$(echo "$4" | cut -c 7)</uuid></gpu>" ;;
esac
END
chmod +x /usr/local/bin/nvidia-smi
mkdir {TOP}/own {CHANNELS}
for host in {" ".join(HOSTS)}; do
  mkdir -p {TOP}/$host/channels
  echo 0 > {TOP}/$host/load
  mknod -m 666 {TOP}/$host/channels/channel0 c {IMEX_MAJOR} 0
done
"""
# Gives a worker its own load and its own directory of channels.
ON_HOST = f"""#!/bin/sh
host=${{1#--name=}}
exec unshare --mount sh -ec "mount --bind {TOP}/$host {TOP}/own
  mount --bind {TOP}/$host/channels {CHANNELS}; exec {BIN}/xcecd $*"
"""
OPEN_CHANNELS = f"""
for device in {CHANNELS}/*; do
  cat $device 2>&1 | grep -q 'No such device' && opened="$opened ${{device##*/channel}}"
done
echo "${{XCE_IMEX_CHANNEL-none}}:$opened"
"""


def set_load(host: str, percent: str) -> None:
    (TOP / host / "load.new").write_text(percent + "\n")
    (TOP / host / "load.new").rename(TOP / host / "load")


def channels_on(host: str) -> list[str]:
    return sorted(path.name for path in (TOP / host / "channels").iterdir())


class GpuUsageTest(ClusterTest):
    workers: dict[str, subprocess.Popen[bytes]]

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        as_root(DRIVER)
        for name in ("seff", "sacct"):
            (BIN / name).symlink_to("xce-slurm")
        (BIN / "on_host").write_text(ON_HOST)
        (BIN / "on_host").chmod(0o755)
        (HOME / "open_channels").write_text(OPEN_CHANNELS)
        cls.workers = {host: cls.start_gpu_worker(host) for host in HOSTS}

    @classmethod
    def start(cls, program: str, *args: str) -> subprocess.Popen[bytes]:
        return super().start("on_host" if program == "xcecd" else program, *args)

    @classmethod
    def start_gpu_worker(cls, host: str) -> subprocess.Popen[bytes]:
        worker = cls.start_worker(host, "--gpu-report-interval-s=1")
        wait_until("the GPUs", lambda: cls.host(host)["gres"])
        return worker

    def usage(self, job_id: str) -> dict[str, Any]:
        return self.job(job_id)["gpu_usage"] or {}

    def start_job(self, arguments: str) -> str:
        job_id = self.submit(f"--nodes 2 --gpus 1 {arguments}")
        self.wait_for_state(job_id, "RUNNING")
        return job_id

    def test_usage_includes_a_host_without_processes(self) -> None:
        set_load("n1", "0")
        set_load("n2", "80")
        job_id = self.start_job("-- sleep 600")

        def has_both_hosts() -> bool:  # a worker that stalls discards its samples
            usage = self.usage(job_id)
            measured_ms = sum(usage.get("measured_ms", []))
            return bool(measured_ms > 6000 and 0.35 < sum(usage["busy_ms"]) / measured_ms < 0.45)

        wait_until("the usage of both hosts", has_both_hosts)
        self.attempt(f"xce kill {job_id}; xce wait {job_id}")
        usage = self.usage(job_id)
        self.assertAlmostEqual(sum(usage["busy_ms"]) / sum(usage["measured_ms"]), 0.4, delta=0.2)
        self.assertRegex(self.sh(f"xce job {job_id}"), r"GPU use:? +\d+% busy .* 2G peak")
        self.assertRegex(self.sh(f"seff {job_id}"), r"GPU Efficiency: [2-6]\d\.\d\d%")
        self.assertRegex(
            self.sh(f"sacct -nP -j {job_id} -o JobID,TRESUsageInAve"),
            r"batch\|cpu=.*,gres/gpumem=2G,gres/gpuutil=\d+,mem=",
        )

    def test_an_idle_job_is_warned_and_ended(self) -> None:
        self.admin("xce queue add strict --idle-gpu-warn 1s")
        for host in HOSTS:
            set_load(host, "0")
        job_id = self.start_job("--queue strict -- sleep 600")
        wait_until("the warning", lambda: self.usage(job_id).get("warned_time"))
        text = "warning: its GPUs have been idle"
        wait_until("its text", lambda: text in self.sh(f"xce job {job_id}"))
        set_load("n2", "3")
        wait_until("its withdrawal", lambda: not self.usage(job_id)["warned_time"])
        self.admin("xce queue set strict --idle-gpu-end 2s")
        set_load("n2", "0")
        self.wait_for_state(job_id, "KILLED")
        self.assertEqual(self.job(job_id)["reason_code"], "ended_for_idle_gpus")

    def test_each_job_opens_only_its_own_imex_channel(self) -> None:
        other = self.start_job("-- sh -c 'xce run --job $XCE_JOB_ID --all-hosts -- sleep 600'")
        taken = self.job(other)["allocations"][0]["imex_channel"]
        files = ["channel0", f"channel{taken}"]
        wait_until("its step", lambda: all(channels_on(host) == files for host in HOSTS))
        status = (TOP / "n2" / "channels" / files[1]).stat()
        self.assertEqual((status.st_uid, status.st_mode & 0o777), (machine.UID, 0o600))
        self.assertEqual(status.st_rdev, os.makedev(IMEX_MAJOR, taken))

        lines = self.sh("srun --quiet -N 2 --gres gpu:1 sh open_channels").splitlines()
        own = lines[0].split(":")[0]
        self.assertNotIn(own, ("none", "0", str(taken)))
        if self.host("n1")["enforces"]["gpus"] == "cgroup":
            self.assertEqual(lines, [f"{own}: {own}"] * 2)
            self.assertEqual(self.sh("srun --quiet --gres gpu:1 sh open_channels"), "none:")
        wait_until("the removal", lambda: all(channels_on(host) == files for host in HOSTS))

        for host in HOSTS:
            self.workers[host].kill()
            self.workers[host].wait()
        self.sh(f"xce kill {other}")
        self.workers.update({host: self.start_gpu_worker(host) for host in HOSTS})
        self.wait_for_state(other, "KILLED")
        wait_until("the removal", lambda: all(channels_on(host) == ["channel0"] for host in HOSTS))

    def test_a_container_gets_the_channel(self) -> None:
        (BIN / "apptainer").write_text('#!/bin/sh\necho "$XCE_IMEX_CHANNEL $*" | head -n 1\n')
        (BIN / "apptainer").chmod(0o755)
        output = self.sh("touch a.sif; srun --quiet -N 2 --gres gpu:1 --container-image=a.sif id")
        self.assertRegex(output, rf"^(\d+) .* --bind={CHANNELS}/channel\1 ")


if __name__ == "__main__":
    machine.main()
