#!/usr/bin/env python3
"""Calls a URL 20 times, each with a new connection, and prints the distinct answers. The schemes are those of serve.py."""

import http.client
import socket
import ssl
import sys
from urllib.parse import SplitResult, urlsplit

CALLS = 20
TIMEOUT_SECONDS = 10


def ask_http(url: SplitResult) -> str:
    connection = http.client.HTTPConnection(url.netloc, timeout=TIMEOUT_SECONDS)
    if url.scheme == "https":
        trusting = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        trusting.check_hostname = False
        trusting.verify_mode = ssl.CERT_NONE
        connection = http.client.HTTPSConnection(url.netloc, timeout=TIMEOUT_SECONDS, context=trusting)
    try:
        connection.request("GET", url.path or "/")
        answer = connection.getresponse()
        return answer.read().decode().strip() if answer.status == 200 else f"status-{answer.status}"
    finally:
        connection.close()


def ask_tcp(url: SplitResult) -> str:
    with socket.create_connection((url.hostname, url.port or 0), timeout=TIMEOUT_SECONDS) as connection:
        return connection.recv(100).decode().strip() or "refused"


def ask_grpc(url: SplitResult) -> str:
    import grpc

    with grpc.insecure_channel(url.netloc, [("grpc.use_local_subchannel_pool", 1)]) as channel:
        try:
            return bytes(channel.unary_unary("/test.Program/Name")(b"", timeout=TIMEOUT_SECONDS)).decode()
        except grpc.RpcError as failure:
            return "refused" if failure.code() == grpc.StatusCode.UNAVAILABLE else str(failure.code())


def ask(text: str) -> str:
    url = urlsplit(text)
    try:
        return {"http": ask_http, "https": ask_http, "tcp": ask_tcp, "grpc": ask_grpc}[url.scheme](url)
    except (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError):
        return "refused"


if __name__ == "__main__":
    print(" ".join(sorted({ask(sys.argv[1]) for _ in range(CALLS)})))
