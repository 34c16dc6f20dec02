"""Follows a page literally: runs its lines "HOST# COMMAND" and "USER@HOST$ COMMAND", one after the other.

Each host is a network, a name and a copy of this machine's files that only it changes, with XCE installed. Packages have
their own test, so apt does nothing here; systemctl starts a unit's program as the unit's user, and scp copies between hosts.
"""
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from itertools import dropwhile

LINE = re.compile(r"(?:(\w+)@)?(\w+)[#$] (.+)")
LIMIT_S = 90

SYSTEMCTL = r"""#!/bin/bash
# systemctl start|stop|restart UNIT...
[[ $1 = *start || $1 = stop ]] || exit 0
for unit in "${@:2}"; do
  [[ $unit != xce-backup* ]] || continue
  old=$(cat /run/$unit 2> /dev/null) && kill "$old" && while [ -e "/proc/$old/exe" ]; do sleep 0.05; done
  rm -f /run/$unit
  [ "$1" != stop ] || continue
  said() { sed -n "s/^$1=//p" /usr/lib/systemd/system/$unit.service; }
  user=$(said User)
  state=$(said StateDirectory)
  mode=$(said StateDirectoryMode)
  [ -z "$state" ] || install -d -o "${user:-root}" -m "${mode:-0755}" "/var/lib/$state"
  python3 /usr/local/sbin/start_unit.py $unit setpriv --reuid "${user:-root}" --regid "${user:-root}" --init-groups $(said ExecStart) || exit
done
"""


def run(command, **more):
    return subprocess.run(command, check=True, **more)


class Host:
    def __init__(self, name, number, scratch, names):
        self.name, self.root = name, f"{scratch}/{name}/root"
        for part in ("root", "changes", "work"):
            os.makedirs(f"{scratch}/{name}/{part}")
        layers = f"lowerdir={scratch}/installed:/,upperdir={scratch}/{name}/changes,workdir={scratch}/{name}/work"
        run(["mount", "-t", "overlay", "overlay", "-o", layers, self.root])
        shutil.rmtree(f"{self.root}/var/lib/xce", ignore_errors=True)  # hides the machine's own
        for folder in ("proc", "dev", "sys"):
            run(["mount", "--rbind", f"/{folder}", f"{self.root}/{folder}"])
        for folder in ("run", "tmp"):
            run(["mount", "-t", "tmpfs", "none", f"{self.root}/{folder}"])
        os.chmod(f"{self.root}/tmp", 0o1777)
        others = "".join(f"10.78.0.{n} {each}\n" for each, n in names.items() if each != name)
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n{others}")  # as Debian's installer writes it
        self.write("/usr/local/sbin/systemctl", SYSTEMCTL, 0o755)
        shutil.copy(f"{os.path.dirname(__file__)}/start_unit.py", f"{self.root}/usr/local/sbin")
        self.write("/usr/local/sbin/apt", "#!/bin/sh\n", 0o755)
        shutil.rmtree(f"{self.root}/etc/xce", ignore_errors=True)
        # It keeps the namespaces.
        self.holder = subprocess.Popen(["unshare", "--net", "--uts", "sh", "-c", f"hostname {name}; echo; exec sleep infinity"],
                                       stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        run(["ip", "link", "add", f"to-{name}", "type", "veth", "peer", "name", "card", "netns", str(self.holder.pid)])
        run(["ip", "link", "set", f"to-{name}", "master", "switch", "up"])
        self.run(f"ip link set lo up; ip addr add 10.78.0.{number}/24 dev card; ip link set card up; "
                 "systemd-sysusers; for user in ann bob; do id $user || useradd --create-home --shell /bin/bash $user; done")

    def write(self, path, text, mode=0o644):
        path = self.root + path
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if os.path.lexists(path):
            os.unlink(path)  # a link would lead out of the host
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, mode)

    def run(self, command, user="root"):
        shell = ["bash", "-c", f"cd ~ || exit; {command}"]
        home = "/root" if user == "root" else f"/home/{user}"
        who = ["env", "-i", f"HOME={home}", f"USER={user}", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]
        # OpenSSL's defaults: five hosts share the CPUs, and a site may configure a slow key exchange.
        who.append("OPENSSL_CONF=/dev/null")
        if user != "root":
            who = ["setpriv", "--reuid", user, "--regid", user, "--init-groups", *who]
        done = subprocess.run(["nsenter", f"--net=/proc/{self.holder.pid}/ns/net", f"--uts=/proc/{self.holder.pid}/ns/uts",
                               "chroot", self.root, *who, *shell],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S)
        return done.returncode, done.stdout

    def logs(self):
        for name in sorted(os.listdir(f"{self.root}/var/log")):
            if name.startswith("xce-"):
                with open(f"{self.root}/var/log/{name}", encoding="utf-8", errors="replace") as file:
                    yield f"---- {self.name} {name}\n" + "".join(file.readlines()[-15:])


