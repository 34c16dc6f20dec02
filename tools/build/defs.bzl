"""The one facade for XCE's C++ targets: language level is in .bazelrc, warnings and copts are here and only here.

Includes are written from the workspace root ("model/types/job.h"). Visibility is private unless said otherwise.
"""

load("//tools/build:combine.bzl", "combined", "is_combined")
load("//tools/build:development.bzl", "by_compiler", "clang_header_for")
load("//tools/build:precompiled.bzl", "FOLD_INLINES", "REPORT_PRECOMPILED", "precompiled_for")
load("//tools/build:pure.bzl", "pure_mark")
load("//tools/build:tiers.bzl", "gtest_targets", "tier_tags")

_WARNINGS = [
    "-Wall",
    "-Wextra",
    "-Werror",
    "-Wno-missing-field-initializers",
    "-Wno-sign-compare",
]

_CXX_WARNINGS = [
    "-Wnon-virtual-dtor",
    "-Woverloaded-virtual",
]

# Clang warns about these in code that is correct, or inside the standard library of GCC 12.
_CLANG_WARNINGS = [
    "-Wno-deprecated-declarations",
    "-Wno-unknown-warning-option",
]

# For copts of code whose speed does not matter, such as option parsing and printing: GCC compiles it faster.
LIGHTLY_OPTIMIZED = ["-O1"]

_ALONE = ".alone"
_GTEST_MAIN = "//tools/build:folder_test_main"

def _clang_header(srcs, copts, deps):
    if not precompiled_for(srcs, []).header:  # not C++
        return struct(copts = [], deps = [])
    return clang_header_for(deps if type(deps) == "list" else [], is_test = "-O0" in copts)

def _copts(srcs, copts, deps, combine = True):
    # g++ refuses C++ warnings for C only with a warning, which -Werror would raise: ask for them only when no C file is there.
    has_c = any([type(s) == "string" and s.endswith(".c") for s in srcs])
    header = precompiled_for(srcs, copts).header
    gcc = copts
    if header and not (combine and is_combined(srcs)):  # units include it themselves
        gcc = gcc + ["-include", header]

    # The development build optimizes only the code of its precompiled header.
    clang = [copt for copt in copts if not copt.startswith("-O")] + _CLANG_WARNINGS + _clang_header(srcs, copts, deps).copts
    reported = REPORT_PRECOMPILED if header else []
    folded = FOLD_INLINES if header and copts == ["-O0"] else []
    return _WARNINGS + ([] if has_c else _CXX_WARNINGS) + by_compiler(clang, gcc) + reported + folded

def _srcs(name, srcs, copts, testonly):
    return combined(name, srcs, precompiled_for(srcs, copts).header, testonly)

def _deps(srcs, copts, deps):
    return deps + precompiled_for(srcs, copts).deps + _clang_header(srcs, copts, deps).deps

def xce_cc_library(name, srcs = [], hdrs = [], deps = [], copts = [], **kwargs):
    """A cc_library with XCE's warnings as errors."""
    native.cc_library(
        name = name,
        srcs = _srcs(name, srcs, copts, kwargs.get("testonly", False)),
        hdrs = hdrs,
        copts = _copts(srcs, copts, deps),
        deps = _deps(srcs, copts, deps),
        **kwargs
    )

def xce_pure_library(name, srcs = [], hdrs = [], deps = [], copts = [], tags = [], separate_srcs = [], **kwargs):
    """A cc_library that may depend only on other pure libraries and on the allow-list in pure.bzl.

    Pure code has no clock, no randomness, no I/O and no threads; tools/lint/pure_check.py reads the sources for those.
    separate_srcs are never combined with other files, so that a test can replace their functions at link time.
    """
    for attribute in ["linkopts", "additional_linker_inputs", "linkstamp"]:
        if attribute in kwargs:
            fail("xce_pure_library '%s' must not set %s: a pure library links nothing" % (name, attribute))
    pure_mark(
        name = name + ".pure",
        deps = deps,
        owner = name,
        tags = tags,
        testonly = kwargs.get("testonly", False),
        visibility = ["//visibility:private"],
    )
    native.cc_library(
        name = name,
        srcs = _srcs(name, srcs, copts, kwargs.get("testonly", False)) + separate_srcs,
        hdrs = hdrs,
        copts = _copts(srcs, copts, deps),
        tags = tags,
        deps = _deps(srcs, copts, deps) + [":" + name + ".pure"],
        **kwargs
    )

