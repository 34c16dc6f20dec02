"""Code that counts its steps: the same libraries, compiled once more to call a function at each basic block."""

def _count_impl(settings, _attr):
    return {"//command_line_option:copt": settings["//command_line_option:copt"] + ["-fsanitize-coverage=trace-pc"]}

_count = transition(
    implementation = _count_impl,
    inputs = ["//command_line_option:copt"],
    outputs = ["//command_line_option:copt"],
)

def _counted_impl(ctx):
    # A test is compiled in the ordinary configuration, and finds that one's generated headers first.
    headers = [CcInfo(compilation_context = dep[CcInfo].compilation_context) for dep in ctx.attr.headers]
    return [cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.deps] + headers)]

_counted = rule(
    implementation = _counted_impl,
    attrs = {
        "deps": attr.label_list(cfg = _count, providers = [CcInfo]),
        "headers": attr.label_list(providers = [CcInfo]),
        "_allowlist_function_transition": attr.label(default = "@bazel_tools//tools/allowlists/function_transition_allowlist"),
    },
    provides = [CcInfo],
)

def counted(name, deps, **kwargs):
    """These libraries and their deps, compiled to count steps (controller/service/testing/cost.h)."""
    _counted(name = name, deps = deps, headers = deps, **kwargs)
