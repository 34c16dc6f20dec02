#!/usr/bin/env python3
"""The lists of what older daemons cannot honour follow from the schema, and are complete."""

import sys
import unittest

sys.path.insert(0, "model/types")
import generate_releases as generator

OTHER_ROOTS = "".join(
    f"struct {name} @0x1 {{\n}}\n" for name in generator.ROOTS["scheduler"] if name != "JobSpec"
)


def schema(*options, since="0.3"):
    fields = "".join(f"  {field};  # ptr[0]\n" for field in options)
    return generator.parse(
        f'struct JobSpec @0x1 {{\n  options @0 :List(Options) $since("{since}");\n}}\n'
        f"struct Options @0x2 {{\n{fields}}}\n{OTHER_ROOTS}"
    )


class GenerateReleasesTest(unittest.TestCase):
    def test_a_new_field_must_say_who_needs_it(self):
        fields = schema(
            'old @0 :Bool $since("0.4")',
            'forgotten @1 :Bool $since("0.5") $public(void)',
            'plain @2 :Bool $since("0.6") $anyDaemon(void)',
            'placed @3 :Text $since("0.6") $scheduler("racks; all of them")',
        )
        self.assertEqual(generator.unclassified(fields, 5), ["JobSpec.options.forgotten"])
        self.assertEqual(generator.unclassified(fields, 6), [])

    def test_the_fields_of_a_new_struct_are_new(self):
        fields = schema("inner @0 :Bool", since="0.6")
        self.assertEqual(generator.unclassified(fields, 6), ["JobSpec.options.inner"])

    def test_the_newest_field_decides(self):
        fields = schema(
            'olderOne @0 :Bool $since("0.4") $worker("containers")',
            'newerOne @1 :Bool $since("0.6") $worker("sheets")',
            'placed @2 :Bool $since("0.6") $scheduler("racks")',
        )
        tests = generator.function(fields, "worker", "JobSpec").splitlines()[1:-2]
        self.assertEqual(len(tests), 2)
        self.assertRegex(tests[0], r'value\.options.*newer_one.*return \{6, "sheets"\}')
        self.assertRegex(tests[1], r'older_one.*return \{4, "containers"\}')


if __name__ == "__main__":
    unittest.main()
