"""`ec2 watch`, which runs on a host and passes EC2's notices to XCE. It does not need boto3."""

from __future__ import annotations

import argparse
import email.utils
import http.client
import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Sequence
from typing import Any

REQUEST_TIMEOUT_S = 2
NOTICE_TIMEOUT_S = 20
MAX_REPLY_BYTES = 65536
MAX_REASON_CHARS = 200
# What an unreachable service or a malformed reply raises.
READ_ERRORS = (OSError, http.client.HTTPException, ValueError, LookupError, TypeError)


class Metadata:
    """A session with the instance metadata service, version 2. Methods raise READ_ERRORS."""

    def __init__(self, url: str) -> None:
        self._url = url.rstrip("/")
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        token = self._request("PUT", "api/token", {"X-aws-ec2-metadata-token-ttl-seconds": "60"})
        self._headers = {"X-aws-ec2-metadata-token": token}

    def get(self, path: str) -> Any:
        """Returns a JSON document, or None if there is none."""
        try:
            return json.loads(self._request("GET", f"meta-data/{path}", self._headers) or "null")
        except urllib.error.HTTPError as error:
            if error.code == http.HTTPStatus.NOT_FOUND:
                return None
            raise

    def _request(self, method: str, path: str, headers: dict[str, str]) -> str:
        request = urllib.request.Request(f"{self._url}/latest/{path}", None, headers, method=method)
        with self._opener.open(request, timeout=REQUEST_TIMEOUT_S) as reply:
            return str(reply.read(MAX_REPLY_BYTES), "utf-8")


def find_interruption(metadata: Metadata) -> str:
    """Describes the interruption of this spot instance, or returns an empty string."""
    spot = metadata.get("spot/instance-action")
    return f"EC2 spot interruption: {spot['action']} at {spot['time']}" if spot else ""


def find_maintenance(metadata: Metadata, notice_before_s: float, known: set[str]) -> str:
    """Describes maintenance that begins soon and is not `known`, or returns an empty string."""
    for event in metadata.get("events/maintenance/scheduled") or ():
        if event["State"] not in ("completed", "canceled"):
            begins_s = email.utils.parsedate_to_datetime(event["NotBefore"]).timestamp()
            reason = f"EC2 maintenance: {event['Code']} at {event['NotBefore']}"
            if begins_s - time.time() <= notice_before_s and reason not in known:
                return reason
    return ""


def main(arguments: Sequence[str]) -> None:
    """Waits for a notice, and returns when XCE has accepted the last one."""
    parser = argparse.ArgumentParser(
        prog="ec2 watch",
        description="Runs 'xce host notice' when EC2 announces the end of this instance.",
        allow_abbrev=False,
    )
    add = parser.add_argument
    add("--metadata-url", required=True, help="address of the instance metadata service")
    add("--notice-before", type=int, default=3600, help="seconds before scheduled maintenance")
    add("--interval", type=float, default=2, help="seconds between polls")
    add(
        "--keep-watching",
        action="store_true",
        default=os.environ.get("XCE_KEEP_WATCHING") == "1",
        help="continue after a maintenance notice (also XCE_KEEP_WATCHING=1)",
    )
    add("--xce", default="xce", help="path of the xce command")
    add("--dir", help="the directory that was given to 'xce join --run'")
    options = parser.parse_args(arguments)
    if not options.metadata_url.startswith(("http://", "https://")):
        parser.error("--metadata-url must begin with http:// or https://")
    if not 0.01 <= options.interval <= 60:
        parser.error("--interval must be from 0.01 to 60")
    if options.notice_before < 0:
        parser.error("--notice-before must not be negative")
    command = [options.xce, "host", "notice", *(["--dir", options.dir] if options.dir else [])]

    reason = last_error = ""
    interruption = ""
    reported: set[str] = set()
    while True:
        try:
            if not reason:
                metadata = Metadata(options.metadata_url)
                interruption = find_interruption(metadata)
                reason = interruption or find_maintenance(metadata, options.notice_before, reported)
            if reason:
                notice = [*command, "--reason", reason[:MAX_REASON_CHARS]]
                subprocess.run(notice, check=True, timeout=NOTICE_TIMEOUT_S)
                if interruption or not options.keep_watching:
                    return
                reported.add(reason)
            reason = last_error = ""
        except (*READ_ERRORS, subprocess.SubprocessError) as error:
            if repr(error) != last_error:
                step = "report the notice" if reason else "read the metadata"
                print(f"ec2 watch: cannot {step}: {error}", file=sys.stderr)
            last_error = repr(error)
        time.sleep(options.interval)
