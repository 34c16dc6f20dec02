"""Which files count as new. Every file here is a script that shellcheck rejects."""

import shutil

from scratch import LIST, ScratchTest


def script(kept=100, word="old"):
    """Returns a bad script that shares `kept` percent of its lines with script()."""
    lines = [f"echo {'old' if n < kept else word} line {n:03}\n" for n in range(100)]
    return "#!/bin/sh\nls $1\n" + "".join(lines)


class ExemptTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.write({"old.sh": script()})
        self.commit_base()

    def move(self, kept=100):
        (self.root / "old.sh").unlink()
        self.write({"moved here.sh": script(kept, "new")})

    def test_a_move_must_be_recorded_and_fmt_records_it(self):
        self.move()
        self.assert_fails("exempt list")
        self.fmt()
        self.assert_passes()
        self.assertEqual(self.git("diff", "--cached", "--name-only"), "")

    def test_a_file_stays_exempt_if_edited_in_the_move_and_rewritten_later(self):
        self.move(kept=70)
        self.commit()
        self.write({"moved here.sh": script(0, "rewritten")})
        self.commit()
        self.fmt()
        self.assert_passes()

    def test_a_move_with_a_large_edit_can_be_listed_by_hand(self):
        self.move(kept=30)
        self.fmt()
        self.commit()
        self.assert_fails("shellcheck")
        self.append(LIST, "moved here.sh\n")
        self.assert_passes()

    def test_listing_a_new_file_does_not_exempt_it(self):
        self.move(kept=0)
        self.fmt()
        self.append(LIST, "moved here.sh\n")
        self.commit()
        self.assert_fails("exempt list", "shellcheck")

    def test_a_copy_is_new(self):
        self.write({"copy.sh": script()})
        self.append(LIST, "copy.sh\n")
        self.assert_fails("exempt list", "shellcheck")

    def test_a_new_file_under_the_name_of_a_deleted_one_is_new(self):
        self.git("rm", "old.sh")
        self.commit()
        self.write({"old.sh": script(0, "new")})
        self.assert_fails("exempt list", "shellcheck")

    def test_a_reverted_deletion_stays_exempt(self):
        self.git("rm", "old.sh")
        self.commit()
        self.git("revert", "--no-edit", "HEAD")
        self.assert_passes()

    def test_a_shallow_clone_and_an_export_use_the_list(self):
        self.move()
        self.fmt()
        self.commit()
        self.git("clone", "--depth=1", self.root.as_uri(), "../shallow")
        shutil.copytree(self.root, self.temporary / "export", ignore=shutil.ignore_patterns(".git"))
        for copy in ("shallow", "export"):
            with self.subTest(copy):
                self.root = self.temporary / copy
                self.write({"ignored/new.sh": script()})
                self.assert_passes()
                self.assertIn("no git history", self.output)
                self.write({"new.sh": script()})
                self.assert_fails("shellcheck")

    def test_recorded_releases_are_data_but_their_drivers_are_code(self):
        self.write({"e2e/features/formats/kept/0.3/bin/a": script()})
        self.assert_passes()
        self.write({"e2e/features/formats/driver.sh": script()})
        self.assert_fails("shellcheck")

    def test_arguments_select_files_and_folders(self):
        self.write({"bad/a.sh": script(), "good/a.sh": "#!/bin/sh\ntrue\n"})
        self.assert_passes(args=["good/a.sh", "old.sh"])
        self.assert_fails("shellcheck", args=["bad"])
        self.assert_fails("shellcheck", args=["--caller", "bad", "a.sh"])
        self.assertEqual(self.lint("missing.sh"), 2)
