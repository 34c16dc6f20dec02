"""Precompiles precompiled.h for GCC, once for each level of optimization.

GCC uses NAME.h.gch instead of NAME.h if both were compiled with the same options.
"""

# Builds with these defines vary the options or the compiler by file, or look for missing includes.
_NOT_WITH = ["goarch", "portable", "sanitized", "separate"]

# Unoptimized code otherwise has a function for each std::move and std::forward, which is a tenth of
# it. Only GCC 12 and later know the option, and these two builds may use another compiler.
FOLD_INLINES = select({
    "//tools/build:portable": [],
    "//tools/build:sanitized": [],
    "//tools/build:gcc": ["-ffold-simple-inlines"],
    "//conditions:default": [],
})

# Clang, which builds the fuzzers, refuses this option.
REPORT_PRECOMPILED = select({
    "//tools/build:fuzz": [],
    "//tools/build:gcc": ["-fpch-deps"],
    "//conditions:default": [],
})

def compiler(ctx, copts):
    """Returns what an action needs to call the C++ compiler as Bazel does.

    Args:
      ctx: of a rule with the attribute _cc_toolchain
      copts: further options

    Returns:
      A struct of path, flags, env, toolchain and features.
    """
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    features = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain)
    variables = cc_common.create_compile_variables(
        cc_toolchain = toolchain,
        feature_configuration = features,
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + copts,
        use_pic = True,
    )
    action = {"feature_configuration": features, "action_name": "c++-compile"}
    return struct(
        path = cc_common.get_tool_for_action(**action),
        flags = cc_common.get_memory_inefficient_command_line(variables = variables, **action),
        env = {
            "CCACHE_DISABLE": "1",
            "PACKAGES": ctx.var.get("packages", ""),  # Bazel does not see system headers change
            "PATH": "/usr/bin:/bin",
            "PWD": "/proc/self/cwd",  # keeps the sandbox's path out of the output
        },
        toolchain = toolchain,
        features = features,
    )

def _compile(ctx, header, output):
    cc = compiler(ctx, ctx.attr.copts)

    # -MD records the included headers in the output, from which -fpch-deps reports them to ccache.
    ctx.actions.run(
        executable = cc.path,
        arguments = cc.flags + ["-MD", "-MF", "/dev/null", "-x", "c++-header", "-c", header.path, "-o", output.path],
        inputs = depset([header], transitive = [cc.toolchain.all_files]),
        outputs = [output],
        env = cc.env,
        mnemonic = "Precompile",
    )

def _precompiled_header_impl(ctx):
    header = ctx.actions.declare_file(ctx.label.name + ".h")
    files = [header]
    if "gcc" not in ctx.var or any([name in ctx.var for name in _NOT_WITH]):
        ctx.actions.write(header, "")
    else:
        ctx.actions.expand_template(template = ctx.file._source, output = header, substitutions = {})
        files.append(ctx.actions.declare_file(header.basename + ".gch"))
        _compile(ctx, header, files[1])
    own = CcInfo(compilation_context = cc_common.create_compilation_context(headers = depset(files)))
    return [cc_common.merge_cc_infos(cc_infos = [own] + [dep[CcInfo] for dep in ctx.attr.deps])]

precompiled_header = rule(
    implementation = _precompiled_header_impl,
    attrs = {
        "copts": attr.string_list(),
        "deps": attr.label_list(providers = [CcInfo]),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
        "_source": attr.label(default = "//tools/build:precompiled.h", allow_single_file = True),
    },
    fragments = ["cpp"],
    provides = [CcInfo],
)

def precompiled_for(srcs, copts):
    """Returns the precompiled `header` that fits these sources, or "", and the `deps` that provide it."""
    name = {"": "precompiled_O2", "-O1": "precompiled_O1", "-O0": "precompiled_tests"}.get(" ".join(copts))
    suffixes = [src.rpartition(".")[2] for src in srcs]
    if not name or "cc" not in suffixes or "c" in suffixes:
        return struct(header = "", deps = [])
    return struct(
        header = "tools/build/%s.h" % name,
        deps = ["//tools/build:" + name],
    )