class Site:
    def __init__(self, names):
        scratch = f"{os.environ['TEST_TMPDIR']}/hosts"
        os.makedirs(scratch)
        run(["mount", "-t", "tmpfs", "none", scratch])  # layers of an overlay may not lie in one another
        run(["tools/install.sh", "--built", os.environ.get("BUILT", "."), "--destdir", f"{scratch}/installed", "/usr"])
        run(["ip", "link", "add", "switch", "type", "bridge"])
        run(["ip", "link", "set", "switch", "up"])
        numbers = {name: 11 + i for i, name in enumerate(names)}
        self.hosts = {name: Host(name, number, scratch, numbers) for name, number in numbers.items()}

    def fail(self, why):
        for host in self.hosts.values():
            print("\n".join(host.logs()))
        sys.exit(f"production: {why}")

    def do(self, user, name, command):
        print(f"{user}@{name}: {command}", flush=True)
        host, words = self.hosts[name], shlex.split(command)
        if words[0] == "scp":
            shutil.copy(f"{host.root}/root/{words[1]}", f"{self.hosts[words[2].rstrip(':')].root}/root/")
            return ""
        code, said = host.run(command, user)
        print(said, flush=True)
        if code != 0:
            self.fail(f"'{command}' on {name} ended with {code}: {said}")
        return said

    def refuses(self, words, user, name, command):
        code, said = self.hosts[name].run(command, user)
        if code == 0 or words not in said:
            self.fail(f"'{command}' of {user} on {name} was not refused with '{words}': {said}")

    def until(self, words, user, name, command):
        end = time.monotonic() + LIMIT_S
        while words not in (said := self.hosts[name].run(command, user)[1]):
            if time.monotonic() > end:
                self.fail(f"'{command}' on {name} never said '{words}': {said}")
            time.sleep(0.2)


def try_people(site):
    """What the word of a host is worth. Root on node2, which is no login host, is as good as a thief."""
    assert "bob" in site.do("bob", "node1", "xce run -- id -un").split()
    held = site.do("ann", "node1", "xce submit --quiet --hold -- echo secret").split()[-1]
    assert "secret" in site.do("ann", "node1", f"xce job {held}")
    site.refuses("belongs to ann", "bob", "node1", f"xce kill {held}")
    site.refuses("root", "root", "node1", f"xce kill {held}")
    site.refuses("root", "root", "node1", "xce cluster backup all")
    site.refuses("root", "root", "node1", "xce login")
    assert "secret" not in site.do("ann", "node2", f"xce job {held}")
    site.refuses("login_hosts", "ann", "node2", f"xce kill {held}")
    site.refuses("login_hosts", "ann", "node2", "xce login")
    site.until("node2", "ann", "node2", "xce hosts")
    site.do("ann", "node1", f"xce run --hosts node2 -- xce kill {held}")  # a job has its user's rights
    # A job's command outlasts a stop of the certificate service.
    script = "touch began; until [ -e go ]; do sleep 0.1; done; touch asking; xce hosts && touch answered"
    site.do("bob", "node1", f"xce submit --hosts node1 -- sh -c '{script}'")
    site.until("began", "bob", "node1", "ls")
    site.do("root", "node1", "kill -9 $(cat /run/xce-certificates); rm -r /run/xce /run/xce-certificates")
    site.do("bob", "node1", "touch go")
    site.until("asking", "bob", "node1", "ls")
    site.refuses("can authenticate you", "bob", "node1", "xce jobs")
    site.do("root", "node1", "systemctl restart xce-certificates")
    site.until("answered", "bob", "node1", "ls")
    # Nobody depends on the machine of the authority.
    site.do("root", "ctl1", "kill -9 $(cat /run/xce-controller /run/xce-certificates)")
    site.do("bob", "node1", "xce login >token && xce run -- true")
    site.do("root", "ctl1", "systemctl restart xce-controller xce-certificates")


