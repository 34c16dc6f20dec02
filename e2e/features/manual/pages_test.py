#!/usr/bin/env python3
"""Runs the examples of the README and the manual against `xce up` and compares their output.

usage: pages_test.py [--built DIR] [--update] [PAGE...]

Each page gets a new cluster and one shell. A fenced block with title="NAME" is written to the file
NAME. In a `console` block, a line that starts with "$ " is a command, which must succeed, and the
lines after it are its output. Times may differ from the page, and so may all numbers in a block
that follows the line "<!-- numbers vary -->". --update writes the actual output into the page.

The cluster's only host is this machine, which the page calls node1. A page that needs more hosts,
or a fixed size, lists them instead, each in a line such as "<!-- host: n1 --cpus 4 -->" with flags
of xcecd, whose process ID is then in ~/.xce/n1.pid. The Slurm commands are on the PATH, and
pkg-config finds libxce.

Between the blocks, "<!-- run: COMMAND -->" runs a command that readers need not see, and
"<!-- until: COMMAND -->" repeats one until it succeeds, to wait for a state.
"""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import pwd
import re
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence

PAGE_TIMEOUT_S = 120
USER = pwd.getpwuid(os.geteuid()).pw_name
END_JOBS = "xce kill --state alive; xce wait $(xce jobs --state alive | grep -o '^[0-9]*')"
FILE = re.compile(r'^```\w+ title="([^"]+)"\n(.*?)^```$', re.M | re.S)
CONSOLE = re.compile(r"^(<!-- numbers vary -->\n)?```console\n(.*?)^```$", re.M | re.S)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", re.M)
HIDDEN = re.compile(r"^<!-- (run|until): (.*) -->$", re.M)
HOST = re.compile(r"^<!-- host: (.*) -->$", re.M)
# A command prints this whenever a call takes a second, as it may on a busy machine.
SLOW_CALL_NOTICE = re.compile(r"^\w+: no primary controller yet, still trying .*\n", re.MULTILINE)
TIME = re.compile(
    r"\d{4}-\d\d-\d\d(T[\d:.]+Z)?|\b\d+(:\d\d)+\b|\b[\d.]+ ?(ms|s|min)\b( ago)?|\bnow\b"
    r"|\b\d+m ago\b|\bin (\d+[dhm])+\b"
)


@dataclasses.dataclass
class Example:
    command: str
    output: str | None  # None for a hidden command, whose output does not matter
    output_span: tuple[int, int]  # in the page's text
    numbers_vary: bool


def examples(text: str) -> list[Example]:
    found = [
        Example(match[1], match[2], match.span(2), bool(block[1]))
        for block in CONSOLE.finditer(text)
        for match in COMMAND.finditer(text, *block.span(2))
    ]
    for match in HIDDEN.finditer(text):
        loop = f"until {match[2]}; do sleep 0.1; done" if match[1] == "until" else match[2]
        found.append(Example(loop, None, match.span(), False))
    return sorted(found, key=lambda example: example.output_span)


def comparable(output: str, numbers_vary: bool) -> list[list[str]]:
    output = substitute(output, {USER: "ann"})  # the name may also be a word of the page
    output = TIME.sub("TIME", SLOW_CALL_NOTICE.sub("", output))
    if numbers_vary:
        output = re.sub(r"\d+(\.\d+)?[KMGT]?", "N", output)
    return [line.split() for line in output.splitlines()]


def substitute(text: str, names: dict[str, str]) -> str:
    """Replaces whole words, and keeps the columns of tables aligned."""

    def replacement(match: re.Match[str]) -> str:
        word = names[match[1]]
        return (word + "  ").ljust(len(match[0])) if match[2] else word

    return re.sub(rf"(?<!\w)({'|'.join(map(re.escape, names))})(?!\w)(  +)?", replacement, text)


def environment(home: pathlib.Path, built: pathlib.Path) -> dict[str, str]:
    """Returns the environment of a user who has the built programs on the PATH."""
    folders = [built / name for name in ("cli", "controller", "scheduler", "worker", "apiserver")]
    return {
        "HOME": str(home),
        "PATH": ":".join([*map(str, folders), str(home / "bin"), os.environ["PATH"]]),
        "LD_LIBRARY_PATH": str(built / "libxce/abi"),
        "PKG_CONFIG_PATH": str(home / "lib"),
        "PYTHONPATH": str(pathlib.Path("python").absolute()),
        "PYTHONDONTWRITEBYTECODE": "1",
        "TZ": "UTC",
    }


def install(home: pathlib.Path, built: pathlib.Path) -> None:
    """Links the Slurm commands and libxce into the places that environment() names."""
    slurm = built / "slurm/xce-slurm"
    (home / "bin").mkdir()
    for name in subprocess.check_output([slurm, "--list"], text=True).split():
        (home / "bin" / name).symlink_to(slurm)
    lib = home / "lib"
    lib.mkdir()
    (lib / "libxce.so").symlink_to(built / "libxce/abi/libxce.so.0")
    (lib / "xce.pc").write_text(
        "Name: xce\nDescription: libxce\nVersion: 0\n"
        f"Cflags: -I{pathlib.Path('libxce/include').absolute()}\nLibs: -L{lib} -lxce\n"
    )


