"""Kept HTTP connections, for stories that make so many calls that `http.client` would take more time than the agents."""

import json
import socket

from Lab.calls import ROOT, Refused

TIMEOUT_SECONDS = 60


class Connection:
    """One thread's connection to an agent. After a failure, the next call opens a new one."""

    def __init__(self, agent):
        self.agent = agent
        self.name = agent.name
        self.socket = None
        self.answers = None

    def close(self):
        if self.socket:
            self.answers.close()
            self.socket.close()
            self.socket = None

    def exchange(self, method, path, body=b"", token=ROOT):
        """Returns the status and the body of the answer."""
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        head = f"{method} /v1/{path} HTTP/1.1\r\nHost: lab\r\nX-Consul-Token: {token}\r\nContent-Length: {len(data)}\r\n\r\n"
        try:
            if not self.socket:
                self.socket = socket.create_connection((self.agent.address, 8500), TIMEOUT_SECONDS)
                self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.answers = self.socket.makefile("rb")
            self.socket.sendall(head.encode() + data)
            return self.read_answer()
        except OSError as error:
            self.close()
            raise ConnectionError(f"{self.name} {method} {path[:80]}: {error!r}") from error

    def call(self, method, path, body=b"", token=ROOT):
        """Returns the body of an answer with the status 200."""
        status, data = self.exchange(method, path, body, token)
        if status != 200:
            raise Refused(f"{self.name} {method} {path[:80]}: {status} {data[:300].decode(errors='replace')}")
        return data

    def read_answer(self):
        status = int(self.read_line().split()[1])
        headers = {}
        while line := self.read_line():
            name, _, value = line.lower().partition(b": ")
            headers[name] = value
        data = self.read_chunks() if b"transfer-encoding" in headers else self.read_bytes(int(headers.get(b"content-length", 0)))
        if headers.get(b"connection") == b"close":
            self.close()
        return status, data

    def read_chunks(self):
        chunks = []
        while size := int(self.read_line(), 16):
            chunks.append(self.read_bytes(size))
            self.read_line()
        self.read_line()
        return b"".join(chunks)

    def read_line(self):
        line = self.answers.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the agent has closed the connection")
        return line[:-2]

    def read_bytes(self, count):
        data = self.answers.read(count)
        if len(data) < count:
            raise ConnectionError("the agent has cut its answer short")
        return data