def try_login_limit(site):
    """The certificate service reads max_login_hours from the settings file."""
    site.until("between 1 and 12;", "ann", "ctl1", "xce login --hours 13")
    for name in ("ctl1", "ctl2", "ctl3"):
        site.do("root", name, """sed -i '1i max_login_hours = "48"' /etc/xce/xce.toml""")
        site.do("root", name, "systemctl restart xce-certificates")
        site.until("between 1 and 48;", "ann", name, "xce login --hours 49")
    site.until("granted", "ann", "ctl1", "xce login --hours 48 >token && echo granted")


def try_munge(site):
    """On a machine without XCE's voucher."""
    assert shutil.which("munged"), "munge is not installed"
    site.do("root", "node2", "mv /run/xce /run/xce-away")
    site.refuses("can authenticate you", "bob", "node2", "xce jobs")
    for name in ("node2", "ctl3"):
        site.do("root", name, "mkdir /run/munge; umask 077; seq 100 >/run/key; munged --force --key-file /run/key --log-file /run/munge/log")
    assert "bob" in site.do("bob", "node2", "xce run -- id -un").split()
    site.refuses("root", "root", "node2", "xce drain node1")


def try_two_roles(site):
    """A controller's machine becomes a worker, too, and both daemons start from the combined settings."""
    site.do("root", "ctl1", "scp worker.xce ctl2:")
    site.do("root", "ctl2", "xce join worker.xce")
    site.do("root", "ctl2", "systemctl restart xce-controller")
    assert "ctl2" in site.do("ann", "ctl1", "xce run --hosts ctl2 -- hostname").split()
    site.until("ok       controllers", "root", "ctl2", "xce doctor")
    site.refuses("has a [worker] table", "root", "ctl2", "xce join worker.xce")
    site.refuses("67108864", "root", "ctl2", "xce join /dev/zero")


def try_new_authority(site):
    """Requests and a step go on while the authority is replaced, and the old one is worthless afterwards."""
    replace = "xce pki replace /etc/xce/authority"
    site.do("root", "ctl1", "cp -r /etc/xce/authority stolen && xce pki issue stolen --role user --name root")
    thief = "xce --tls-ca /etc/xce/pki/ca.crt --tls-cert stolen/user-root.crt --tls-key stolen/user-root.key jobs"
    site.do("root", "ctl1", thief)
    loads = {"node1": "xce run -- true", "ctl3": 'curl -sSf -H "Authorization: Bearer $(xce login)" localhost:9980/api/v1/hosts'}
    for name, request in loads.items():
        site.do("ann", name, f"(until [ -e stop ]; do {request}; echo ended $?; done; echo stopped) >load 2>&1 &")
    step = "xce run -- sh -c 'echo began; until [ -e /tmp/stop ]; do sleep 0.1; done'"
    site.do("bob", "node1", f"({step}; echo ended $?) >load 2>&1 &")
    site.until("began", "bob", "node1", "cat load")
    joins = "grep -c 'xcecd ready' /var/log/xce-worker.log"
    joined = int(site.do("root", "node2", joins))
    for action in ("begin", "switch", "finish"):
        site.do("root", "ctl1", f"{replace} {action}")
        for name in site.hosts:
            if name == "node2" and action != "finish":
                site.refuses("worker node2", "root", "ctl1", f"{replace} {'switch' if action == 'begin' else 'finish'}")
            site.do("root", name, "xce pki renew")
        for name in loads:
            count = int(site.do("ann", name, "grep -c ^ended load; true"))
            site.until("yes", "ann", name, f"[ $(grep -c ^ended load) -gt {count + 2} ] && echo yes")
    site.until("not accept", "root", "ctl1", thief)
    site.until("yes", "root", "node2", f"[ $({joins}) -gt {joined} ] && echo yes")  # its old connection was closed
    site.do("ann", "ctl1", "xce run -- true")
    for name in site.hosts:
        site.do("root", name, "touch /tmp/stop ~ann/stop")
    site.until("ended 0", "bob", "node1", "cat load")
    for name in loads:
        site.until("stopped", "ann", name, "tail -n 1 load")
        site.do("ann", name, "! grep -B 2 'ended [^0]' load")
    for name in ("node1", "node2"):
        site.do("ann", "ctl1", f"xce run --hosts {name} -- true")
    site.do("root", "ctl3", "systemctl restart xce-controller xce-scheduler xce-certificates")
    site.until("ok       controllers", "root", "ctl3", "xce doctor")


