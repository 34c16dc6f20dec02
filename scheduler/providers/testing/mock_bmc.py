"""A BMC, which is Debian's ipmi_sim with a script as its chassis."""

import os
import socket
import subprocess

from calls import free_port, lines_of, new_folder, wait_for, write_script

USER, PASSWORD = "xce", "bmc-secret"
CONFIG = """
name "bmc"
set_working_mc 0x20
startlan 1
  addr {address} {port}
  priv_limit admin
  allowed_auths_admin md5
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "{folder}/chassis"
user 2 true "{user}" "{password}" admin 10 md5
"""
COMMANDS = """
mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
"""
CHASSIS = """
cd {folder}
off() {{ {on_off}; rm -f on; }}
[ "$1" = get ] || echo "$2 $3" >>log
case $* in
  'get power') [ -e on ] && echo power:1 || echo power:0 ;;
  'set power 1') touch on; {on_on} ;;
  'set power 0') off ;;
  'set shutdown 1') [ -e hung ] || off ;;
esac
"""

# On a busy machine ipmi_sim answers late, and ipmitool would repeat its request or give up.
PATIENT = """
[ -z "$(ss -Hlun "sport = :$4")" ] || set -- "$@" -N 10
exec /usr/bin/ipmitool "$@"
"""
IPMITOOL = write_script(new_folder() / "ipmitool", PATIENT)
os.environ["PATH"] = f"{os.path.dirname(IPMITOOL)}:{os.environ['PATH']}"


class Bmc:
    """The machine is on while `on` exists, and ignores a soft power-off while `hung` exists."""

    def __init__(self, address="127.0.0.1", port=None, on_on=":", on_off=":"):
        self.address, self.port = address, port or free_port(socket.SOCK_DGRAM)
        self.folder = folder = new_folder()
        self.on, self.hung = folder / "on", folder / "hung"
        config = CONFIG.format(**vars(self), user=USER, password=PASSWORD)
        (folder / "lan.conf").write_text(config)
        (folder / "commands").write_text(COMMANDS)
        write_script(folder / "chassis", CHASSIS.format(folder=folder, on_on=on_on, on_off=on_off))
        self._process = subprocess.Popen(
            ["ipmi_sim", "-n", "-c", "lan.conf", "-f", "commands", "-s", "."], cwd=folder
        )
        listing = ["ss", "-Hlun", f"src {address}:{self.port}"]
        wait_for("ipmi_sim listens", lambda: subprocess.check_output(listing))

    def commands(self):
        """Returns the commands that changed the power, such as "power 1" and "shutdown 1"."""
        return lines_of(self.folder / "log")

    def close(self):
        self._process.kill()
        self._process.wait()
