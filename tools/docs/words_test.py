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

    def test_counts_the_prose_around_code_blocks(self) -> None:
        for block in (
            "```\n$ xce wait 1\n```",
            '```sh title="a job.sh"\n#!/bin/sh\n\necho `date`\n```',
            "<!-- numbers vary -->\n```console\n$ xce jobs\n```",
            "    ```sh\n    xce drain n1\n    ```",
            "````md\n```\ninner block\n```\n````",
        ):
            with self.subTest(block):
                self.assertEqual(words.count(f"One\n{block}\ntwo `three`\n{block}\nfour\n"), 4)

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