def commands_of(path):
    with open(path, encoding="utf-8") as page:
        return [match.groups() for line in page if (match := LINE.fullmatch(line.strip()))]


def try_rebuild(site):
    """ctl3 loses all its files, and gets its services back as controllers.md says."""
    site.do("root", "ctl3", "kill -9 $(cat /run/xce-{controller,scheduler,apiserver,certificates}); "
                            "rm -r /etc/xce /var/lib/xce /root/.config/xce /run/xce-*")
    for user, name, command in commands_of("docs/admin/controllers.md")[:-1]:
        site.do(user or "root", name, command)
    site.until("ok       controllers", "root", "ctl3", "xce doctor")
    site.do("root", "ctl3", "xce drain node2 && xce undrain node2")
    site.until('"ann"', "ann", "ctl3", 'curl -sSf -H "Authorization: Bearer $(xce login)" localhost:9980/api/v1/whoami')
    site.do("root", "ctl3", "kill -0 $(cat /run/xce-scheduler)")


def as_user(name):
    return f"xce --tls-ca /etc/xce/pki/ca.crt --tls-cert user-{name}.crt --tls-key user-{name}.key jobs"


def try_old_authority(site):
    """ctl1 loses all its files, and is rebuilt from a copy of the authority that lacks two certificates and a revocation."""
    pki = "/etc/xce/authority"
    site.do("root", "ctl1", f"xce pki issue {pki} --role user --name eve --uid 77 --gid 77 && tar -C /etc/xce -cf old.tar authority")
    site.do("root", "ctl1", f"xce pki issue {pki} --role user --name fay --uid 78 --gid 78 && tar -C {pki} -cf users.tar user-{{eve,fay}}.{{crt,key}}")
    site.do("root", "ctl1", "scp old.tar ctl2:")
    site.do("root", "ctl1", "scp users.tar ctl2:")
    site.do("root", "ctl2", "tar -xf users.tar")
    eve, fay = as_user("eve"), as_user("fay")
    site.do("root", "ctl2", eve)
    site.do("root", "ctl1", f"xce pki revoke {pki} --role user --name eve")
    site.refuses("revoked", "root", "ctl2", eve)  # no machine has fetched the list

    site.do("root", "ctl1", "kill -9 $(cat /run/xce-{controller,scheduler,apiserver,certificates}); "
                            "rm -r /etc/xce /var/lib/xce /root/.config/xce /run/xce-*")
    site.do("root", "ctl2", "tar -xf old.tar")
    site.refuses("only for the first controller", "root", "ctl2", "xce pki controller 3=ctl3 --authority authority")
    _, *others, (_, helper, first) = commands_of("docs/admin/controllers.md")
    site.do("root", helper, first)
    for _, name, command in others:
        site.do("root", {"ctl1": helper, "ctl3": "ctl1"}[name], command.replace("3", "1"))
    site.do("root", helper, "rm -r authority")
    site.until("ok       controllers", "root", "ctl1", "xce doctor")
    for name in site.hosts:
        site.do("root", name, "xce pki renew --all")
    site.refuses("revoked", "root", "ctl2", eve)
    site.do("root", "ctl2", fay)
    site.do("root", "ctl1", f"xce pki revoke {pki} --role user --name fay")
    site.refuses("revoked", "root", "ctl2", fay)


