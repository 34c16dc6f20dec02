#!/usr/bin/env python3
"""The timers fire every day in every time zone, and their services wait for the disks."""

import datetime
import re
import unittest
import zoneinfo
from pathlib import Path

TIMERS = sorted(Path("packaging/systemd").glob("*.timer"))


class TimersTest(unittest.TestCase):
    def test_the_time_exists_on_the_days_when_clocks_go_forward(self):
        zones = [zoneinfo.ZoneInfo(name) for name in zoneinfo.available_timezones()]
        self.assertTrue(TIMERS and zones)
        for timer in TIMERS:
            [clock] = re.findall(r"(?m)^OnCalendar=\*-\*-\* (\d\d:\d\d)$", timer.read_text())
            first = datetime.datetime.fromisoformat(f"2027-01-01 {clock}")
            days = [first + datetime.timedelta(days=n) for n in range(365)]
            # For a time that is skipped, the second reading has the larger offset.
            skipping = [
                zone.key
                for zone in zones
                if any(zone.utcoffset(day) < zone.utcoffset(day.replace(fold=1)) for day in days)
            ]
            self.assertEqual(skipping, [], timer)

    def test_a_run_that_catches_up_after_a_boot_waits_for_its_disk(self):
        for timer in TIMERS:
            service = timer.with_suffix(".service").read_text()
            self.assertRegex(service, r"(?m)^After=.*\bremote-fs\.target")
            for folder in re.findall(r"_DIR=(\S+)", service):
                self.assertIn(f"\nRequiresMountsFor={folder}\n", service)


if __name__ == "__main__":
    unittest.main()
