"""Turns a seed into a query about scene.py, with the options of Slurm's manuals. No I/O."""

import random
from collections.abc import Callable, Sequence

import fields
import formats
import probes
import rest_probes
from fields import Field
from query import ALL, Column, Query

JOBS = "1 2 3 4 5 6 7 8 9 10 11 12 13 13_2 16 16_1 16_4 999999".split()
# Only Slurm's sacct finds a step of an array's task by its name.
STEPS = "1 3 16 16_1 1.0 3.1 1.batch".split()
STATES = """
    PD R CD F CA CG S TO pending RUNNING Completed FAILED cancelled NODE_FAIL OOM PR DL BF
""".split()
HOST_STATES = """
    alloc ALLOCATED blocked cloud comp down drain drained draining fail idle maint mix MIXED
    no_respond planned power_down powered_down resv reserved unk idle&drain
""".split()
NAMES = "wide held sweep tiles done train_resnet_50 other".split()
ACCOUNTS = "lab optics physics plasma other".split()
USERS = ("root", "root", "0", "daemon")
QUEUES = ("normal", "short", "short", "other")
HOSTS = ("n1", "n2", "n3", "n4", "n[1-2]", "n[2-4]")
TIME_FORMATS = ("standard", "relative", "%s", "%F %T")
# The formats of sinfo's options. The scene's names fit the least widths.
BY_QUEUE = {
    "": "%9P %.5a %.10l %.6D %.6t %N",
    "-s": "%9P %.5a %.10l %.16F %N",
    "--long": "%9P %.5a %.10l %.10s %.4r %.8h %.10g %.6D %.11T %.11i %N",
    "-R": "%20E %9u %19H %N",
    "-lR": "%20E %12U %19H %6t %N",
    "-T": "%9n  %.8s  %.19H  %.19H  %.11l  %N",
}
BY_HOST = {
    "": "%9N %.6D %9P %6t",
    "-l": "%9N %.6D %9P %.11T %.4c %.8z %.6m %.8d %.6w %.8f %20E",
}
VERSIONS = ("v0.0.40", "v0.0.41", "v0.0.42", "v0.0.42")


class Line:
    """A command line under construction."""

    def __init__(self, rng: random.Random, command: str) -> None:
        self.rng = rng
        self.words = [command]
        self.variables: dict[str, str] = {}
        self.keys: list[Field] | None = None  # by which the rows are sorted
        self.shows_keys = False

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def some(self, values: Sequence[str]) -> str:
        count = min(len(values), self.rng.choice((1, 1, 1, 2, 3)))
        return ",".join(dict.fromkeys(self.rng.sample(values, count)))

    def flag(self, probability: float, spellings: str) -> bool:
        if chosen := self.chance(probability):
            self.words.append(self.rng.choice(spellings.split()))
        return chosen

    def add(self, spellings: str, value: str) -> None:
        """`spellings` are options, or a variable such as "-p --partition SQUEUE_PARTITION"."""
        names = spellings.split()
        name = self.rng.choices(names, [3 if one[0] == "-" else 1 for one in names])[0]
        if name[0] != "-":
            self.variables[name] = value
        elif self.chance(0.5):
            self.words += [name, value]
        else:
            self.words.append(f"{name}={value}" if name[1] == "-" else name + value)

    def filter(self, probability: float, spellings: str, values: Sequence[str]) -> bool:
        if chosen := self.chance(probability):
            self.add(spellings, self.some(values))
        return chosen

    def sorted_by(self, known: list[Field], order: str) -> None:
        by_letter = {field.letter: field for field in known}
        self.keys = [by_letter[key[-1]] for key in order.split(",")]

    def sort(self, known: list[Field], spellings: str, letters: str) -> None:
        order = self.some([self.rng.choice(("", "", "-", "+")) + letter for letter in letters])
        self.add(spellings, order)
        self.sorted_by(known, order)
        self.shows_keys = True

    def query(self, form: str = "table", columns: tuple[Column, ...] = ()) -> Query:
        return self.table(formats.Format("", columns), True, form)

    def table(self, shape: formats.Format, header: bool, form: str = "table") -> Query:
        if form != "json" and self.words[0] != "sreport" and self.chance(0.08):
            self.variables["SLURM_TIME_FORMAT"] = self.rng.choice(TIME_FORMATS)
        variables = tuple(self.variables.items())
        keys = None if self.keys is None else tuple(key.name.lower() for key in self.keys)
        return Query(tuple(self.words), variables, form, shape.columns, shape.prefix, header, keys)

    def json(self) -> Query:
        self.words.append("--json" + (f"={self.rng.choice(VERSIONS)}" if self.chance(0.3) else ""))
        self.keys = None
        return self.query("json")

    def preset(self, known: list[Field], presets: dict[str, str], header: bool) -> Query:
        """Ends the line with one of the options whose formats the manual gives."""
        options, text = self.rng.choice(list(presets.items()))
        self.words += options.split()
        return self.table(formats.Format("", formats.columns_of(text, known)), header)

    def either_format(self, known: list[Field], letters: str, names: str) -> formats.Format:
        """Adds a format with letters or with names."""
        use_letters = not names or self.chance(0.5)
        keys = self.keys if self.keys and (self.shows_keys or self.chance(0.3)) else []
        shape = (formats.by_letters if use_letters else formats.by_names)(self.rng, known, keys)
        self.add(letters if use_letters else names, shape.text)
        return shape

    def report(self, known: list[Field], presets: Sequence[str], spellings: str) -> Query:
        """Ends a line of sacct, sstat or sshare. A preset is an option that selects columns."""
        parsable = self.flag(0.5, "-P -P --parsable2 -p --parsable")
        separator = "|"
        if parsable and self.words[0] == "sacct" and self.chance(0.2):
            separator = self.rng.choice((";", "^|^", "\t"))
            self.add("--delimiter", separator)
        if self.chance(0.15):
            self.words += self.rng.choice(presets).split()
            return self.query(columns=(Column(ALL, 0, separator),) if parsable else ())
        header = not self.flag(0.4, "-n --noheader")
        shape = formats.by_percent(self.rng, known, all_sized=not header and not parsable)
        self.add(spellings, shape.text)
        if parsable:
            columns = tuple(Column(column.field, 0, separator) for column in shape.columns)
            shape = formats.Format("", columns)
        return self.table(shape, header)


