#!/usr/bin/env -S python3 -B
"""Tests of words.py."""

import unittest
from pathlib import Path

import reference
import words

EMPTY_SECTION = "<!-- generated: flags -->\n<!-- end of generated text -->\n"


class WordsTest(unittest.TestCase):
    def test_punctuation_alone_is_not_a_word(self) -> None:
        self.assertEqual(words.count("## Limits\n\n| `--max` | 10 |\n|---|---|\n- één\n"), 4)

    def test_code_counts_without_its_fences(self) -> None:
        self.assertEqual(words.count("```\n$ xce wait 1\n```\n"), 3)

    def test_separates_generated_words_and_adds_up_each_folder(self) -> None:
        filled = reference.fill(f"One\n{EMPTY_SECTION}two\n{EMPTY_SECTION}", {"flags": "a b c"})
        pages = {
            Path("docs/b/first.md"): filled,
            Path("docs/b/second.md"): "word " * 1000,
            Path("docs/README.md"): "The index",
        }
        self.assertEqual(
            [line.split() for line in words.table(pages).splitlines()],
            [
                ["FOLDER", "WRITTEN", "GENERATED"],
                ["docs", "2", "0"],
                ["docs/b", "1,002", "6"],
                ["total", "1,004", "6"],
            ],
        )


if __name__ == "__main__":
    unittest.main()
