"""The tests of one folder of the state machine."""

load("//tools/build:defs.bzl", "xce_folder_test", "xce_folder_test_binary")

# Targets that run all cases of the folder again, in another cluster. See version_testutil.h.
_VARIANTS = {
    "oldest_version_test": {"XCE_TEST_VERSION": "oldest"},
    "previous_version_test": {"XCE_TEST_VERSION": "previous"},
}

def state_tests(deps = [], parts = {}, once = [], variants = True):
    """Declares a target for each NAME_test.cc of the package, and the binary that they share.

    Args:
      deps: what the tests need besides the state machine and its fixtures
      parts: by the name of a test, its `parts` (tools/build/tiers.bzl). No variant runs those.
      once: patterns of slow cases that the variants omit, because they choose their own
        versions or depend on none
      variants: False if no test of the package has a cluster
    """
    for src in native.glob(["**/*_test.cc"]):
        name = src.split("/")[-1][:-len(".cc")]
        xce_folder_test(
            name = name,
            timeout = "moderate",
            srcs = [src],
            parts = parts.get(name, {}),
            deps = deps + ["//controller/state", "//controller/state:testutil"],
        )
    xce_folder_test_binary()
    apart = once + [pattern for test in parts.values() for part in test.values() for pattern in part.patterns]
    for name, env in _VARIANTS.items() if variants else []:
        native.sh_test(
            name = name,
            size = "medium",
            srcs = [":folder_tests"],
            args = ["--gtest_filter=-" + ":".join(apart)],
            env = env,
        )