def _job_filters(line: Line) -> None:
    line.filter(0.15, "-p --partition SQUEUE_PARTITION", QUEUES)
    if not line.filter(0.1, "-u --user SQUEUE_USERS", USERS):
        line.flag(0.05, "--me --me --notme")
    line.filter(0.08, "-w --nodelist", HOSTS)
    line.flag(0.05, "-a --all --hide --local")


def _squeue(line: Line) -> Query:
    _job_filters(line)
    line.filter(0.1, "-A --account SQUEUE_ACCOUNT", ACCOUNTS)
    line.filter(0.1, "-n --name SQUEUE_NAMES", NAMES)
    line.filter(0.05, "-q --qos SQUEUE_QOS", ("normal", "high"))
    line.filter(0.04, "-L --licenses", ("matlab", "other"))
    line.filter(0.04, "-R --reservation", (line.rng.choice(("course", "repair")),))
    if not line.filter(0.25, "-t --states SQUEUE_STATES", ("all",)):
        line.filter(0.25, "-t --states SQUEUE_STATES", STATES)
    line.sorted_by(fields.JOBS, "P,t,-p")
    if line.chance(0.04):  # only these two jobs have times in a fixed order
        line.words += ["-j", "1,10"]
        line.sort(fields.JOBS, "-S --sort", "eLMS")
    else:
        line.filter(0.3, "-j --jobs", JOBS)
        if line.chance(0.3):  # Slurm does not sort by the other fields
            line.sort(fields.JOBS, "-S --sort SQUEUE_SORT", "BCdDgGHiiIjjJlmNpPQtTuUvz")
    if line.chance(0.08):
        return line.json()
    line.flag(0.2, "-r --array")
    line.flag(0.08, "--noconvert")
    line.flag(0.05, "--expand-patterns")
    line.flag(0.03, "-P --priority")
    if line.chance(0.03):
        line.words += ["-o", "%all"]
        return line.query(columns=(Column(ALL, 0, "|"),))
    header = not line.flag(0.4, "-h --noheader")
    if line.chance(0.8):
        letters, names = "-o --format SQUEUE_FORMAT", "-O --Format SQUEUE_FORMAT2"
        return line.table(line.either_format(fields.JOBS, letters, names), header)
    presets = {
        "": "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R",
        "-l": "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R",
    }
    if not line.shows_keys and line.chance(0.3):
        presets = {"--start": "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"}
        line.sorted_by(fields.JOBS, "S")
    return line.preset(fields.JOBS, presets, header)


