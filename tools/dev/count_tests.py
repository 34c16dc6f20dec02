#!/usr/bin/env python3
"""count_tests.py EVENTS CODE: prints "N passed, N failed" of a `bazel test` run.

EVENTS is the file that --build_event_json_file wrote, CODE bazel's exit status. A test target that was found but did not
run (it failed to build, or Bazel stopped before) counts as failed. A line before tells of each target how many of its
cases were skipped. Exit status 0 only if bazel succeeded, at least one test ran and none failed.
"""

import collections
import json
import re
import sys
import urllib.parse

LAST_LINES = 12  # of a failed test's log, repeated below its name
PASSED = {"PASSED", "FLAKY"}
SKIPPED = re.compile(r"^(?:skipped |\[  SKIPPED \] \S+ \()", re.M)  # of e2e/system/slurm, of GoogleTest


def count(events):
    """Returns {label: status} of all test targets in an iterable of build events."""
    status = {}
    for event in events:
        name = event.get("id", {})
        if "targetConfigured" in name:
            configured = event.get("configured", {})
            if "testSize" in configured or configured.get("targetKind", "").endswith("_test rule"):
                status.setdefault(name["targetConfigured"]["label"], "NOT RUN")
            elif event.get("aborted"):
                # The kind of a target that failed in analysis is unknown; a name tells a test by the house's convention.
                label = name["targetConfigured"]["label"]
                if label.endswith("_test") and event["aborted"].get("reason") not in ("SKIPPED", "NO_ANALYZE"):
                    status.setdefault(label, "NOT ANALYZED")
        elif "testSummary" in name:
            status[name["testSummary"]["label"]] = event.get("testSummary", {}).get("overallStatus", "NO_STATUS")
    return status


def logs(events):
    """Yields the label, status and log of each run of a test."""
    for event in events:
        for output in event.get("testResult", {}).get("testActionOutput", []):
            if output.get("name") != "test.log":
                continue
            path = urllib.parse.unquote(urllib.parse.urlparse(output["uri"]).path)
            try:
                with open(path, encoding="utf-8", errors="replace") as log:
                    yield event["id"]["testResult"]["label"], event["testResult"].get("status"), log.read()
            except OSError:
                pass  # it is elsewhere


def skipped(events):
    """Returns {label: cases that were skipped, by its log}."""
    counts = collections.Counter()
    for label, _, log in logs(events):
        counts[label] += len(SKIPPED.findall(log))
    return +counts


def read(path):
    """Yields the events of a file whose last line may be cut short."""
    with open(path, encoding="utf-8") as file:
        for line in file:
            try:
                yield json.loads(line)
            except ValueError:
                return


def main():
    code = int(sys.argv[2])
    status = count(read(sys.argv[1]))
    bad = sorted(label for label, s in status.items() if s not in PASSED)
    passed = len(status) - len(bad)
    sys.stderr.flush()
    for label, cases in sorted(skipped(read(sys.argv[1])).items()):
        print("%s: %d skipped" % (label, cases))
    endings = {label: log.splitlines()[-LAST_LINES:] for label, s, log in logs(read(sys.argv[1])) if s not in PASSED}
    for label in bad:
        print("%s: %s" % (label, status[label]))
        for line in endings.get(label, []):
            print("  | " + line)
    if code and not bad:
        print("bazel failed with exit status %d: see above" % code)
    elif not status:
        print("no test was found")
    print("%d passed, %d failed" % (passed, len(bad)), flush=True)
    return code or (1 if bad or not passed else 0)


if __name__ == "__main__":
    sys.exit(main())
