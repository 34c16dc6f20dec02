"""The provider that switches machines on and off through their BMCs."""

from __future__ import annotations

import concurrent.futures
import contextlib
import re
import shutil
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar

from protocol import Instance, NoAnswer, Provider, Refusal, Report, read_text, serve

MAX_PARALLEL = 64  # as many as one start or stop can have
POLL_S = 5.0  # some BMCs crash under more frequent sessions
LAST_LOOK_S = 0.5
# Time that a stop needs besides its wait for the soft power-off.
HARD_OFF_S = 5
ADDRESS = r"[\w:][\w.:-]*"


class Ipmi(Provider):
    """Chassis power, with ipmitool. A BMC cannot store a key, so a host's name identifies it."""

    SETTINGS: ClassVar[Mapping[str, str]] = {
        "address": "Address of a host's BMC, as a pattern such as `{host}-bmc.example.org`",
        "address_file": (
            "Instead of `address`: a file with lines of the form `HOST ADDRESS [PORT]`. `#` begins"
            " a comment"
        ),
        "port": "UDP port of the BMCs. Default: 623",
        "interface": "`lanplus` or `lan`. Default: `lanplus`",
        "cipher_suite": (
            "Number of the cipher suite for `lanplus`. Set it if a BMC is slow to negotiate. "
            "Default: negotiated"
        ),
        "user": "User name on the BMCs. Required",
        "privilege": "That user's level: `administrator` or `operator`. Default: `administrator`",
        "retries": "How often a request is sent to a silent BMC, from 1 to 20. Default: 4",
        "password_file": "File whose first line is the password. Required",
        "soft_timeout": (
            "Time between the soft power-off and the hard one. 0 skips the soft one. It must be at"
            " least 6 less than the pool's provider timeout. Default: 40"
        ),
    }

    def __init__(self, request: Mapping[str, Any]) -> None:
        super().__init__(request)
        settings = self.settings
        self._pattern = settings.matching(
            "address", rf"({ADDRESS})?\{{host\}}[\w.:-]*", "an address that contains {host}", ""
        )
        address_file = settings.path("address_file", "")
        if bool(self._pattern) == bool(address_file):
            raise Refusal("exactly one of the settings 'address' and 'address_file' is required")
        self._port = settings.number("port", 623, 1, 65535)
        self._bmcs = _read_addresses(address_file, self._port) if address_file else {}
        password_file = settings.path("password_file")
        if not read_text("password_file", password_file).strip():
            raise Refusal(f"password_file '{password_file}' is empty")
        interface = settings.choice("interface", "lanplus", "lan")
        self._options = ["-I", interface, "-U", settings.text("user"), "-f", password_file]
        self._options += ["-L", settings.choice("privilege", "administrator", "operator").upper()]
        self._options += ["-R", str(settings.number("retries", 4, 1, 20))]
        if settings.text("cipher_suite", ""):
            if interface != "lanplus":
                raise Refusal("the setting 'cipher_suite' needs the interface lanplus")
            self._options += ["-C", str(settings.number("cipher_suite", 17, 0, 255))]
        self._soft_timeout_s = settings.number("soft_timeout", 40, 0, 3600)
        self.deadline.check_room("soft_timeout", self._soft_timeout_s, work_s=HARD_OFF_S)
        if not shutil.which("ipmitool"):
            raise Refusal("ipmitool is not installed")

    def start(self, instances: Sequence[Instance]) -> Sequence[Report]:
        return _in_parallel(self._start, instances)

    def stop(self, instances: Sequence[Instance]) -> Sequence[Report]:
        return _in_parallel(self._stop, instances)

    def list_all(self, instances: Sequence[Instance]) -> Sequence[Report]:
        return _in_parallel(self._list, instances)

    def _start(self, instance: Instance) -> Report:
        try:
            if self._is_on(instance.host):
                raise Refusal(f"{instance.host} is already on, and XCE did not start it")
            self.deadline.check()
        except (Refusal, NoAnswer) as error:
            return Report(instance.key, "failed", error=str(error))
        self._power(instance.host, "on")
        return Report(instance.key, "running")

    def _stop(self, instance: Instance) -> Report:
        host = instance.host
        off = not self._is_on(host)
        if not off and self._soft_timeout_s:
            with contextlib.suppress(NoAnswer):  # not every machine supports it
                self._power(host, "soft")
            off = self._await_off(host, self._soft_timeout_s, keep_s=HARD_OFF_S / 2)
        if not off:
            self._power(host, "off")
            off = self._await_off(host, HARD_OFF_S, keep_s=LAST_LOOK_S)
        return Report(instance.key, "stopped" if off else "stopping")

    def _list(self, instance: Instance) -> Report | None:
        on = self._is_on(instance.host)
        return Report(instance.key, "running", host=instance.host) if on else None

    def _await_off(self, host: str, limit_s: float, keep_s: float) -> bool:
        """Returns whether the machine is off within the limit. Leaves `keep_s` of the call."""
        end_s = time.monotonic() + min(limit_s, self.deadline.left_s() - keep_s)
        while True:
            with contextlib.suppress(NoAnswer):  # a BMC may be silent while its host shuts down
                if not self._is_on(host):
                    return True
            if (left_s := end_s - time.monotonic()) <= 0:
                return False
            time.sleep(min(POLL_S, left_s))

    def _is_on(self, host: str) -> bool:
        status = self._power(host, "status").strip()
        if status not in ("Chassis Power is on", "Chassis Power is off"):
            raise NoAnswer(f"{host}: unexpected output of ipmitool: {status}")
        return status.endswith("on")

    def _power(self, host: str, action: str) -> str:
        if self._pattern:
            address, port = self._pattern.replace("{host}", host), self._port
        elif host in self._bmcs:
            address, port = self._bmcs[host]
        else:
            raise Refusal(f"{host} is not in address_file")
        command = ["ipmitool", "-H", address, "-p", str(port), *self._options]
        try:
            return self.deadline.run([*command, "chassis", "power", action])
        except NoAnswer as error:
            raise NoAnswer(f"BMC {address} of {host}: {error}") from None


def _read_addresses(path: str, default_port: int) -> dict[str, tuple[str, int]]:
    """Returns each host's address and port, from lines of the form HOST ADDRESS [PORT]."""
    bmcs: dict[str, tuple[str, int]] = {}
    used = set()
    for number, line in enumerate(read_text("address_file", path).splitlines(), 1):
        if not (text := line.partition("#")[0].strip()):
            continue
        match = re.fullmatch(rf"(\S+)\s+({ADDRESS})(?:\s+([0-9]{{1,5}}))?", text)
        if not match or not 0 < (port := int(match[3] or default_port)) < 65536:
            raise Refusal(f"{path}:{number}: expected HOST ADDRESS [PORT]")
        if match[1] in bmcs or (match[2], port) in used:
            raise Refusal(f"{path}:{number}: this host or this BMC is listed twice")
        bmcs[match[1]] = (match[2], port)
        used.add((match[2], port))
    return bmcs


def _in_parallel(
    act: Callable[[Instance], Report | None], instances: Sequence[Instance]
) -> list[Report]:
    def guarded(instance: Instance) -> Report | None:
        try:
            return act(instance)
        except (Refusal, NoAnswer) as error:
            return Report(instance.key, "unknown", error=str(error))

    with concurrent.futures.ThreadPoolExecutor(MAX_PARALLEL) as threads:
        return [report for report in threads.map(guarded, instances) if report]


if __name__ == "__main__":
    serve(Ipmi)