def _job_states(line: Line) -> Query:
    line.words.append("--only-job-state")
    line.filter(0.8, "-j --jobs", JOBS + ["999999"] * 4)
    line.filter(0.2, "-t --states", [*STATES[:5], "all"])
    line.flag(0.2, "-r --array")
    line.sorted_by(fields.JOBS, "t")
    header = not line.flag(0.5, "-h --noheader")
    presets = {"": "%.18i %.2t"} | {f"-o {text}": text for text in ("%T", "%i|%t", "%.10i|%T")}
    return line.preset(fields.JOBS, presets, header)


def _steps(line: Line) -> Query:
    if line.chance(0.2):
        line.words.append(line.rng.choice(("-s", "--steps=")) + line.some(STEPS[4:]))
    else:
        line.flag(1, "-s --steps")
        line.filter(0.3, "-j --jobs", JOBS)
    _job_filters(line)
    line.sorted_by(fields.STEPS, "P,i")
    if line.chance(0.2):
        line.sort(fields.STEPS, "-S --sort", "iNPluU")
    header = not line.flag(0.4, "-h --noheader")
    if line.chance(0.75):
        return line.table(line.either_format(fields.STEPS, "-o --format", "-O --Format"), header)
    return line.preset(fields.STEPS, {"": "%.15i %.8j %.9P %.8u %.9M %N"}, header)


def _sinfo(line: Line) -> Query:
    if not line.filter(0.2, "-p --partition SINFO_PARTITION", QUEUES):
        line.flag(0.1, "-a --all --hide")
    line.filter(0.15, "-n --nodes", HOSTS)
    line.filter(0.2, "-t --states", HOST_STATES)
    line.flag(0.08, "-r --responding -d --dead")
    if line.chance(0.08):
        return line.json()
    by_host = line.flag(0.3, "-N --Node")
    line.sorted_by(fields.HOSTS, "N" if by_host else "P,t")
    if line.chance(0.25):
        line.sort(fields.HOSTS, "-S --sort SINFO_SORT", "acDEflmNNPPRtTz")
    line.flag(0.1, "-e --exact")
    header = not line.flag(0.4, "-h --noheader")
    if line.chance(0.3):
        return line.preset(fields.HOSTS, BY_HOST if by_host else BY_QUEUE, header)
    # Hosts are grouped by their values, so those of the machine are shown only host by host.
    known = [one for one in fields.HOSTS if by_host or not one.varies or one.letter == "H"]
    return line.table(line.either_format(known, "-o --format SINFO_FORMAT", "-O --Format"), header)


def _period(line: Line) -> None:
    if line.chance(0.35):
        line.add("-S --starttime", formats.time_text(line.rng))
    if line.chance(0.15):
        line.add("-E --endtime", "now" if line.chance(0.4) else formats.time_text(line.rng))


def _later_period(line: Line) -> None:
    """It starts after the last job has ended, which random times rarely do without an error."""
    line.add("-S --starttime", line.rng.choice(("now", "now", "now+30minutes", "15:00")))
    line.add("-E --endtime", line.rng.choice(("now+1day", "23:50")))


