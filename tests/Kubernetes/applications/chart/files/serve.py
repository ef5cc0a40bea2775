#!/usr/bin/env python3
"""A program that answers NAME:PORT, so that a caller sees where its call has arrived. Usage: serve.py LISTENER... [--calls URL...]

A listener is SCHEME:[ADDRESS:]PORT, with http, https, grpc or tcp. Over tcp, the server speaks first.
The path /page adds the answers of the URLs, /metrics is for Prometheus, and /session needs a cookie.
"""

import argparse
import os
import socketserver
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from ask import ask

NAME = os.environ["NAME"]
# A HealthCheckResponse with the status SERVING.
SERVING = b"\x08\x01"

parser = argparse.ArgumentParser()
parser.add_argument("listeners", nargs="+")
parser.add_argument("--calls", nargs="+", default=[])
arguments = parser.parse_args()


class Pages(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        text = f"{NAME}:{self.connection.getsockname()[1]}"
        if self.path == "/page":
            text += f"({','.join(map(ask, arguments.calls))})"
        elif self.path == "/metrics":
            text = f'answer{{from="{text}"}} 1'
        self.send_response(400 if self.path == "/session" and "Cookie" not in self.headers else 200)
        self.send_header("Content-Length", str(len(text) + 1))
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())

    def log_message(self, format: str, *args: object) -> None:
        pass


class Greeting(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(f"{NAME}:{self.connection.getsockname()[1]}\n".encode())


def serve_grpc(address: str, port: int) -> None:
    import grpc

    def service(name: str, method: str, answer: bytes) -> grpc.GenericRpcHandler:
        return grpc.method_handlers_generic_handler(name, {method: grpc.unary_unary_rpc_method_handler(lambda *_: answer)})

    services = [service("test.Program", "Name", f"{NAME}:{port}".encode()), service("grpc.health.v1.Health", "Check", SERVING)]
    server = grpc.server(ThreadPoolExecutor(4), services)
    server.add_insecure_port(f"{address}:{port}")
    server.start()
    server.wait_for_termination()


def serve(listener: str) -> None:
    scheme, *host, port = listener.split(":")
    address = host[0] if host else "0.0.0.0"
    if scheme == "grpc":
        serve_grpc(address, int(port))
        return
    server = ThreadingHTTPServer((address, int(port)), Greeting if scheme == "tcp" else Pages)
    if scheme == "https":
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("/app/tls.pem")
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()


threads = [threading.Thread(target=serve, args=[listener]) for listener in arguments.listeners]
for thread in threads:
    thread.start()
# A pool of threads takes no work after the main thread has ended.
for thread in threads:
    thread.join()
