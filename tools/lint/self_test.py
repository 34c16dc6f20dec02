"""./dev lint --self-test: runs the tests in testing/. The last line is "N passed, N failed"."""

import argparse
import sys
import unittest
from pathlib import Path


def main() -> int:
    """Returns 0 if at least one test ran and none failed."""
    parser = argparse.ArgumentParser(prog="./dev lint --self-test", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="TEXT", help="only tests with this in the name")
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{name}*" for name in parser.parse_args().names] or None
    suite = loader.discover(str(Path(__file__).with_name("testing")), "*_test.py")
    result = unittest.TextTestRunner(sys.stdout, verbosity=2).run(suite)
    # Several failed subtests count as one failed test.
    failed = len({test.id().split()[0] for test, _ in result.failures + result.errors})
    passed = max(result.testsRun - failed, 0)
    print(f"{passed} passed, {failed} failed")
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
