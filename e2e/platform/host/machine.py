"""A QEMU virtual machine, by default without a network device, emulated on one core of the host.

Commands reach it through a virtual serial port (guest/agent.sh), and files through a second disk
that holds a tar archive.
"""

import base64
import os
import secrets
import select
import signal
import socket
import subprocess
import sys
import tarfile
from collections.abc import Iterable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "e2e/framework"))
from waiting import Waiter

# All limits are generous: emulation on a busy machine is a hundred times slower than hardware.
COMMAND_TIMEOUT_S = 300
BOOT_TIMEOUT_S = 900
# These two are in the machine's own time.
CONDITION_TIMEOUT_S = 300
POLL_S = 3
TRANSFER_DISK_BYTES = 1 << 30
# Address randomization defeats QEMU's cache of translated code and triples the boot time. The
# second CPU stays offline until a check needs it.
KERNEL_ARGUMENTS = (
    "root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps systemd.show_status=1"
    " systemd.default_timeout_start_sec=600 maxcpus=1"
)


class CheckError(Exception):
    """A command failed, or the machine did not reach the expected state."""


wait_for = Waiter(COMMAND_TIMEOUT_S, CheckError, min_pause_s=1)


class Machine:
    """The machine whose disks, sockets and console log are in the directory `work`.

    `tap` names a device to attach it to. A `large` machine has twice the memory, and is twice as
    fast by its own clock.
    """

    def __init__(self, work: Path, image: Path, tap: str = "", large: bool = False) -> None:
        self.work = work
        self.image = image
        self.nic = f"tap,ifname={tap},script=no,downscript=no,model=virtio" if tap else "none"
        self.large = large

    def pid(self) -> int | None:
        """Returns QEMU's process ID if this machine is running."""
        try:
            pid = int((self.work / "pid").read_text())
            command = Path(f"/proc/{pid}/cmdline").read_bytes()
        except (OSError, ValueError):
            return None
        return pid if bytes(self.work / "pid") in command else None

    def erase(self) -> None:
        """Powers the machine off and resets its disk to the base image."""
        self.power_off()
        create = ["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b"]
        subprocess.run([*create, self.image / "base.img", self.work / "disk.qcow2"], check=True)
        with (self.work / "transfer.img").open("wb") as transfer:
            transfer.truncate(TRANSFER_DISK_BYTES)

    def power_on(self, kernel_arguments: str = "") -> None:
        """Boots, and returns when systemd has started all units."""
        work = self.work
        command = [
            *("qemu-system-x86_64", "-accel", "tcg", "-cpu", "Nehalem,+rdrand", "-smp", "2"),
            # While the machine is busy, its clock advances by 1 or 2 ns per instruction. Leases and
            # timeouts inside it then do not depend on the host's load.
            *("-icount", "shift=0" if self.large else "shift=1"),
            *("-m", "4096" if self.large else "2048"),
            *("-nic", self.nic, "-display", "none", "-nodefaults"),
            *("-daemonize", "-pidfile", f"{work}/pid"),
            *("-kernel", f"{self.image}/vmlinuz", "-initrd", f"{self.image}/initrd"),
            *("-append", f"{KERNEL_ARGUMENTS} {kernel_arguments}"),
            *("-drive", f"file={work}/disk.qcow2,if=virtio,cache=unsafe"),
            *("-drive", f"file={work}/transfer.img,if=virtio,format=raw,readonly=on"),
            *("-chardev", f"file,id=console,path={work}/console.log,append=on"),
            *("-serial", "chardev:console", "-device", "virtio-serial"),
            *("-chardev", f"socket,id=agent,path={work}/agent,server=on,wait=off"),
            *("-device", "virtserialport,chardev=agent,name=agent"),
        ]
        subprocess.run(command, check=True)
        wait_for("the machine to boot", self._boot_id, BOOT_TIMEOUT_S)
        self.sh("systemctl is-system-running --wait || true", BOOT_TIMEOUT_S)

    def power_off(self) -> None:
        """Cuts the power."""
        if pid := self.pid():
            # QEMU locks the disk until its last thread has exited, which a pidfd reports.
            with open(os.pidfd_open(pid), "rb") as process:
                os.kill(pid, signal.SIGKILL)
                wait_for("QEMU to exit", lambda: select.select([process], [], [], 1)[0])

    def reboot(self, trigger: str = "systemctl reboot") -> None:
        """Reboots in order, and returns as soon as the machine accepts commands again."""
        before = self.sh("cat /proc/sys/kernel/random/boot_id")
        self._request(trigger, 10)
        wait_for("the reboot", lambda: self._boot_id() not in {"", before}, BOOT_TIMEOUT_S)

    def sh(self, script: str, seconds: int = COMMAND_TIMEOUT_S) -> str:
        """Runs a `bash -e` script as root and returns its output. It must succeed."""
        code, output = self.attempt(script, seconds)
        if code != 0:
            raise CheckError(f"exit code {code} from: {script}\n{output}")
        return output

    def attempt(self, script: str, seconds: int = COMMAND_TIMEOUT_S) -> tuple[int, str]:
        """Like sh(), but also returns the exit code instead of checking it."""
        reply = self._request(script, seconds)
        if reply is None:
            raise CheckError(f"the machine did not reply to: {script}")
        return reply

    def until(self, condition: str) -> None:
        """Waits until a shell command succeeds."""
        # Each request is short, because the machine's clock may be much slower than the host's.
        poll = f"until {condition}; do ((SECONDS < {POLL_S})); sleep 0.5; done"
        if not any(self.attempt(poll)[0] == 0 for _ in range(CONDITION_TIMEOUT_S // POLL_S)):
            raise CheckError(f"waited {CONDITION_TIMEOUT_S} s for {condition}")

    def copy_in(self, files: Iterable[Path], directory: str) -> None:
        """Copies files into a directory of the machine."""
        disk = self.work / "transfer.img"
        with disk.open("r+b") as raw:
            with tarfile.open(fileobj=raw, mode="w", dereference=True) as archive:
                for file in files:
                    archive.add(file, arcname=file.name)
            megabytes = raw.tell() // (1 << 20) + 1
        read = f"dd if=/dev/vdb iflag=direct bs=1M count={megabytes} status=none"
        self.sh(f"mkdir -p {directory}; {read} | tar -x --no-same-owner -C {directory}")

    def _boot_id(self) -> str:
        reply = self._request("cat /proc/sys/kernel/random/boot_id", 5)
        return reply[1] if reply and reply[0] == 0 else ""

    def _request(self, script: str, seconds: int) -> tuple[int, str] | None:
        request_id = secrets.token_hex(4).encode()
        request = b"%s %d %s\n" % (request_id, seconds, base64.b64encode(script.encode()))
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(seconds + 10)
            try:
                link.connect(str(self.work / "agent"))
                link.sendall(request)
                with link.makefile("rb") as replies:
                    for line in replies:  # replies to abandoned requests may come first
                        fields = line.rstrip(b"\n").split(b" ")
                        if fields[0] == request_id and line.endswith(b"\n"):
                            output = base64.b64decode(fields[2]).decode(errors="replace")
                            return int(fields[1]), output.strip()
            except OSError:
                pass
        return None
