"""The tests of one folder of the state machine."""

load("//tools/build:defs.bzl", "xce_folder_test", "xce_folder_test_binary")

def state_tests(deps = []):
    """Declares a target for each NAME_test.cc of the package, and the binary that they share.

    Args:
      deps: what the tests need besides the state machine and its fixtures
    """
    for src in native.glob(["*_test.cc"]):
        xce_folder_test(
            name = src[:-len(".cc")],
            srcs = [src],
            deps = deps + ["//controller/state", "//controller/state:testutil"],
        )
    xce_folder_test_binary()
