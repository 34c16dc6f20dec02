"""Checks of `xce join`, `xce doctor` and the package with Slurm's command names."""

import json

from deploy import INSTALL_TIMEOUT_S, as_user
from host import SETTINGS, SHARED, Host, expect, expect_in

# A second machine: a network namespace at the other end of a veth pair.
OTHER_MACHINE = """
ip netns add other
ip link add to-other type veth peer name card netns other
ip address add 10.79.0.1/24 dev to-other
ip link set to-other up
ip -n other address add 10.79.0.2/24 dev card
ip -n other link set card up
mkdir -p /etc/netns/other
echo '10.79.0.1 ctl1' > /etc/netns/other/hosts
"""
# The faults that a site can bring back with overrides. No daemon needs a restart to show them.
OVERRIDES = """
mkdir -p /run/systemd/system/xce-worker.service.d /run/systemd/logind.conf.d
printf '[Service]\\nLimitMEMLOCK=8M\\nOOMScoreAdjust=0\\n' \
  > /run/systemd/system/xce-worker.service.d/check.conf
printf '[Login]\\nRemoveIPC=yes\\n' > /run/systemd/logind.conf.d/zz-check.conf
echo 'nas:/data /data nfs noauto 0 0' >> /etc/fstab
printf '@include common-session\\n' > /etc/pam.d/xce-check
"""
NO_OVERRIDES = """
rm -f /run/systemd/system/xce-worker.service.d/check.conf /run/systemd/logind.conf.d/zz-check.conf
rmdir --ignore-fail-on-non-empty /run/systemd/system/xce-worker.service.d
rm -f /etc/pam.d/xce-check
sed -i '/^nas:/d' /etc/fstab
"""
RELOAD = "systemctl daemon-reload; systemctl restart systemd-logind"
FAKE_SLURM = """
mkdir -p slurm-client/DEBIAN
printf 'Package: slurm-client\\nVersion: 1\\nArchitecture: all\\n' > slurm-client/DEBIAN/control
dpkg-deb -Znone --build slurm-client
"""


def _doctor(host: Host, user: str = "root") -> tuple[int, list[str]]:
    """Returns the exit code and the checks that complain. The machine has no time server."""
    code, output = host.machine.attempt(as_user(user, "xce doctor --json --deadline 120"))
    expect_in('"findings"', output)
    findings = json.loads(output[output.index("{") :])["findings"]
    return code, sorted({each["check"] for each in findings if each["fix"]} - {"clock"})


def complaints(host: Host, check: str) -> str:
    """Returns what one check of `xce doctor` finds wrong."""
    output = host.machine.attempt("xce doctor --local --json")[1]
    findings = json.loads(output[output.index("{") :])["findings"]
    expect_in(check, " ".join(each["check"] for each in findings))
    return "; ".join(each["message"] for each in findings if each["check"] == check and each["fix"])


def installer_hosts_file(host: Host) -> None:
    """Other machines reach a controller whose name resolves to 127.0.1.1."""
    expect_in("127.0.1.1", host.sh("getent hosts ctl1"))
    try:
        host.sh(OTHER_MACHINE)
        expect_in("ctl1", host.sh("ip netns exec other xce hosts"))
    finally:
        host.sh("ip netns delete other; rm -rf /etc/netns")


def join_again(host: Host) -> None:
    """Joining again keeps the controller's settings on a machine that is also a worker."""
    host.sh("xce pki token --login again.xce")
    code, output = host.machine.attempt("xce join again.xce")
    expect(code != 0, True)
    expect_in("has a [worker] table", output)
    host.sh("xce pki revoke /etc/xce/authority --role worker --name ctl1")
    host.sh("xce join --again again.xce; systemctl restart xce-controller")
    expect(host.sh(f"grep '^\\[' {SETTINGS}").split(), ["[worker]", "[controller]", "[scheduler]"])
    host.configure()
    expect(host.run("echo ran"), "ran")


def doctor(host: Host) -> None:
    """`xce doctor` accepts the deployed machine, and finds faults that are then introduced."""
    host.configure(cpus=None)
    host.wait_for_state("UP")
    host.sh("systemctl start systemd-logind")
    expect(_doctor(host), (0, []))
    try:
        host.write_settings({"pam": "xce-check", "cgroup": "none"})
        host.sh(OVERRIDES + RELOAD)
        found = ["boot-order", "cgroups", "logout", "memory", "pam", "ulimits"]
        expect(_doctor(host, "ann"), (1, found))
    finally:
        host.write_settings({})
        host.sh(NO_OVERRIDES + RELOAD)


def next_start(host: Host) -> None:
    """`xce doctor` finds a mistyped setting and a key that its daemon cannot read."""
    key = "/etc/xce/pki/controller.key"
    expect(complaints(host, "next-start"), "")
    try:
        host.write_settings({"cpu": 4})
        host.sh(f"chown root {key}")
        found = complaints(host, "next-start")
        expect_in("has no setting 'cpu'", found)
        expect_in(key, found)
    finally:
        host.write_settings({})
        host.sh(f"chown xce-controller {key}")


def slurm_compat(host: Host) -> None:
    """With xce-slurm-compat, sbatch and srun work without an environment, and Slurm is refused."""
    host.configure()
    host.sh("dpkg --install xce-slurm_*.deb xce-slurm-compat_*.deb", INSTALL_TIMEOUT_S)
    try:
        submit = f"env -i /bin/sh -c \"sbatch -W --mem=64 -o {SHARED}/bare --wrap 'srun id -un'\""
        host.sh(as_user("ann", submit))
        expect(host.sh(f"cat {SHARED}/bare"), "ann")
        host.sh(FAKE_SLURM)
        expect_in("conflicts with", host.machine.attempt("dpkg --install slurm-client.deb")[1])
    finally:
        host.sh("dpkg --purge xce-slurm-compat slurm-client", INSTALL_TIMEOUT_S)
    host.sh("[ ! -L /usr/bin/sbatch ]")
