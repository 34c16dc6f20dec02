"""One tab of a headless Chromium, controlled through its DevTools pipe."""

from __future__ import annotations

import base64
import json
import subprocess
from pathlib import Path
from typing import Any

FLAGS = (
    "--no-sandbox",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--hide-scrollbars",
    "--lang=en-US",
    "--remote-debugging-pipe",
)


class Tab:
    """Keeps its profile in `folder`. `errors` has the exceptions that its pages have not caught."""

    def __init__(self, folder: Path) -> None:
        self.errors: list[str] = []
        self._calls = 0
        self._unread = b""
        self._session: dict[str, str] = {}
        # Chromium reads commands from descriptor 3, and answers on descriptor 4.
        program = 'exec chromium-headless-shell "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1'
        self._browser = subprocess.Popen(
            ["sh", "-c", program, "sh", *FLAGS, f"--user-data-dir={folder}"],
            env={"HOME": str(folder), "PATH": "/usr/bin:/bin", "TZ": "UTC"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            bufsize=0,
        )
        target = self.call("Target.createTarget", url="about:blank")
        self._session = self.call("Target.attachToTarget", **target, flatten=True)
        self.call("Runtime.enable")

    def call(self, method: str, **params: Any) -> Any:
        """Returns the result of a method of the DevTools protocol."""
        assert self._browser.stdin
        self._calls += 1
        request = {"id": self._calls, "method": method, "params": params, **self._session}
        self._browser.stdin.write(json.dumps(request).encode() + b"\0")
        while (message := self._receive()).get("id") != self._calls:
            if message.get("method") == "Runtime.exceptionThrown":
                self.errors.append(json.dumps(message["params"]["exceptionDetails"]))
        if "error" in message:
            raise RuntimeError(f"{method}: {message['error']}")
        return message["result"]

    def _receive(self) -> Any:
        assert self._browser.stdout
        while b"\0" not in self._unread:
            if not (more := self._browser.stdout.read(1 << 20)):
                raise RuntimeError("chromium-headless-shell is not installed, or has exited")
            self._unread += more
        message, self._unread = self._unread.split(b"\0", 1)
        return json.loads(message)

    def evaluate(self, code: str) -> Any:
        """Returns the value of JavaScript code, or None if it throws."""
        answer = self.call(
            "Runtime.evaluate", expression=code, returnByValue=True, awaitPromise=True
        )
        return None if "exceptionDetails" in answer else answer["result"].get("value")

    def resize(self, width: int, height: int) -> None:
        """Sets the size of the window, and waits until the page is drawn again."""
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.call("Emulation.setDeviceMetricsOverride", **size)
        self.evaluate("new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)))")

    def open(self, url: str) -> None:
        """Loads the page again, even if only the fragment of its URL differs."""
        self.call("Page.navigate", url="about:blank")
        self.call("Page.navigate", url=url)

    def save_picture(self, path: Path) -> None:
        """Writes the content of the window as a PNG file."""
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))

    def close(self) -> None:
        """Chromium exits when its pipe is closed."""
        self._browser.communicate()
