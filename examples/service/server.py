#!/usr/bin/env python3
"""A small HTTP server for `xce serve --name hello --ready /health -- ./server.py VERSION`."""

import http.server
import json
import os
import sys
import time
import urllib.parse


class Handler(http.server.BaseHTTPRequestHandler):
    """Says which replica has answered whom. /count?N sends one line per second, N times."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        self.send_response(200)
        if url.path == "/count":
            self.count_to(int(url.query))
            return
        answer = {
            "version": sys.argv[1] if sys.argv[1:] else "",
            "job": int(os.environ["XCE_JOB_ID"]),
            "host": os.environ["XCE_HOST"],
            "caller": self.headers["X-Xce-User"],
        }
        body = json.dumps(answer).encode() + b"\n"
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        self.do_GET()

    def count_to(self, last: int) -> None:
        self.send_header("Connection", "close")
        self.end_headers()
        for number in range(1, last + 1):
            self.wfile.write(b"%d\n" % number)
            time.sleep(1)

    def log_message(self, *_: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


Server(("", int(os.environ["PORT"])), Handler).serve_forever()
