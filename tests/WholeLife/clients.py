"""Impolite clients: they abandon requests, reset streams, read slowly and lose their tokens."""

import collections
import contextlib
import random
import socket
import ssl
import struct
import threading
import time

from Lab.calls import FAILURES, ROOT, family_of, resolve
from Lab.report import spawn
from layout import WAYS
from questions import QUESTIONS

# Types and flags of HTTP/2 frames, and the error code of a reset.
DATA, HEADERS, RST_STREAM, SETTINGS = 0, 1, 3, 4
END_STREAM, END_HEADERS = 1, 4
CANCEL = 8


def frame(kind, flags, stream, payload=b""):
    return struct.pack("!I", len(payload))[1:] + struct.pack("!BBI", kind, flags, stream) + payload


def header_block(fields):
    return b"".join(b"\0" + bytes([len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in fields.items())


class Clients:
    """Each method named act_... is one client's visit. Errors are expected: what counts is the state that the visits leave."""

    def __init__(self, world, seed):
        self.world = world
        self.active = threading.Event()
        self.visits = collections.Counter()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname = False
        self.tls.verify_mode = ssl.CERT_NONE
        self.tls.set_alpn_protocols(["h2"])
        self.turns = [threading.Lock() for _ in range(10)]
        for number, turn in enumerate(self.turns):
            spawn(self.visit, random.Random(f"{seed} {number}"), turn)

    def visit(self, dice, turn):
        acts = sorted(name for name in dir(self) if name.startswith("act_"))
        while self.active.wait():
            with turn:
                name = dice.choice(acts)
                self.visits[name] += 1
                with contextlib.suppress(*FAILURES):
                    getattr(self, name)(dice, dice.choice(self.world.federated + self.world.clients))
            time.sleep(dice.uniform(0, 0.6))

    def pause(self):
        self.active.clear()
        for turn in self.turns:
            with turn:
                pass

    @staticmethod
    def connect(address, port):
        connection = socket.socket(family_of(address))
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.settimeout(3)
        connection.connect((address, port))
        return connection

    @staticmethod
    def leave(dice, connection):
        """Goes away soon: plainly, with a reset, after a half-close, or after reading a little."""
        with connection:
            time.sleep(dice.choice([0, 0, 0.002, 0.02, 0.3, 1]))
            manner = dice.choice(["close", "reset", "half", "sip"])
            if manner == "reset":
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            elif manner == "half":
                connection.shutdown(socket.SHUT_WR)
                connection.recv(4096)
            elif manner == "sip":
                for _ in range(4):
                    connection.recv(500)
                    time.sleep(0.3)

    @staticmethod
    def some_path(dice):
        blocking = [f"{question.path}&index=99999999&wait=5m" for question in QUESTIONS.values()]
        return "/v1/" + dice.choice([*blocking, "kv/big", "kv/big?dc=dc1", "agent/monitor?loglevel=debug", "snapshot", "event/list?index=1",
                                     "agent/metrics/stream", "agent/connect/ca/leaf/web?index=99999999", "operator/doctor",
                                     "discovery-chain/api?index=99999999", "query/api/execute", "catalog/services?dc=*",
                                     "health/state/any"])

    def connect_to_mesh(self, dice, is_tcp):
        way = dice.choice([way for way in WAYS if (way.destination == "db") == is_tcp])
        return self.connect(self.world.agents[way.host].address, way.port)

    def reset_streams(self, dice, connection, scheme, paths):
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))
        for number, path in enumerate(paths):
            is_upload = path.endswith("upload")
            fields = {":method": "PUT" if is_upload else "GET", ":scheme": scheme, ":authority": "api", ":path": path,
                      "x-consul-token": ROOT}
            flags = END_HEADERS if is_upload else END_HEADERS | END_STREAM
            connection.sendall(frame(HEADERS, flags, 2 * number + 1, header_block(fields)))
            if is_upload:
                connection.sendall(frame(DATA, 0, 2 * number + 1, b"half"))
        for number in dice.sample(range(len(paths)), len(paths) - 1):
            time.sleep(dice.choice([0, 0.002, 0.1]))
            connection.sendall(frame(RST_STREAM, 0, 2 * number + 1, struct.pack("!I", CANCEL)))
        self.leave(dice, connection)

    def act_abandon_read(self, dice, agent):
        connection = self.connect(agent.address, 8500)
        connection.sendall(f"GET {self.some_path(dice)} HTTP/1.1\r\nHost: a\r\nX-Consul-Token: {ROOT}\r\n\r\n".encode())
        self.leave(dice, connection)

    def act_abandon_write(self, dice, agent):
        connection = self.connect(agent.address, 8500)
        request = f"PUT /v1/kv/upload HTTP/1.1\r\nHost: a\r\nX-Consul-Token: {ROOT}\r\nContent-Length: 200\r\n\r\n{'x' * 200}"
        connection.sendall(request[:dice.choice([20, -100, None, None])].encode())
        self.leave(dice, connection)

    def act_reset_api_streams(self, dice, agent):
        paths = [self.some_path(dice) for _ in range(4)] + ["/v1/kv/upload"]
        self.reset_streams(dice, self.tls.wrap_socket(self.connect(agent.address, 8501)), "https", paths)

    def act_reset_mesh_streams(self, dice, _):
        self.reset_streams(dice, self.connect_to_mesh(dice, False), "http", dice.choices(["/", "/slow", "/big", "/upload"], k=4))

    def act_abandon_mesh_call(self, dice, _):
        connection = self.connect_to_mesh(dice, False)
        head = dice.choice(["GET /", "GET /slow", "GET /big", "POST /"]) + " HTTP/1.1\r\nHost: api\r\n"
        connection.sendall((head + ("Content-Length: 99\r\n\r\nhalf" if head.startswith("POST") else "\r\n")).encode())
        self.leave(dice, connection)

    def act_abandon_tcp_session(self, dice, _):
        connection = self.connect_to_mesh(dice, True)
        connection.sendall(b"x" * dice.choice([0, 10, 50_000]))
        self.leave(dice, connection)

    def act_lose_token(self, dice, agent):
        token = agent.put("acl/token", {"Policies": [{"Name": "reader"}], "ExpirationTTL": "10m"})
        connection = self.connect(agent.address, 8500)
        connection.sendall(f"GET {self.some_path(dice)} HTTP/1.1\r\nHost: a\r\nX-Consul-Token: {token['SecretID']}\r\n\r\n".encode())
        time.sleep(dice.choice([0, 0.2]))
        agent.call("DELETE", f"acl/token/{token['AccessorID']}")
        self.leave(dice, connection)

    def act_write_key(self, dice, agent):
        agent.call(dice.choice(["PUT", "PUT", "DELETE"]), f"kv/app/{dice.randrange(4)}", str(dice.random()).encode())

    def act_lock(self, dice, agent):
        session = agent.put("session/create", {"TTL": "10s", "LockDelay": "1s", "NodeChecks": []})["ID"]
        agent.put(f"kv/lock?acquire={session}")
        agent.put(dice.choice([f"session/destroy/{session}", f"kv/lock?release={session}", f"session/renew/{session}"]))

    def act_ask(self, dice, agent):
        resolve(agent, dice.choice(["api.service.consul", "api.query.dc1.consul", "far.service.dc2.consul", "db.connect.consul"]))
        self.world.mesh_call(dice.choice(WAYS))
