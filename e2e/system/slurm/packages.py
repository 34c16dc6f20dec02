"""Clients as their users install them, under ~/.cache/xce/clients: fetched once, then no network is needed."""

import hashlib
import os
import pathlib
import pwd
import re
import shutil
import subprocess
import sys

from cases import Failed

HERE = pathlib.Path(__file__).absolute().parent
CACHE = pathlib.Path(pwd.getpwuid(os.getuid()).pw_dir) / ".cache/xce/clients"
LIMIT_S = 900
# Nextflow's own launcher opens these.
JAVA_OPENS = """
    java.lang java.io java.nio java.net java.util java.util.concurrent.locks java.util.concurrent.atomic java.util.regex
    sun.nio.ch sun.nio.fs sun.net.www.protocol.http sun.net.www.protocol.https sun.net.www.protocol.ftp
    sun.net.www.protocol.file jdk.internal.misc jdk.internal.vm
"""


def quietly(command):
    """Runs it. Failed: it failed."""
    try:
        subprocess.run(command, check=True, capture_output=True, text=True, timeout=LIMIT_S)
    except (OSError, subprocess.SubprocessError) as error:
        words = (getattr(error, "stderr", None) or str(error)).strip().splitlines()
        raise Failed(f"cannot install it: {words[-1] if words else error}") from None


def install(kind, wanted, make):
    """The folder that make(folder) has filled for just these words, perhaps long ago."""
    folder = CACHE / f"{kind}-{hashlib.sha256(wanted.encode()).hexdigest()[:12]}"
    if not (folder / "installed").exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        make(folder)
        (folder / "installed").write_text(wanted)
    return folder


def python(packages):
    """The programs of these packages of PyPI, in the versions of constraints.txt: a folder for PATH."""
    # A line such as "#torchx: urllib3==1.26.20" replaces a version for one client.
    text = (HERE / "constraints.txt").read_text()
    for name, version in re.findall(rf"(?m)^#{re.escape(packages[0])}: (\S+)==(\S+)$", text):
        text = re.sub(rf"(?m)^{name}==.*", f"{name}=={version}", text)

    def make(folder):
        constraints = folder / "constraints.txt"
        constraints.write_text(text)
        quietly([sys.executable, "-m", "venv", str(folder)])
        quietly([str(folder / "bin/pip"), "install", "--quiet", "--constraint", str(constraints), *packages])

    return install(packages[0], " ".join(packages) + "\n" + text, make) / "bin"


def debian(packages):
    """Nothing for PATH: packages of the system are there, or are not."""
    for package in packages:
        query = ["dpkg-query", "--show", "--showformat=${db:Status-Status}", package]
        state = subprocess.run(query, capture_output=True, text=True, check=False)
        if state.stdout != "installed":
            raise Failed(f"the package {package} is not installed")
    return []


def nextflow():
    """Nextflow's program as Maven has it, with a launcher: a folder for PATH."""
    pom = HERE / "nextflow.xml"

    def make(folder):
        quietly(["java", "-version"])
        maven = ["mvn", "--quiet", "--batch-mode", "--file", str(pom)]
        quietly([*maven, "dependency:copy-dependencies", f"-DoutputDirectory={folder}/jars"])
        opens = " ".join(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in JAVA_OPENS.split())
        launcher = folder / "nextflow"
        launcher.write_text(
            f"#!/bin/sh\nexport NXF_OFFLINE=true NXF_ANSI_LOG=false NXF_DISABLE_CHECK_LATEST=true\n"
            f"exec java -Xmx512m {opens} -cp '{folder}/jars/*' nextflow.cli.Launcher \"$@\"\n"
        )
        launcher.chmod(0o755)

    return install("nextflow", pom.read_text(), make)
