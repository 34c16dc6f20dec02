"""Keeps the former labels of libraries that have moved to another package."""

def moved_libraries(name, libraries):
    """Declares a public alias for each of `libraries`, which are now in the package `name`."""
    for library in libraries:
        native.alias(
            name = library,
            actual = "//%s:%s" % (name, library),
            tags = ["manual"],
            visibility = ["//visibility:public"],
        )
