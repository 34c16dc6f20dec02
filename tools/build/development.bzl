"""The development build: Clang without optimization, and one precompiled header per unit.

Most of the compiler's time goes into library templates. A precompiled header holds the common
instances, and their code is generated once, into an object file of its own (-fpch-codegen). The
linker discards what a program does not use.
"""

load("//tools/build:precompiled.bzl", "compiler")

_PACKAGE = "tools/build/precompiled"

# Bazel tracks the inputs. Clang's own check would refuse the header in optimized units.
_UNCHECKED = ["-Xclang", "-fno-validate-pch"]

_HeaderInfo = provider("A precompiled header.", fields = ["file"])

def by_compiler(clang, gcc):
    """Selects a value for the development build, or for the builds that use GCC's options."""
    return select({"//tools/build:gcc": gcc, "//conditions:default": clang})

def clang_header_for(deps, is_test):
    """Returns the `copts` and `deps` that give a target its precompiled header.

    Args:
      deps: the target's direct dependencies
      is_test: whether it has test cases

    Returns:
      A struct of copts and deps.
    """
    name = "options" if "//third_party/cli11" in deps else "model"
    if is_test or "//third_party/gtest" in deps:
        name = "tests"
    files = ["$(BINDIR)/%s/%s.pch" % (_PACKAGE, each) for each in ["model", name]]

    # Bazel and ccache recompile a unit only for the files in its dependency list.
    listed = ["-Xclang=-fdepfile-entry=" + file for file in files]
    return struct(
        copts = ["-include-pch", files[-1]] + listed + _UNCHECKED,
        deps = ["//%s:%s" % (_PACKAGE, name)],
    )

def _clang_header_impl(ctx):
    if "gcc" in ctx.var:
        return [CcInfo()]
    earlier = [ctx.attr.after[CcInfo]] if ctx.attr.after else []
    context = cc_common.merge_cc_infos(cc_infos = earlier + [dep[CcInfo] for dep in ctx.attr.headers_of]).compilation_context
    headers = depset([ctx.file.src] + ctx.files.hdrs, transitive = [context.headers])
    pch = ctx.actions.declare_file(ctx.label.name + ".pch")
    code = ctx.actions.declare_file(ctx.label.name + ".pic.o")
    cc = compiler(ctx, _UNCHECKED + ["-w"])

    flags = ["-iquote", ".", "-iquote", ctx.bin_dir.path]
    flags += ["-isystem" + folder for folder in context.system_includes.to_list()]
    flags += ["-D" + define for define in context.defines.to_list()]
    flags += ["-include-pch", ctx.attr.after[_HeaderInfo].file.path] if earlier else []
    flags += ["-fpch-instantiate-templates", "-fpch-codegen", "-Xclang", "-fno-pch-timestamp"]
    for output, inputs, arguments in [
        (pch, [], flags + ["-x", "c++-header", ctx.file.src.path]),
        (code, [pch], ["-O1" if ctx.attr.optimize else "-O0", "-fdata-sections", pch.path]),
    ]:
        ctx.actions.run(
            executable = cc.path,
            arguments = cc.flags + ["-c", "-o", output.path] + arguments,
            inputs = depset(inputs, transitive = [headers, cc.toolchain.all_files]),
            outputs = [output],
            env = cc.env,
            mnemonic = "Precompile",
        )

    linking, _ = cc_common.create_linking_context_from_compilation_outputs(
        name = ctx.label.name,
        actions = ctx.actions,
        cc_toolchain = cc.toolchain,
        feature_configuration = cc.features,
        compilation_outputs = cc_common.create_compilation_outputs(pic_objects = depset([code])),
        linking_contexts = [info.linking_context for info in earlier],
        user_link_flags = ["-fuse-ld=mold", "-Wl,--gc-sections"],
        disallow_dynamic_library = True,
    )
    compilation = cc_common.create_compilation_context(headers = depset([pch], transitive = [headers]))
    return [CcInfo(compilation_context = compilation, linking_context = linking), _HeaderInfo(file = pch)]

clang_header = rule(
    implementation = _clang_header_impl,
    attrs = {
        "after": attr.label(doc = "The clang_header that this one continues."),
        "hdrs": attr.label_list(allow_files = True, doc = "Headers of libraries that use this one."),
        "headers_of": attr.label_list(providers = [CcInfo], doc = "Included, but not linked."),
        "optimize": attr.bool(),
        "src": attr.label(allow_single_file = True, mandatory = True),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
    provides = [CcInfo],
)
