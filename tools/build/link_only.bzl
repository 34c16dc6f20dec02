"""A dependency that is linked, but whose headers do not reach the targets that depend on it.

Bazel recompiles a source whenever any header of a dependency changes, even one that the source does
not include.
"""

def _link_only_impl(ctx):
    return [CcInfo(linking_context = ctx.attr.library[CcInfo].linking_context)]

link_only = rule(
    implementation = _link_only_impl,
    attrs = {"library": attr.label(mandatory = True, providers = [CcInfo])},
    provides = [CcInfo],
)