def _sacct(line: Line, period: Callable[[Line], None] = _period) -> Query:
    line.filter(0.4, "-j --jobs", [*JOBS, *STEPS[4:], "4.0", "5.batch", "16_0.batch"])
    period(line)
    line.filter(0.15, "-s --state", STATES[:4] + STATES[6:])
    line.filter(0.08, "-A --accounts", ACCOUNTS)
    line.filter(0.08, "--name", NAMES)
    line.filter(0.08, "-r --partition", QUEUES)
    if not line.filter(0.08, "-u --user --uid", USERS):
        line.flag(0.1, "-a --allusers")
    line.filter(0.03, "-g --gid --group", ("root", "0", "daemon"))
    line.filter(0.05, "-N --nodelist", HOSTS)
    line.filter(0.04, "-q --qos", ("normal", "high"))
    line.filter(0.03, "-C --constraints", ("big", "small"))
    line.filter(0.03, "-i --nnodes", (line.rng.choice(("1", "2", "2-4")),))
    # Slurm takes a job's number of GPUs for that of its CPUs here, so these match neither.
    line.filter(0.03, "-I --ncpus", (line.rng.choice(("4", "14", "3-20")),))
    if line.filter(0.04, "-k --timelimit-min", (line.rng.choice(("10", "30", "1:00:00")),)):
        line.filter(0.5, "-K --timelimit-max", (line.rng.choice(("60", "2:00:00")),))
    line.flag(0.4, "-X --allocations")
    line.flag(0.05, "-D --duplicates")
    line.flag(0.05, "--array")
    if line.chance(0.08):
        return line.json()
    line.flag(0.05, "-T --truncate")
    line.flag(0.04, "--expand-patterns")
    line.flag(0.1, "--noconvert --units=K --units=M --units=G")
    presets = ("", "", "-b", "--brief", "-l", "-o ALL")
    return line.report(fields.ACCOUNTING, presets, "-o --format SACCT_FORMAT")


def _time(line: Line) -> Query:
    """The error for a period that ends before it starts shows how sacct read the time."""
    line.add("-S --starttime", formats.time_text(line.rng))
    line.words += ["-E", "1990-01-01"]
    return Query(tuple(line.words))


def _sstat(line: Line) -> Query:
    """Without arrays, whose tasks have other IDs in Slurm. A probe covers them."""
    line.add("-j --jobs", line.some("1 2 3 1.0 3.1 1.batch 4 8 999999".split()))
    line.flag(0.4, "-a --allsteps")
    line.flag(0.1, "--noconvert")
    return line.report(fields.USAGE, ("",), "-o --format --fields")


def _sshare(line: Line) -> Query:
    line.filter(0.3, "-A --accounts", [*ACCOUNTS, "root"])
    if not line.filter(0.25, "-u --users", ("root", "daemon")):
        line.flag(0.4, "-a --all")
    line.flag(0.2, "-U --Users")
    if line.chance(0.08):
        return line.json()
    return line.report(fields.SHARES, ("", "", "-l", "-m"), "-o --format")


def _sprio(line: Line) -> Query:
    # Slurm 24.11.5 refuses a list of IDs.
    line.filter(0.3, "-j --jobs", (line.rng.choice(("8", "9", "12", "12", "1", "999999")),))
    line.filter(0.2, "-u --user", USERS)
    line.filter(0.2, "-p --partition", QUEUES)
    line.filter(0.2, "-S --sort", ("i", "-r", "u", "-Y"))
    header = not line.flag(0.4, "-h --noheader")
    if line.chance(0.3):  # the other presets have columns only for the factors that count
        text = (
            "%.15i %9r %.8u %.8o %.10Y %.10S %.10A %.10B %.10F %.10J %.10P %.10n %.10Q %.11N %.20T"
        )
        return line.preset(fields.PRIORITIES, {"-l": text}, header)
    return line.table(line.either_format(fields.PRIORITIES, "-o --format SPRIO_FORMAT", ""), header)


def _sreport(line: Line) -> Query:
    reports = (
        "cluster AccountUtilizationByUser",
        "cluster UserUtilizationByAccount",
        "user TopUsage",
        "user top",
    )
    line.flag(1, "-P -p --parsable2")
    header = not line.flag(0.6, "-n --noheader")
    line.filter(0.4, "-t", (line.rng.choice(("Seconds", "minutes", "hours", "sec")),))
    line.words += line.rng.choice(reports).split()
    if line.chance(0.8):  # the heading of a period that is not over depends on the minute
        line.words.append(f"start=<{line.rng.choice((-1, -3, -40))}d %F>")
        line.words.append(line.rng.choice(("end=today", "end=<0d %m/%d>")) if header else "end=now")
    for key, values in (("accounts", ACCOUNTS[:3]), ("users", USERS[1::2])):
        if line.chance(0.2):
            line.words.append(f"{key}={line.some(values)}")
    names = line.rng.sample(("Account", "Cluster", "Login", "Proper", "Used"), 3)
    line.words.append("format=" + ",".join(names))
    columns = tuple(Column(name.lower(), 0, "|") for name in names)
    return line.table(formats.Format("", columns), header)


