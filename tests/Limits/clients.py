"""Sends one request from many clients at once. Each has a connection of its own, and reads while it still sends."""

import asyncio
import contextlib
import itertools
import re
import socket
import time
from collections import namedtuple

from forms import NUMBER
from Lab.calls import ROOT
from Lab.network import address_of

# An agent takes 200 connections from one address, and slows an address that floods it.
SOURCES = [address_of(number, 4) for number in range(24, 32)]
# Longer than a request may wait for memory.
PATIENCE_SECONDS = 150
# A client hangs up after so much of a response.
MAX_READ_BYTES = 4 << 20
KEPT_BYTES = 2048
STREAM_SECONDS = 0.3
# Such texts tell an operator nothing, and leave the outcome open.
UNCLEAR = re.compile(rb"Insufficient memory|Exception|Object reference|outcome of this request is unknown|out of range")

# The status is None if no response has come.
Response = namedtuple("Response", "status text")


def is_clear(response):
    return response.status is not None and not (response.status >= 500 and UNCLEAR.search(response.text))


def parts_of(request):
    """Returns the bytes between the numbers, which have four digits."""
    length = len(request.body) + request.body.count(NUMBER)
    framing = "Transfer-Encoding: chunked" if request.is_chunked else f"Content-Length: {length}"
    headers = f" HTTP/1.1\r\nHost: lab\r\nX-Consul-Token: {ROOT}\r\nConnection: close\r\n{framing}\r\n\r\n".encode()
    body = b"%x\r\n%b\r\n0\r\n\r\n" % (length, request.body) if request.is_chunked else request.body
    return (request.method.encode() + b" " + request.target + headers + body).split(NUMBER)


async def send(connection, parts, number):
    loop = asyncio.get_running_loop()
    digits = b"%04d" % (number % 10_000)
    pending = b""
    # A refusal may come, and the connection close, before all is sent.
    with contextlib.suppress(OSError):
        for at, part in enumerate(parts):
            pending += digits if at else b""
            if len(part) < 65536:
                pending += part
                continue
            await loop.sock_sendall(connection, pending)
            await loop.sock_sendall(connection, part)
            pending = b""
        await loop.sock_sendall(connection, pending)


async def receive(connection, is_stream):
    loop = asyncio.get_running_loop()
    kept = await loop.sock_recv(connection, KEPT_BYTES)
    if not kept.startswith(b"HTTP/1.1 "):
        return Response(None, b"the connection ended without a response")
    with contextlib.suppress(OSError):
        async with asyncio.timeout(STREAM_SECONDS if is_stream else None):
            total = 0
            while total < MAX_READ_BYTES and (more := await loop.sock_recv(connection, 1 << 18)):
                kept += more[:max(KEPT_BYTES - len(kept), 0)]
                total += len(more)
    return Response(int(kept[9:12]), kept.partition(b"\r\n\r\n")[2][:200].strip())


async def exchange(agent, parts, number, is_stream, stall_seconds):
    with socket.socket() as connection:
        connection.setblocking(False)
        connection.bind((SOURCES[number % len(SOURCES)], 0))
        sending = None
        try:
            async with asyncio.timeout(PATIENCE_SECONDS):
                await asyncio.get_running_loop().sock_connect(connection, (agent.address, 8500))
                sending = asyncio.create_task(send(connection, parts, number))
                await asyncio.sleep(stall_seconds)
                return await receive(connection, is_stream)
        except OSError as failure:
            return Response(None, repr(failure).encode())
        finally:
            if sending:
                sending.cancel()
                await asyncio.wait([sending])


def flood(agents, request, clients=1, seconds=0, first=0, is_stream=False, stall_seconds=0):
    """Each client sends once, and again until the time is over. Returns all responses. Requests are numbered from `first` on."""
    parts = parts_of(request)
    numbers = itertools.count(first)
    responses = []
    end = time.monotonic() + seconds

    async def work(agent):
        while True:
            responses.append(await exchange(agent, parts, next(numbers), is_stream, stall_seconds))
            if time.monotonic() > end or responses[-1].status is None:
                return

    async def run():
        await asyncio.gather(*(work(agents[client % len(agents)]) for client in range(clients)))

    asyncio.run(run())
    return responses
