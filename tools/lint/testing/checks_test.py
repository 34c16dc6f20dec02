"""Each tool rejects a bad new file, and accepts the same file when it is exempt or was moved."""

import checks
from scratch import ScratchTest

USE_AFTER_MOVE = """\
struct Box {
  Box();
  Box(Box&& other) noexcept;
  void use();
};
namespace std {
template <class T>
T&& move(T& value);
}
inline void pass_on(Box box) {
  Box other(std::move(box));
  box.use();
}
"""
# By check: a file that this check rejects, its text, and a part of the expected finding.
BAD = {
    "clang-format": ("ugly.cc", "int  ugly( ) ;\n", "not formatted"),
    "clang-tidy": ("bad.h", USE_AFTER_MOVE, "bugprone-use-after-move"),
    "gofmt": ("go/ugly.go", "package p\nconst  Ugly=1\n", "not formatted"),
    "go vet": (
        "go/vet.go",
        'package p\n\nimport "sync"\n\nfunc Copy(m sync.Mutex) {}\n',
        "passes lock by value",
    ),
    "staticcheck": ("go/unused.go", "package p\n\nfunc unused() {}\n", "U1000"),
    "ruff": ("unused.py", "import os\n", "F401"),
    "ruff format": ("ugly.py", "UGLY=1\n", "not formatted"),
    "mypy": ("untyped.py", "def double(n):\n    return 2 * n\n", "no-untyped-def"),
    "eslint": ("unused.js", "const unused = 1;\n", "no-unused-vars"),
    "tsc": ("untyped.js", "export const double = (n) => 2 * n;\n", "TS7006"),
    "prettier": ("ugly.js", "export const  ugly=1\n", "not formatted"),
    "shellcheck": ("no_extension", "#!/bin/sh\nls $1\n", "SC2086"),
    "shfmt": ("ugly.sh", "#!/bin/sh\n   true\n", "not formatted"),
    "buildifier": ("bad.bzl", "HALF = 4 / 2\n", "integer-division"),
}
BAD_FILES = {name: text for name, text, _ in BAD.values()}
# Clean files that include, import or share a package with the bad ones.
GOOD_FILES = {
    "good.cc": '#include "bad.h"\n',
    "good.c": "int good(void) { return 0; }\n",
    "go/good.go": "package p\n\nconst Good = 1\n",
    "good.py": "import untyped\n\nFOUR: int = untyped.double(2)\n",
    "good.js": 'import { double } from "./untyped.js";\n\nexport const four = double(2);\n',
    "good.sh": "#!/bin/sh\ntrue\n",
    "good.bzl": "GOOD = 1\n",
}
FORMATTERS = ("clang-format", "gofmt", "ruff format", "prettier", "shfmt")


class ChecksTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.write({"go.mod": "module example.invalid/scratch\n\ngo 1.23\n"})
        self.write(BAD_FILES, "old")
        self.commit_base()

    def assert_every_check_passes(self):
        self.assert_passes()
        self.assertLessEqual(BAD.keys(), self.verdicts.keys())

    def test_every_check_rejects_a_bad_new_file(self):
        self.assertEqual(BAD.keys(), {check.name for check in checks.CHECKS})
        self.write(BAD_FILES, "new")
        self.assert_fails(*BAD)
        for check, (name, _, finding) in BAD.items():
            with self.subTest(check):
                report = self.output.partition(f"lint: {check}: FAILED")[0].rpartition("lint: ")[2]
                self.assertIn(f"new/{name}", report)
                self.assertIn(finding, report)

    def test_exempt_files_pass_even_if_new_files_use_them(self):
        self.write(GOOD_FILES, "old")
        self.assert_every_check_passes()

    def test_moved_files_pass_even_if_new_files_use_them(self):
        self.git("mv", "old", "moved")
        self.fmt()
        self.commit()
        self.write(GOOD_FILES, "moved")
        self.assert_every_check_passes()

    def test_fmt_formats_new_files_and_leaves_exempt_ones(self):
        self.write({BAD[check][0]: BAD[check][1] for check in FORMATTERS}, "new")
        self.write({"new/BUILD.bazel": "filegroup( name='a' )\n"})
        self.assert_fails(*FORMATTERS, "buildifier")
        self.fmt()
        self.assert_passes()
        self.assertEqual(self.git("diff", "--name-only"), "")

    def test_a_new_header_is_checked_through_its_source_and_the_cache_follows_it(self):
        self.write({"new/a.cc": '#include "new/a.h"\n', "new/a.h": "int a();\n"})
        self.assert_passes()
        self.write({"new/a.h": USE_AFTER_MOVE})
        self.assert_fails("clang-tidy")
        self.assert_fails("clang-tidy")

    def test_combined_sources_are_all_checked_even_if_they_clash(self):
        self.write({"new/a.cc": "int a();\n", "new/b.cc": USE_AFTER_MOVE})
        self.assert_fails("clang-tidy")
        self.assertIn("new/b.cc:12:3: error: 'box' used after it was moved", self.output)
        self.write({"new/a.cc": "struct Box {};\n"})
        self.assert_fails("clang-tidy")
        self.assertIn("new/b.cc:12:3: error: 'box' used after it was moved", self.output)
        self.assertNotIn("redefinition", self.output)

    def test_code_that_does_not_compile_fails(self):
        self.write({"new/a.cc": '#include "missing.h"\n'})
        self.append("old/go/unused.go", "\nvar Broken = missing\n")
        self.write({"old/go/good.go": GOOD_FILES["go/good.go"]})
        self.assert_fails("clang-tidy", "go vet", "staticcheck")

    def test_a_go_dependency_that_does_not_compile_fails(self):
        self.append("old/go/unused.go", "\nvar Broken = missing\n")
        self.write({"new/a.go": 'package p\n\nimport _ "example.invalid/scratch/old/go"\n'})
        self.assert_fails("go vet", "staticcheck")

    def test_go_tests_and_files_outside_the_build_are_checked(self):
        for name, constraint in (("new/a_test.go", ""), ("other/a.go", "//go:build ignore\n\n")):
            self.write({name: constraint + BAD["go vet"][1] + "\nfunc unused() {}\n"})
            self.assert_fails("go vet", "staticcheck", args=[name])

    def test_tests_are_linted_but_not_type_checked(self):
        self.write({"a_test.py": BAD["mypy"][1], "e2e/a.js": BAD["tsc"][1]})
        self.assert_passes()
        self.write({"b_test.py": BAD["ruff"][1], "e2e/b.js": BAD["eslint"][1]})
        self.assert_fails("ruff", "eslint")

    def test_a_failing_tree_check_fails_the_run(self):
        self.write({"tools/lint/tree_checks.txt": "good: true\nbad: false\nabsent: ./absent\n"})
        self.assert_fails("bad", "absent")
