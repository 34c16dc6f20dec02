#!/usr/bin/env python3
"""Runs xce_gpu_health on recorded output of nvidia-smi and on a copy of the layout of sysfs."""

import pathlib
import re
import subprocess
import tempfile
import unittest

HERE = pathlib.Path(__file__).absolute().parent
A100 = (HERE / "testdata/a100.xml").read_text()
T4 = (HERE / "testdata/t4.xml").read_text()


def changed(xml: str, element: str, value: str, after: str = "") -> str:
    """Sets the first `element` that follows the text `after`."""
    begin = xml.index(f"<{element}>", xml.index(after)) + len(element) + 2
    return xml[:begin] + value + xml[xml.index(f"</{element}>", begin) :]


def remapped(pending: str, failure: str) -> str:
    rows = (
        f"\n<remapped_row_pending>{pending}</remapped_row_pending>"
        f"\n<remapped_row_failure>{failure}</remapped_row_failure>\n"
    )
    return changed(A100, "remapped_rows", rows)


def added(*lines: str) -> str:
    return A100.replace("</gpu>", "\n".join([*lines, "</gpu>"]))


def recovery(action: str) -> str:
    return added(f"<gpu_recovery_action>{action}</gpu_recovery_action>")


def fabric(state: str, status: str) -> str:
    return added("<fabric>", f"<state>{state}</state>", f"<status>{status}</status>", "</fabric>")


