"""A program that follows a blocking query."""

import http.client
import json
import time

from Lab.calls import FAILURES, ROOT, Refused
from Lab.report import spawn


class Watcher:
    """Follows a question as a client library does. The wait is long, so that a lost wake-up shows."""

    def __init__(self, agent, path, digest, pause_seconds=1.5):
        """The path has a `?`. `seen` is the digest of the last answer."""
        self.path = path
        self.digest = digest
        self.pause_seconds = pause_seconds
        self.seen = []
        self.connection = http.client.HTTPConnection(agent.address, 8500, timeout=700)
        spawn(self.follow)

    def follow(self):
        index = 0
        while True:
            try:
                latest = self.ask(index)
                index = latest if latest >= index else 0
            except FAILURES:
                self.connection.close()
                index = 0
            time.sleep(self.pause_seconds)

    def ask(self, index):
        self.connection.request("GET", f"/v1/{self.path}&index={index}&wait=10m", headers={"X-Consul-Token": ROOT})
        answer = self.connection.getresponse()
        data = answer.read()
        if answer.status not in (200, 404):
            raise Refused(answer.status)
        self.seen = self.digest(json.loads(data or "null"))
        return int(answer.headers["X-Consul-Index"])
