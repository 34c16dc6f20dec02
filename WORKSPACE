workspace(name = "xce")

# Everything that Bazel needs lies in this tree or is installed by tools/setup.sh: no rule downloads
# anything.

load("//tools/build:installed.bzl", "installed_libraries")

installed_libraries(name = "installed")

# Bazel's own packages load these three. Debian ships a Bazel without them; the stubs re-export the native rules.
local_repository(
    name = "rules_cc",
    path = "third_party/rules_cc",
)

local_repository(
    name = "rules_java",
    path = "third_party/rules_java",
)

local_repository(
    name = "remote_coverage_tools",
    path = "third_party/remote_coverage_tools",
)

# Our own rules_go, which needs no network. Its README.md lists what upstream's needs instead.
local_repository(
    name = "io_bazel_rules_go",
    path = "third_party/rules_go",
)

load("@io_bazel_rules_go//go:deps.bzl", "go_register_toolchains", "go_rules_dependencies")

go_rules_dependencies()

go_register_toolchains(
    modules = [
        "apiserver",
        "e2e/failover/checker/check",
        "tools/build/testdata/go",
    ],
    version = "host",
)
