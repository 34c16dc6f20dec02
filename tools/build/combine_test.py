"""Combined sources compile, and mean what they meant as separate files."""

import subprocess
import tempfile
import unittest
from pathlib import Path

import combine


def private(code):
    return f"namespace {{\n{code}\n}}  // namespace\n"


class CombineTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def units(self, files, count=3, header=""):
        for name, text in files.items():
            (self.folder / name).write_text(text)
        outputs = [self.folder / f"unit{i}.cc" for i in range(count)]
        sources = [str(self.folder / name) for name in files]
        combine.main([header, *sources, "--", *map(str, outputs)])
        return [output for output in outputs if output.read_text()]

    def exit_code(self, units):
        program = self.folder / "program"
        subprocess.run(["g++", "-Werror", "-o", program, *units], check=True)
        return subprocess.run([program], check=False).returncode

    def test_only_units_with_code_include_the_precompiled_header(self):
        (self.folder / "first.h").write_text("constexpr int kCode = 7;\n")
        units = self.units({"a.cc": "int main() { return kCode; }\n"}, header="first.h")
        self.assertEqual(len(units), 1)
        self.assertEqual(self.exit_code(units), 7)

    def test_unrelated_files_share_a_unit_and_keep_their_line_numbers(self):
        units = self.units(
            {
                "a.cc": private("int one() { return 1; }") + "int a() { return one(); }\n",
                "b.cc": "// one() is only mentioned\nint main() { return a() + __LINE__; }\n",
            }
        )
        self.assertEqual(len(units), 1)
        self.assertEqual(self.exit_code(units), 3)

    def test_a_private_overload_does_not_capture_a_call_in_a_later_file(self):
        units = self.units(
            {
                "a.cc": private("int pick(int) { return 1; }") + "int a() { return pick(0); }\n",
                "b.cc": "int pick(long) { return 2; }\nint main() { return pick(0); }\n",
            }
        )
        self.assertEqual(self.exit_code(units), 2)

    def test_equal_private_names_go_to_different_units(self):
        for code in ("const int kSize = 1;", "struct Row {};", "enum { kA, kB };", "int t[2];"):
            with self.subTest(code):
                self.assertEqual(len(self.units({"a.cc": private(code), "b.cc": private(code)})), 2)

    def test_a_macro_ends_with_its_file(self):
        second = "#ifndef CODE\n#define CODE 2\n#endif\nint main() { return CODE; }\n"
        self.assertEqual(
            self.exit_code(self.units({"a.cc": "#define CODE 1\n", "b.cc": second})), 2
        )

    def test_test_files_with_equal_helpers_share_a_unit(self):
        helper = private("int helper() { return 1; }")
        units = self.units({"a_test.cc": helper, "b_test.cc": helper, "c.cc": "int main() {}\n"})
        self.assertEqual(len(units), 1)
        self.assertEqual(self.exit_code(units), 0)

    def test_a_public_class_may_hold_a_private_type(self):
        text = private("struct Part {};") + "struct Whole { Part part; };\nint main() {}\n"
        self.assertEqual(self.exit_code(self.units({"a.cc": text})), 0)

    def test_too_many_clashes_are_an_error(self):
        with self.assertRaisesRegex(SystemExit, "need 2 units"):
            self.units({"a.cc": private("int x;"), "b.cc": private("int x;")}, count=1)


if __name__ == "__main__":
    unittest.main()