def try_survivor(site):
    """Two controllers lose their data. The cluster continues from ctl1 as backup.md says, with its job and its revocations."""
    task = "echo began >>/tmp/tasks; until [ -e /tmp/continue ]; do sleep 0.1; done"
    script = f'xce run --job $XCE_JOB_ID --tasks 2 -- sh -c "{task}"'
    job = site.do("bob", "node1", f"xce submit --quiet --nodes 2 -- sh -c '{script}'").split()[-1]
    for name in ("node1", "node2"):
        site.until("began", "root", name, "cat /tmp/tasks")
    site.do("root", "ctl1", "xce cluster transfer --to 1")
    for name in ("ctl2", "ctl3"):
        site.do("root", name, "systemctl stop xce-controller && rm -r /var/lib/xce/controller")
    for name in ("ctl2", "ctl3"):
        site.do("root", name, "systemctl start xce-controller")
    site.until("--force-new-cluster", "root", "ctl2", "cat /var/log/xce-controller.log")

    *steps, force = dropwhile(lambda line: "stop" not in line[2], commands_of("docs/admin/backup.md"))
    for line in steps:
        _, name, command = force if "--restore" in line[2] else line
        site.do("root", name, command)
    site.until("of 3 is the primary, and all controllers are connected", "root", "ctl2", "xce doctor")
    site.refuses("revoked", "root", "ctl2", as_user("fay"))
    for name in ("node1", "node2"):
        site.do("root", name, "touch /tmp/continue")
    site.do("bob", "node1", f"xce wait {job}")
    for name in ("node1", "node2"):
        assert site.do("root", name, "cat /tmp/tasks") == "began\n"


def main():
    lines = commands_of(sys.argv[1])
    assert len(lines) > 10, "the page has lost its commands"
    site = Site(sorted({name for _, name, _ in lines}))
    said = ""
    for user, name, command in lines:
        said = site.do(user or "root", name, command)
    assert {"node1", "node2"} & set(said.split()), f"the job ran on {said}"
    try_people(site)
    try_rebuild(site)
    try_old_authority(site)
    try_survivor(site)
    try_login_limit(site)
    try_munge(site)

    # What the page says of later: new keys, which the daemons take without a restart.
    site.do("root", "node1", "xce pki renew --all")
    site.do("root", "ctl2", "xce pki renew --all")
    site.do("ann", "ctl1", "xce run -- true")
    # A name that has a host is not given twice. A host that was revoked may come back under its name.
    site.do("root", "ctl1", "xce pki token --revoke && xce pki token && xce pki token --login")
    site.refuses("was revoked", "root", "node1", "xce join --again login.xce")
    site.do("root", "ctl1", "scp worker.xce node1:")
    site.refuses("is a login host", "root", "node1", "xce join --again worker.xce")
    site.do("root", "ctl1", "scp login.xce node1:")
    code, said = site.hosts["node1"].run("xce join --again login.xce")
    assert code != 0 and "for worker node1 already exists" in said, said
    site.do("root", "ctl1", "xce pki revoke /etc/xce/authority --role worker --name node1")
    site.do("root", "ctl1", "xce pki renew")
    site.do("root", "ctl2", "xce pki renew")
    site.do("root", "ctl3", "xce pki renew")
    site.until("revoked", "bob", "node1", "xce jobs")
    code, said = site.hosts["node1"].run("xce pki renew")
    assert code != 0, said
    site.do("root", "node1", "xce join --again login.xce")
    site.until("UP", "root", "ctl1", "xce hosts")
    site.do("ann", "ctl1", "xce run -- true")
    try_two_roles(site)
    try_new_authority(site)
    print("production: the page is right")


main()