def xce_cc_binary(name, srcs = [], deps = [], copts = [], **kwargs):
    """A cc_binary with XCE's warnings as errors."""
    native.cc_binary(
        name = name,
        srcs = _srcs(name, srcs, copts, kwargs.get("testonly", False)),
        copts = _copts(srcs, copts, deps),
        deps = _deps(srcs, copts, deps),
        **kwargs
    )

def xce_cc_test(name, srcs, deps = [], copts = [], size = "small", main = True, optimize = False, **kwargs):
    """A GoogleTest cc_test; main = False when the test brings its own main(). See tiers.bzl for `tier` and `parts`.

    The test's own sources are not optimised, which halves the time to compile them; optimize = True for one that computes or measures.
    """
    copts = copts if optimize else copts + ["-O0"]
    targets = gtest_targets(name, size = size, **kwargs)
    native.cc_test(
        srcs = _srcs(name, srcs, copts, testonly = True),
        copts = _copts(srcs, copts, deps),
        deps = _deps(srcs, copts, deps) + ([_GTEST_MAIN] if main else []),
        **targets[0]
    )
    for part in targets[1:]:
        native.sh_test(srcs = [name], **part)

def _path_of(src):
    return src[2:].replace(":", "/") if src.startswith("//") else native.package_name() + "/" + src

def xce_folder_test(name, srcs, deps = [], size = "small", tags = [], data = [], tier = None, parts = {}, **kwargs):
    """A GoogleTest target that shares one binary with the other such tests of its package.

    It still runs in its own process, and runs only the tests of its `srcs`. The BUILD file must end
    with xce_folder_test_binary(). NAME.alone is the same test in a binary of its own, which is
    quicker to rebuild while you work on one file. Use xce_cc_test for a test that needs its own
    main(), optimisation, or replacements for library functions. A subfolder with few tests can
    export them to its parent, so that the same templates are not compiled again.
    """
    native.cc_test(
        name = name + _ALONE,
        size = size,
        srcs = srcs,
        copts = _copts(srcs, ["-O0"], deps, combine = False),
        data = data,
        tags = tags + tier_tags(tier) + ["manual"],
        deps = _deps(srcs, ["-O0"], deps) + [_GTEST_MAIN],
        **kwargs
    )
    files = [_path_of(src) for src in srcs if src.endswith(".cc")]
    for target in gtest_targets(name, tier, parts, tags, size = size, data = data, **kwargs):
        native.sh_test(srcs = [":folder_tests"], env = {"XCE_TEST_FILES": " ".join(files)}, **target)

def xce_folder_test_binary():
    """The binary of every xce_folder_test that the BUILD file has declared before this call."""
    tests = [rule for name, rule in native.existing_rules().items() if name.endswith(_ALONE)]
    srcs = {src.lstrip(":"): None for test in tests for src in test["srcs"]}.keys()
    implied = tuple(_deps(srcs, ["-O0"], [_GTEST_MAIN]))
    deps = {dep: None for test in tests for dep in test["deps"] if not dep.endswith(implied)}
    xce_cc_binary(
        name = "folder_tests",
        testonly = True,
        srcs = sorted(srcs),
        copts = ["-O0"],
        deps = deps.keys() + [_GTEST_MAIN],
    )

def xce_capnp_library(name, srcs, deps = [], **kwargs):
    """Cap'n Proto schemas compiled to C++; include "<package>/<file>.capnp.h".

    Schemas import one another by relative path, and "/capnp/c++.capnp" from the system. deps: other xce_capnp_library
    targets that srcs import.
    """
    for src in srcs:
        if not src.endswith(".capnp"):
            fail("xce_capnp_library '%s': %s is not a .capnp file" % (name, src))
    native.filegroup(
        name = name + ".schemas",
        srcs = srcs + [_absolute(dep) + ".schemas" for dep in deps],
        visibility = kwargs.get("visibility"),
    )
    native.genrule(
        name = name + ".gen",
        srcs = srcs + [":" + name + ".schemas"],
        outs = [src + ext for src in srcs for ext in [".h", ".c++"]],
        cmd = " && ".join([
            "capnp compile -oc++:$(GENDIR) " + " ".join(["$(location %s)" % src for src in srcs]),
        ]),
        message = "Compiling Cap'n Proto schemas",
        visibility = ["//visibility:private"],
    )
    native.cc_library(
        name = name,
        srcs = [src + ".c++" for src in srcs],
        hdrs = [src + ".h" for src in srcs],
        copts = ["-w"],
        deps = deps + ["//third_party/capnp"],
        **kwargs
    )

def _absolute(label):
    # "//a/b" has the target name b spelled out, so that a suffix can be added to it.
    if label.startswith("//") and ":" not in label:
        return label + ":" + label.split("/")[-1]
    return label
