"""Writes @installed//:libraries.bzl, with what differs between the supported systems' libraries.

The libraries are Debian's, or those of the portable toolchain that $XCE_TOOLCHAIN names.
"""

# pkg-config adds what these need, in an order that also suits static archives.
_ABSEIL_PARTS = [
    "statusor",
    "status",
    "str_format",
    "flat_hash_map",
    "random_random",
    "hash",
    "cord",
    "synchronization",
    "time",
    "strings",
]

def _words_of(ctx, command, environment = {}):
    result = ctx.execute(command, environment = environment)
    if result.return_code != 0:
        fail("%s failed, so run tools/setup.sh: %s" % (command[0], result.stderr))
    return [word for word in result.stdout.replace("\n", " ").split(" ") if word]

def _archive(ctx, folders, names):
    """Returns the link option for the first of these archives that exists, or no option."""
    return ["-l:" + name for name in names for folder in folders if ctx.path(folder + "/" + name).exists][:1]

def _installed_libraries_impl(ctx):
    toolchain = ctx.os.environ.get("XCE_TOOLCHAIN")
    if toolchain:
        pkg_config = toolchain + "/conda/bin/pkg-config"
        environment = {"PKG_CONFIG_PATH": toolchain + "/conda/lib/pkgconfig"}
        include, pmix = toolchain + "/conda/include", toolchain + "/include"
        folders = [toolchain + "/conda/lib"]
    else:
        pkg_config, environment = "/usr/bin/pkg-config", {"PKG_CONFIG_PATH": ""}
        include = "/usr/include"
        pmix = _words_of(ctx, [pkg_config, "--variable=includedir", "pmix"], environment)[0]
        folders = _words_of(ctx, [pkg_config, "--variable=libdir", "libuv"], environment)
    options = _words_of(ctx, [pkg_config, "--libs"] + ["absl_" + part for part in _ABSEIL_PARTS], environment)
    options += ["-labsl_civil_time", "-labsl_time_zone"]  # conda-forge's .pc files omit these
    values = {
        "ABSEIL": [option[len("-labsl_"):] for option in options if option.startswith("-labsl_")],
        "CLI11_HEADERS": sorted(_words_of(ctx, ["find", include + "/CLI", "-name", "*.hpp", "-printf", "CLI/%P\\n"])),
        "INCLUDE_DIRECTORY": include,
        "PMIX_INCLUDE_DIRECTORY": pmix,
        "UV_ARCHIVE": _archive(ctx, folders, ["libuv_a.a", "libuv.a"]),
        "YAML_ARCHIVE": _archive(ctx, folders, ["libyaml-cpp.a"]),
    }
    ctx.file("BUILD.bazel", "")
    ctx.file("libraries.bzl", "".join(["%s = %r\n" % item for item in values.items()]))

installed_libraries = repository_rule(
    implementation = _installed_libraries_impl,
    configure = True,
    environ = ["XCE_TOOLCHAIN"],
    local = True,
)
