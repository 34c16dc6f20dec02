#!/usr/bin/env -S python3 -B
"""The chart's certificate job, with the real commands and with secrets in memory."""

import argparse
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).absolute().with_name("image") / "pod"))
import certificates

ROOT = Path(__file__).absolute().parents[1]


class MemoryStore(dict):
    def read(self, name):
        return certificates.Secret(name, dict(self.get(name, {})), None)

    def add(self, secret, files):
        self[secret.name] = secret.files | files


def update(store, workers):
    options = argparse.Namespace(prefix="xce", workers=workers, days=30, https_names=["localhost"])
    with tempfile.TemporaryDirectory() as folder:
        certificates.update(store, options, Path(folder))


class CertificatesTest(unittest.TestCase):
    def test_keeps_only_the_records_of_valid_certificates(self):
        store = MemoryStore()
        update(store, workers=1)
        before = dict(store["xce-authority"])
        store["xce-authority"]["issued.txt"] += b"7AB worker old\n"
        store["xce-authority"]["ledger.txt"] += b"issued 1700000000 00ff 7AB\n"
        update(store, workers=2)
        for name in ("issued.txt", "ledger.txt"):
            *kept, added = store["xce-authority"][name].splitlines()
            self.assertEqual(kept, before[name].splitlines())
            self.assertNotIn(b"7AB", added.split())


if __name__ == "__main__":
    os.environ["PATH"] = f"{ROOT}/cli:{ROOT}/apiserver:{os.environ['PATH']}"
    unittest.main()