@contextlib.contextmanager
def worker(env: dict[str, str], name: str, *flags: str) -> Iterator[None]:
    """Runs a further host of the `xce up` cluster."""
    data = pathlib.Path(env["HOME"], ".xce")
    issue = ["xce", "pki", "issue", str(data / "pki"), "--role=worker", f"--name={name}"]
    subprocess.run(issue, env=env, check=True, stdout=subprocess.DEVNULL)
    command = [
        "xcecd",
        f"--name={name}",
        f"--peers=127.0.0.1:{(data / 'controller.port').read_text().strip()}",
        f"--data-dir={data / name}",
        f"--tls-ca={data}/pki/ca.crt",
        f"--tls-cert={data}/pki/worker-{name}.crt",
        f"--tls-key={data}/pki/worker-{name}.key",
        "--cgroup=none",
        "--config=/dev/null",
        "--log-level=error",
        "--jobs-as-root"
        if os.geteuid() == 0
        else f"--jobs-as={pwd.getpwuid(os.geteuid()).pw_name}",
        *flags,
    ]
    with subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL) as process:
        try:
            (data / f"{name}.pid").write_text(str(process.pid))
            yield
        finally:
            process.terminate()


@contextlib.contextmanager
def cluster(env: dict[str, str], hosts: Sequence[str] = ()) -> Iterator[str]:
    """Runs `xce up`, with `hosts` instead of its own worker, and yields its REST address."""
    command = ["xce", "up", *(["--no-worker"] if hosts else [])]
    with contextlib.ExitStack() as stack:
        up = stack.enter_context(
            subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True)
        )
        stack.callback(up.terminate)
        addresses = (re.search(r"http://([\d.:]+)/", line) for line in up.stdout or [])
        address = next((match[1] for match in addresses if match), None)
        if address is None:
            sys.exit("xce up did not start")
        for host in hosts:
            stack.enter_context(worker(env, *shlex.split(host)))
        ready = f"until [ $(xce hosts 2>&1 | grep -cw UP) = {len(hosts) or 1} ]; do sleep 0.1; done"
        subprocess.run(["sh", "-c", ready], env=env, check=True, timeout=PAGE_TIMEOUT_S)
        try:
            yield address
        finally:
            end_jobs = ["timeout", str(PAGE_TIMEOUT_S), "sh", "-c", END_JOBS]
            subprocess.run(end_jobs, env=env, check=False, capture_output=True)


def run(text: str, built: pathlib.Path) -> list[tuple[str, str]]:
    """Returns the exit code and the output of each command of a page, with the page's names."""
    # A short path, because the daemons make Unix sockets below it.
    with tempfile.TemporaryDirectory(prefix="xce-", dir="/tmp") as scratch:
        home = pathlib.Path(scratch, "home")
        home.mkdir()
        env = environment(home, built)
        install(home, built)
        for name, content in FILE.findall(text):
            (home / name).write_text(content)
        with cluster(env, HOST.findall(text)) as address:
            names = {
                "/home/ann": str(home),
                "ann": USER,
                "node1": socket.gethostname(),
                "127.0.0.1:9980": address,
            }
            commands = [substitute(example.command, names) for example in examples(text)]
            script = "".join(
                f"{{ {command}\n}} >{scratch}/{i}.out 2>&1; echo $? >{scratch}/{i}.code\n"
                for i, command in enumerate(commands)
            )
            with subprocess.Popen(
                ["bash", "-c", script],
                env=env,
                cwd=home,
                stdin=subprocess.DEVNULL,
                start_new_session=True,
            ) as shell:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    shell.wait(PAGE_TIMEOUT_S)
                with contextlib.suppress(ProcessLookupError):  # also ends background commands
                    os.killpg(shell.pid, signal.SIGKILL)

        def read(name: str) -> str:
            path = pathlib.Path(scratch, name)
            return path.read_text() if path.exists() else "(timed out)"

        examples_of = {actual: example for example, actual in names.items()}
        return [
            (read(f"{i}.code").strip(), substitute(read(f"{i}.out"), examples_of))
            for i in range(len(commands))
        ]


def check(page: pathlib.Path, built: pathlib.Path, update: bool) -> bool:
    text = page.read_text()
    passed = True
    edits = []
    for example, (code, output) in zip(examples(text), run(text, built), strict=True):
        vary = example.numbers_vary
        expected = output if example.output is None else example.output
        differs = comparable(output, vary) != comparable(expected, vary)
        if code != "0" or (differs and not update):
            print(f"{page}: $ {example.command}\nexpected:\n{example.output or ''}", end="")
            print(f"got, with exit code {code}:\n{output}")
            passed = False
        elif differs:
            kept = SLOW_CALL_NOTICE.sub("", output).splitlines()
            edits.append((example.output_span, "".join(line.rstrip() + "\n" for line in kept)))
    for (start, end), lines in reversed(edits):
        text = text[:start] + lines + text[end:]
    if edits:
        page.write_text(text)
    print("ok  " if passed else "FAIL", page, flush=True)
    return passed


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--built", type=pathlib.Path, default="bazel-bin")
    parser.add_argument("--update", action="store_true")
    parser.add_argument("pages", type=pathlib.Path, nargs="*")
    options = parser.parse_args()
    candidates = [pathlib.Path("README.md"), *sorted(pathlib.Path("docs").rglob("*.md"))]
    pages = options.pages or [page for page in candidates if examples(page.read_text())]
    if not pages:
        sys.exit("no page has a console block; run this from the root of the repository")
    pathlib.Path(os.environ.get("TEST_SHARD_STATUS_FILE", os.devnull)).write_text("")  # for Bazel 8
    shard = int(os.environ.get("TEST_SHARD_INDEX", "0"))
    pages = pages[shard :: int(os.environ.get("TEST_TOTAL_SHARDS", "1"))]
    results = [check(page, options.built.absolute(), options.update) for page in pages]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