def _host_list(line: Line) -> str:
    ranges = ("n1", "n2", "n10", "n[1-3]", "n[08-11]", "gpu[1,3-4]", "r[1-2]n[1-2]", "login", "n3")
    return line.some(ranges)


def _scontrol(line: Line) -> Query:
    if line.chance(0.12):
        entity = line.rng.choice(("hostnames", "hostlist", "hostlistsorted"))
        line.words += ["show", entity, _host_list(line)]
        return line.query(columns=(Column("line"),))
    names, ids = line.rng.choices(
        (
            ("job jobs jobid", JOBS),
            ("step steps", STEPS),
            ("node nodes", (*HOSTS, "n9")),
            ("partition partitions part", QUEUES),
            ("reservation res", ("course", "repair", "other")),
            ("licenses lic", ("matlab",)),
        ),
        (6, 2, 4, 2, 2, 1),
    )[0]
    is_json = line.chance(0.25)
    if not is_json:
        line.flag(0.3, "-o --oneliner")
        line.flag(0.3, "-d --details")
    line.words += ["show", line.rng.choice(names.split())]
    if line.chance(0.15):
        line.words[-1] += "=" + line.rng.choice(ids)
    elif line.chance(0.8):
        line.words.append(line.rng.choice(ids))
    return line.json() if is_json else line.query("records")


def _sacctmgr(line: Line) -> Query:
    """Always with the default columns, which scripts cut by position."""
    parsable = line.flag(0.7, "-P -P -p --parsable2")
    entity = line.rng.choice(("account", "account", "user", "user", "assoc", "qos"))
    has_tree = entity in ("account", "user")
    line.flag(0.4 * has_tree, "-s --associations")
    line.words += [line.rng.choice(("show", "list")), entity]
    if entity == "user":  # XCE has no record of root's role
        line.words.append("daemon")
    elif entity != "qos" and line.chance(0.4):
        line.words.append(f"account={line.some([*ACCOUNTS, 'root'])}")
    line.flag(0.4 * has_tree, "withassoc")
    line.flag(0.2 * has_tree, "withcoord")
    return line.query(columns=(Column(ALL, 0, "|"),) if parsable else ())


def _rest(line: Line) -> Query:
    job, host = line.rng.choice(JOBS), line.rng.choice(("n1", "n2", "n3", "n4", "n9"))
    selection = line.rng.choice("users=root account=optics partition=short job_name=wide".split())
    paths = {
        "slurm": f"ping jobs jobs/state job/{job} job/{job} nodes node/{host} node/{host} "
        f"partitions partition/{line.rng.choice(QUEUES)} reservations",
        "slurmdb": f"jobs jobs?{selection} job/{job} job/{job} accounts associations qos",
    }
    service = line.rng.choice(("slurm", "slurm", "slurmdb"))
    path = line.rng.choice(paths[service].split())
    line.words.append(f"/{service}/{line.rng.choice(VERSIONS)}/{path}")
    return line.query("json")


# With their weights, which follow how often programs use each command.
KINDS: tuple[tuple[str, Callable[[Line], Query], int], ...] = (
    ("squeue", _squeue, 23),
    ("squeue", _steps, 4),
    ("squeue", _job_states, 2),
    ("sinfo", _sinfo, 15),
    ("sacct", _sacct, 20),
    ("sacct", lambda line: _sacct(line, _later_period), 1),
    ("sacct", _time, 6),
    ("scontrol", _scontrol, 12),
    ("sshare", _sshare, 4),
    ("sstat", _sstat, 3),
    ("sprio", _sprio, 2),
    ("sreport", _sreport, 2),
    ("GET", _rest, 6),
)


def generate(seed: int) -> Query:
    rng = random.Random(seed)
    # These kinds have seeds of their own, so that those in recorded.py keep their queries.
    if seed % 20 == 2:
        return _sacctmgr(Line(rng, "sacctmgr"))
    if seed % 20 == 10:
        return probes.ALL[seed // 20 % len(probes.ALL)]
    if seed % 20 == 19:
        return rest_probes.ALL[seed // 20 % len(rest_probes.ALL)]
    command, build, _ = rng.choices(KINDS, [weight for _, _, weight in KINDS])[0]
    return build(Line(rng, command))
