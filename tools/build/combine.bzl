"""Compiles the sources of a target as a few large translation units. See combine.py."""

# Bazel must know the outputs before combine.py has read the sources, so some units stay empty.
_MAX_UNITS = 8

def _units_impl(ctx):
    count = min(max(len(ctx.files.srcs) // 2, 2), _MAX_UNITS)
    units = [ctx.actions.declare_file("%s/%d.cc" % (ctx.label.name, i)) for i in range(count)]
    arguments = ctx.actions.args()
    arguments.add_all(["-I", "-S", ctx.file._script]).add(ctx.attr.header).add_all(ctx.files.srcs).add("--").add_all(units)
    ctx.actions.run(
        executable = "python3",
        use_default_shell_env = True,
        arguments = [arguments],
        inputs = ctx.files.srcs + [ctx.file._script],
        outputs = units,
        mnemonic = "Combine",
        progress_message = "Combining the sources of %s" % ctx.label,
    )
    return [DefaultInfo(files = depset(units))]

_units = rule(
    implementation = _units_impl,
    attrs = {
        "header": attr.string(),
        "srcs": attr.label_list(allow_files = [".cc"]),
        "_script": attr.label(default = "//tools/build:combine.py", allow_single_file = True),
    },
)

def is_combined(srcs):
    """Whether these sources are compiled as units."""
    return len([src for src in srcs if src.endswith(".cc")]) >= 2

def combined(name, srcs, header, testonly = False):
    """Returns the `srcs` of the target `name`, with its .cc files replaced by units.

    Each unit that is not empty first includes the precompiled `header`, unless that is "".
    With --config=separate each file is compiled alone, which finds missing includes.
    """
    if not is_combined(srcs):
        return srcs
    sources = [src for src in srcs if src.endswith(".cc")]
    _units(
        name = name + ".units",
        header = header,
        srcs = sources,
        tags = ["manual"],
        testonly = testonly,
        visibility = ["//visibility:private"],
    )
    return [src for src in srcs if src not in sources] + select({
        "//tools/build:separate": sources,
        "//conditions:default": [":" + name + ".units"],
    })