class GpuHealthTest(unittest.TestCase):
    programs = pathlib.Path("/usr/bin")

    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.devices = 0

    def add_device(self, vendor: str, pci_class: str, driver: str) -> pathlib.Path:
        self.devices += 1
        device = self.root / f"sys/bus/pci/devices/0000:0{self.devices}:00.0"
        device.mkdir(parents=True)
        (device / "vendor").write_text(vendor + "\n")
        (device / "class").write_text(pci_class + "\n")
        if driver:
            (device / "driver").symlink_to(f"../../../bus/pci/drivers/{driver}")
        return device

    def add_amd(self) -> pathlib.Path:
        device = self.add_device("0x1002", "0x120000", "amdgpu")
        for name, text in {
            "ras/umc_err_count": "ue: 0\nce: 12\n",
            "ras/aca_gfx": "ue: 0\nce: 4\nde: 0\n",
            "ras/gpu_vram_bad_pages": "0x027f5d43 : 0x00001000 : R\n",
            "hwmon/hwmon3/temp2_input": "45000\n",
            "hwmon/hwmon3/temp2_crit": "100000\n",
        }.items():
            (device / name).parent.mkdir(parents=True, exist_ok=True)
            (device / name).write_text(text)
        return device

    def check(
        self, smi_output: str = "", smi_code: int = 0, smi_dir: str = "", option: str = ""
    ) -> tuple[int, str]:
        (self.root / "output").write_text(smi_output)
        smi = self.root / smi_dir / "nvidia-smi"
        smi.parent.mkdir(parents=True, exist_ok=True)
        smi.write_text(f"#!/bin/sh\ncat {self.root}/output\nexit {smi_code}\n")
        smi.chmod(0o755)
        env = {"PATH": f"{self.root}:{self.programs}", "XCE_GPU_HEALTH_ROOT": str(self.root)}
        # The check can write no file, as if jobs had filled /tmp and /dev/shm.
        command = ["sh", "-c", f'ulimit -f 0; exec "$0" {option}', str(HERE / "xce_gpu_health")]
        done = subprocess.run(command, env=env, capture_output=True, text=True)
        self.assertEqual(done.stderr, "")
        return done.returncode, done.stdout.strip()

    def test_ignores_devices_that_jobs_cannot_use(self) -> None:
        self.add_device("0x10de", "0x030200", "vfio-pci")
        self.add_device("0x10de", "0x040300", "snd_hda_intel")
        self.add_device("0x1002", "0x030000", "radeon")
        self.assertEqual(self.check(smi_code=9), (0, "0 NVIDIA and 0 AMD GPUs are healthy"))

    def test_passes_healthy_gpus(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        self.add_amd()
        for xml in [
            A100,
            T4,
            remapped("No", "No"),
            fabric("Completed", "Success"),
            fabric("N/A", "N/A"),
            recovery("None"),
            added("<fabric>N/A</fabric>", "<status>Other</status>"),
            changed(A100, "dram_correctable", "7"),
            changed(A100, "dram_uncorrectable", "2", after="<aggregate>"),
            changed(A100, "clocks_event_reason_sw_power_cap", "Active"),
        ]:
            self.assertEqual(self.check(xml), (0, "1 NVIDIA and 1 AMD GPUs are healthy"))

    def test_names_each_nvidia_fault(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        for xml, reason in [
            (changed(A100, "dram_uncorrectable", "2"), "ECC errors (dram_uncorrectable 2)"),
            (changed(T4, "sram_uncorrectable", "1"), "ECC errors (sram_uncorrectable 1)"),
            (remapped("No", "Yes"), "00000000:01:00.0: row remapping failed"),
            (remapped("Yes", "Yes"), "pending\nGPU 00000000:01:00.0: row remapping failed"),
            (changed(A100, "reset_required", "Yes"), "needs a reset"),
            (recovery("Reset"), "needs recovery (Reset)"),
            (recovery("Reboot"), "needs recovery (Reboot)"),
            (recovery("Drain P2P"), "needs recovery (Drain P2P)"),
        ]:
            with self.subTest(reason):
                code, line = self.check(xml)
                self.assertEqual(code, 3)
                self.assertTrue(line.startswith("GPU 0000") and line.endswith(reason), line)
                self.assertNotIn("warning", line.splitlines()[-1])

    def test_whole_host_reports_the_faults_of_single_gpus_in_one_line_with_code_1(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        self.assertEqual(self.check(A100, option="--whole-host")[0], 0)
        self.assertEqual(
            self.check(remapped("Yes", "Yes"), option="--whole-host"),
            (1, "GPU 00000000:01:00.0: warning: row remapping is pending, and 1 more"),
        )
        self.assertEqual(self.check(A100, option="--whole 2>&1")[0], 2)

    def test_only_warns_if_running_programs_can_continue(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        for xml, reason in [
            (remapped("Yes", "No"), "row remapping is pending"),
            (changed(T4, "pending_retirement", "Yes"), "page retirement is pending"),
            (changed(T4, "clocks_throttle_reason_hw_thermal_slowdown", "Active"), "slowdown"),
            (added("<sram_threshold_exceeded>Yes</sram_threshold_exceeded>"), "SRAM errors"),
            (added("<channel_repair_pending>Yes</channel_repair_pending>"), "repair is pending"),
            (added("<tpc_repair_pending>Yes</tpc_repair_pending>"), "TPC repair is pending"),
            (added("<drain_and_reset_recommended>Yes</drain_and_reset_recommended>"), "is idle"),
            (recovery("Drain and Reset"), "needs recovery (Drain and Reset)"),
            (recovery("Recover IMEX Domain"), "needs recovery (Recover IMEX Domain)"),
        ]:
            with self.subTest(reason):
                code, line = self.check(xml)
                self.assertEqual(code, 3)
                self.assertRegex(line, rf"^GPU \S+: warning: .*{re.escape(reason)}$")

    def test_only_warns_of_memory_errors_that_the_driver_has_contained(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        drains = changed(A100, "drain_and_reset_recommended", "Yes")
        for xml in (drains, recovery("Drain and Reset")):
            code, lines = self.check(changed(xml, "dram_uncorrectable", "1"))
            self.assertEqual((code, lines.count(": warning: "), lines.count("GPU ")), (3, 2, 2))

    def test_names_each_fault_of_the_whole_host(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        for xml, reason in [
            (changed(A100, "clocks_event_reason_hw_power_brake_slowdown", "Active"), "brake"),
            (fabric("In Progress", "N/A"), "fabric is not ready (In Progress)"),
            (fabric("Not Started", "N/A"), "fabric is not ready (Not Started)"),
            (fabric("Completed", "Timeout"), "fabric is not ready (Timeout)"),
            (changed(fabric("Not Started", "N/A"), "reset_required", "Yes"), "), and 1 more"),
            ("not XML", "nvidia-smi reports 0 of 1 GPUs"),
        ]:
            with self.subTest(reason):
                code, line = self.check(xml)
                self.assertEqual(code, 1)
                self.assertTrue(line.endswith(reason), line)

    def test_reads_a_report_that_is_larger_than_a_pipe(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        clocks = ["<supported_graphics_clock>210 MHz</supported_graphics_clock>"] * 5000
        code, line = self.check(added(*clocks, "<reset_required>Yes</reset_required>"))
        self.assertEqual((code, line.partition(": ")[2]), (3, "needs a reset"))

    def test_reports_a_gpu_that_left_the_bus(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        self.add_device("0x10de", "0x030200", "")
        self.assertEqual(self.check(A100), (3, "GPU 0000:02:00.0: nvidia-smi does not list it"))
        lost = "Unable to determine the device handle for GPU 0000:02:00.0: GPU is lost."
        self.assertEqual(self.check(lost, 15), (3, "GPU 0000:02:00.0: nvidia-smi cannot reach it"))
        self.assertEqual(self.check("No driver", 9), (1, "nvidia-smi exited with 9: No driver"))

    def test_a_pod_checks_only_its_own_gpus(self) -> None:
        for minor in range(2):
            bus = self.add_device("0x10de", "0x030200", "nvidia").name
            about = self.root / f"proc/driver/nvidia/gpus/{bus}/information"
            about.parent.mkdir(parents=True)
            about.write_text(f"Device Minor: \t {minor}\n")
        (self.add_amd() / "drm/renderD128").mkdir(parents=True)
        self.add_device("0x1002", "0x120000", "")
        (self.root / "dev/dri").mkdir(parents=True)
        (self.root / "dev/termination-log").touch()
        self.assertEqual(self.check(smi_code=127), (0, "0 NVIDIA and 0 AMD GPUs are healthy"))
        (self.root / "dev/nvidia0").touch()
        (self.root / "dev/dri/renderD128").touch()
        self.assertEqual(self.check(A100), (0, "1 NVIDIA and 1 AMD GPUs are healthy"))
        (self.root / "dev/nvidia1").touch()
        self.assertEqual(self.check(A100), (3, "GPU 0000:02:00.0: nvidia-smi does not list it"))

    def test_finds_nvidia_smi_where_gke_mounts_it(self) -> None:
        self.programs = self.root / "programs"  # without the real one, which would come first
        self.programs.mkdir()
        for program in set(pathlib.Path("/usr/bin").iterdir()) - {
            pathlib.Path("/usr/bin/nvidia-smi")
        }:
            (self.programs / program.name).symlink_to(program)
        self.add_device("0x10de", "0x030200", "nvidia")
        self.assertEqual(self.check(A100, smi_dir="usr/local/nvidia/bin")[0], 0)

    def test_starts_no_nvidia_smi_while_one_is_stuck(self) -> None:
        self.add_device("0x10de", "0x030200", "nvidia")
        status = self.root / "proc/77/status"
        status.parent.mkdir(parents=True)
        status.write_text("Name:\tnvidia-smi\nShdPnd:\t0000000000004000\n")
        self.assertEqual(self.check(T4)[0], 0)
        status.write_text("Name:\tnvidia-smi\nShdPnd:\t0000000000004100\n")
        self.assertEqual(self.check(T4), (1, "an earlier nvidia-smi cannot be killed"))

    def test_names_each_amd_fault(self) -> None:
        device = self.add_amd()
        unretired = "warning: bad memory pages are not retired"
        for name, text, reason in [
            ("ras/umc_err_count", "ue: 3\nce: 0\n", "uncorrectable errors (umc 3)"),
            ("ras/aca_gfx", "ue: 2\nce: 0\nde: 0\n", "uncorrectable errors (gfx 2)"),
            ("ras/gpu_vram_bad_pages", "0x00000002 : 0x00001000 : P\n", unretired),
            ("ras/gpu_vram_bad_pages", "0x00000002 : 0x00001000 : F\n", unretired),
            ("hwmon/hwmon3/temp2_input", "101000\n", "warning: critical temperature (101 C)"),
        ]:
            healthy = (device / name).read_text()
            (device / name).write_text(text)
            self.assertEqual(self.check(), (3, f"GPU 0000:01:00.0: {reason}"))
            (device / name).write_text(healthy)

    def test_reports_an_amd_accelerator_without_a_driver(self) -> None:
        self.add_device("0x1002", "0x120000", "")
        self.assertEqual(self.check(), (3, "GPU 0000:01:00.0: no driver is bound"))


if __name__ == "__main__":
    unittest.main()
