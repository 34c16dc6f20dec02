"""Declares GoogleTest scenarios, which run whole clusters of real daemons."""

load("//tools/build:defs.bzl", "xce_folder_test")

CONTROLLER = ["//controller:xce_controller"]
WORKERS = CONTROLLER + ["//scheduler:xce_scheduler", "//worker:xcecd"]
CLI = ["//cli:xce", "//cli:xce_test"]
API_SERVER = ["//apiserver:xce_apiserver"]
FAULTS = ["//e2e/framework:libsystem_faults.so"]
LINKS = ["//e2e/framework:liblinks.so"]

def scenario(name, data, deps = [], tags = [], **kwargs):
    """The xce_folder_test of NAME.cc. `data` lists the programs that it runs."""

    # Go's programs and preloaded libraries do not work with a sanitizer.
    unsanitized = any([label in data for label in API_SERVER + FAULTS + LINKS])
    xce_folder_test(
        name = name,
        size = "medium",
        srcs = [name + ".cc"],
        data = data,
        tags = tags + (["no-sanitizer"] if unsanitized else []),
        deps = deps + [
            "//common/net:frame",
            "//model/tls:pki",
            "//e2e/framework:fixture",
            "//e2e/framework:http",
            "//third_party/absl",
            "//third_party/json",
        ],
        **kwargs
    )
