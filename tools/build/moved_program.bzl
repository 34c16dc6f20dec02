"""Keeps a moved program's earlier label and its earlier path under bazel-bin."""

def _moved_program_impl(ctx):
    link = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.symlink(output = link, target_file = ctx.executable.actual, is_executable = True)
    return [DefaultInfo(executable = link, runfiles = ctx.attr.actual[DefaultInfo].default_runfiles)]

moved_program = rule(
    implementation = _moved_program_impl,
    doc = "A link to `actual`. An alias would keep only the label.",
    attrs = {"actual": attr.label(executable = True, cfg = "target", mandatory = True)},
    executable = True,
)
