"""The HTTP layer of a newer Consul, between two Unix sockets. Most answers pass unread."""

import ctypes
import json
import os
import re
import signal
import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

VERSION = "1.22.7"
ENVOYS = ["1.35.3", "1.34.7", "1.33.9", "1.32.12"]
# Seconds. Consul waits for 120, which is longer than a scenario.
IDLE = 5
PR_SET_PDEATHSIG = 1


def dial(path: str) -> socket.socket:
    channel = socket.socket(socket.AF_UNIX)
    channel.connect(path)
    return channel


def read_head(source: BinaryIO) -> bytes:
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        if not (line := source.readline()):
            raise ConnectionError
        head += line
    return head


def copy_body(head: bytes, source: BinaryIO, write: Callable[[bytes], object]) -> None:
    if length := re.search(rb"\nContent-Length: (\d+)", head):
        write(source.read(int(length[1])))
    elif b"\nTransfer-Encoding: chunked" in head:
        size = 1
        while size:
            size = int(line := source.readline(), 16)
            write(line + source.read(size + 2))


def exchange(agent: socket.socket, request: bytes) -> tuple[bytes, bytes]:
    """The head and the body of an answer, which is neither chunked nor compressed."""
    agent.sendall(re.sub(rb"Accept-Encoding:.*\n", b"", request.replace(b"HTTP/1.1", b"HTTP/1.0", 1)))
    with agent.makefile("rb") as answer:
        return read_head(answer), answer.read()


def answer_of(status: bytes, body: bytes) -> bytes:
    return b"HTTP/1.1 %b\r\nContent-Length: %d\r\n\r\n%b" % (status, len(body), body)


def has_invalid_key(transaction: bytes) -> bool:
    keys = [json.loads(key) for key in re.findall(rb'"Key":\s*("(?:[^"\\]|\\.)*")', transaction)]
    return any(not key or key.startswith("/") or key != key.strip(" ") or ".." in key.split("/") for key in keys)


def with_version(head: bytes, body: bytes) -> bytes:
    status = head.split(b"\r\n")[0].split(b" ", 1)[1]
    if status.startswith(b"200"):
        told = json.loads(re.sub(rb'("(?:[Vv]ersion|build)":\s*")1\.7\.3', rb"\g<1>" + VERSION.encode(), body))
        if isinstance(told, dict):
            told["Config"]["BindAddr"] = told["DebugConfig"]["BindAddr"]
            told["xDS"] = {"SupportedProxies": {"envoy": ENVOYS}}
        body = json.dumps(told).encode()
    return answer_of(status, body)


def serve(client: socket.socket, private: str, before_reload: Callable[[], object]) -> None:
    with suppress(OSError, ValueError), client, dial(private) as consul, client.makefile("rb") as asked, consul.makefile("rb") as told:
        while True:
            client.settimeout(IDLE)
            head, body = read_head(asked), bytearray()
            client.settimeout(None)
            copy_body(head, asked, body.extend)
            if head.startswith(b"PUT /v1/txn") and has_invalid_key(bytes(body)):
                client.sendall(answer_of(b"400 Bad Request", b"Invalid key in transaction"))
            elif head.startswith((b"GET /v1/agent/self", b"GET /v1/agent/members")):
                with dial(private) as once:
                    client.sendall(with_version(*exchange(once, head)))
            else:
                if head.startswith(b"PUT /v1/agent/reload"):
                    before_reload()
                consul.sendall(head + body)
                client.sendall(answer := read_head(told))
                if not head.startswith(b"HEAD"):
                    copy_body(answer, told, client.sendall)


def start(public: str, private: str, before_reload: Callable[[], object]) -> None:
    """Forks a process that listens as soon as Consul does. The kernel kills it when this one ends."""
    consul = os.getpid()
    if os.fork():
        return
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    with socket.socket(socket.AF_UNIX) as probe:
        while os.getppid() == consul and probe.connect_ex(private):
            time.sleep(0.02)
    if os.getppid() != consul:
        raise SystemExit
    Path(public).unlink(missing_ok=True)
    listener = socket.create_server(public, family=socket.AF_UNIX, backlog=1024)
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0], private, before_reload)).start()
