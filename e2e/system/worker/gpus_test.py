#!/usr/bin/env python3
"""GPUs whose driver loads after the worker has started. The drivers and devices are fakes."""

from pathlib import Path

import machine
from machine import ClusterTest, as_root, wait_until

RECORDED = Path("worker/gpu/testdata").absolute()
NVIDIA = f"""
mkdir -p /dev/nvidia-caps {machine.TOP}/nvidia
cd {machine.TOP}/nvidia
for card in 01:1 41:0; do
  mkdir -p gpus/0000:${{card%:*}}:00.0
  printf 'Model: \\t NVIDIA A100-SXM4-80GB\\nDevice Minor: \\t %s\\n' ${{card#*:}} \\
    > gpus/0000:${{card%:*}}:00.0/information
  mknod -m 666 /dev/nvidia${{card#*:}} c 195 ${{card#*:}}
done
minor=0
for dir in capabilities/gpu1/mig/gi{{3,4,5,6}}{{,/ci0}}; do
  mkdir -p $dir
  echo "DeviceFileMinor: $((++minor))" > $dir/access
  mknod -m 666 /dev/nvidia-caps/nvidia-cap$minor c 195 $((100 + minor))
done
mount -t tmpfs tmpfs /usr/local/bin
cat > /usr/local/bin/nvidia-smi <<'END'
#!/bin/sh
[ "$1" = -L ] && exec cat {RECORDED}/nvidia_smi_list.txt
exec cat {RECORDED}/nvidia_smi_$(echo "$4" | cut -d: -f2).xml
END
chmod +x /usr/local/bin/nvidia-smi
mount -t tmpfs tmpfs /proc/driver
cp -r . /proc/driver/loading
mv /proc/driver/loading /proc/driver/nvidia
"""
AMD = """
mount -t tmpfs tmpfs /proc/driver
rm -rf /dev/nvidia*
mount -t tmpfs tmpfs /sys/class
mkdir /dev/dri
mknod -m 666 /dev/kfd c 195 200
for n in 1 2 3; do
  node=/sys/class/kfd/kfd/topology/nodes/$n render=renderD$((127 + n))
  mkdir -p $node /sys/class/drm/$render/device
  echo "drm_render_minor $((127 + n))" > $node/properties
  echo AMD Instinct MI300X OAM > /sys/class/drm/$render/device/product_name
  mknod -m 666 /dev/dri/$render c 195 $((127 + n))
done
"""
# Nothing drives the fake devices, so opening a permitted one fails with another error.
OPEN_DEVICES = """
for device in $(find /dev/nvidia* /dev/kfd /dev/dri -type c 2> /dev/null | sort); do
  cat $device 2>&1 | grep -q 'not permitted' || basename $device
done"""
VARIABLES = "env | grep VISIBLE_DEVICES"


class GpusTest(ClusterTest):
    def isolates(self, host: str) -> bool:
        return bool(self.host(host)["enforces"]["gpus"] == "cgroup")

    def run_job(self, options: str, script: str) -> list[str]:
        (machine.HOME / "script").write_text(script)
        return self.sh(f"srun --quiet {options} sh script").split()

    def test_amd_tasks_get_their_own_gpu(self) -> None:
        as_root(AMD)
        self.addCleanup(as_root, "umount /sys/class; rm -r /dev/kfd /dev/dri")
        self.addCleanup(self.start_worker("amd").terminate)
        self.wait_for_state(self.submit("--hosts amd --gres gpu:mi300x:1 -- sleep 600"), "RUNNING")
        first = 0 if self.isolates("amd") else 1
        self.env["HIP_VISIBLE_DEVICES"] = self.env["CUDA_VISIBLE_DEVICES"] = "7"
        self.assertCountEqual(
            self.run_job("-w amd -n 2 --gpus-per-task 1", VARIABLES),
            [f"ROCR_VISIBLE_DEVICES={first + task}" for task in (0, 1)]
            + ["HIP_VISIBLE_DEVICES=0"] * 2,
        )
        self.assertCountEqual(
            self.run_job("-w amd", VARIABLES), ["ROCR_VISIBLE_DEVICES=", "HIP_VISIBLE_DEVICES="]
        )
        if self.isolates("amd"):
            opened = self.run_job("-w amd --gres gpu:1", OPEN_DEVICES)
            self.assertEqual(opened, ["renderD129", "kfd"])

    def test_mig_instances_appear_after_the_worker_has_started(self) -> None:
        self.start_worker("nvidia")
        self.assertEqual(self.host("nvidia")["gres"], {})
        waiting = self.submit("--wait-for-hosts --gres gpu:1g.20gb:1 -- sleep 600")
        as_root(NVIDIA)
        wait_until("the GPUs", lambda: self.host("nvidia")["gres"])
        self.assertEqual(self.host("nvidia")["gres"], {"gpu:1g.20gb": 4, "gpu:a100": 1})
        self.wait_for_state(waiting, "RUNNING")
        self.assertCountEqual(
            self.run_job("-n 2 --gpus-per-task 1g.20gb:1", VARIABLES),
            [
                "CUDA_VISIBLE_DEVICES=MIG-a45882f0-9215-5733-a0c1-49286ab31cb5",
                "CUDA_VISIBLE_DEVICES=MIG-f00d722c-f4e1-52c9-aa31-750441ae1bfe",
            ],
        )
        self.assertEqual(
            self.run_job("--gres gpu:a100:1", VARIABLES),
            ["CUDA_VISIBLE_DEVICES=GPU-d8594bd4-0fc3-8595-e355-7c98138f3b95"],
        )
        if self.isolates("nvidia"):
            opened = self.run_job("--gres gpu:1g.20gb:1", OPEN_DEVICES)
            self.assertEqual(opened, ["nvidia-cap3", "nvidia-cap4", "nvidia1"])


if __name__ == "__main__":
    machine.main()
