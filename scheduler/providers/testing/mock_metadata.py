"""EC2's instance metadata service, which accepts only version 2."""

import json

import mock_http

SPOT, MAINTENANCE = "spot/instance-action", "events/maintenance/scheduled"
INTERRUPTION = {"action": "terminate", "time": "2030-01-02T03:04:05Z"}


class Metadata:
    """Serves `documents` by path. While `broken` is set, every reply is that text."""

    def __init__(self):
        self.documents = {MAINTENANCE: []}
        self.broken = ""
        self.sessions = 0
        self.url = mock_http.serve(self._respond)

    def _respond(self, request, _):
        if (request.command, request.path) == ("PUT", "/latest/api/token"):
            if "X-aws-ec2-metadata-token-ttl-seconds" not in request.headers:
                return 400, ""
            self.sessions += 1
            return 200, "token"
        if request.headers.get("X-aws-ec2-metadata-token") != "token":
            return 401, ""
        if self.broken:
            return 200, self.broken
        document = self.documents.get(request.path.removeprefix("/latest/meta-data/"))
        return (404, "") if document is None else (200, json.dumps(document))
