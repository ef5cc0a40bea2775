"""The programs behind the services. They all run at the hub."""

import http.server
import json
import socket
import socketserver
import time

from Lab.report import spawn

WEB_PORT = 9000
# A built-in proxy refuses the port numbers of its agent only on loopback.
ECHO_PORT = 8500


class Backend(http.server.BaseHTTPRequestHandler):
    """All HTTP services, their health, and the handler of the configured watches."""

    protocol_version = "HTTP/1.1"
    # The paths of the health checks that fail.
    sick = set()
    # The last body of each configured watch, by its path.
    posted = {}

    def do_GET(self):
        if self.path == "/slow":
            time.sleep(2)
        self.answer(500 if self.path in self.sick else 200, b"x" * 2_000_000 if self.path == "/big" else f"served {self.path}".encode())

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if self.path.startswith("/watch/") and len(body) == length:
            self.posted[self.path] = json.loads(body)
        self.answer(200, b"served")

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Echo(socketserver.BaseRequestHandler):
    """The TCP service."""

    # The first bytes of each open session.
    greetings = []

    def handle(self):
        greeting = self.request.recv(64)
        self.greetings.append(greeting)
        try:
            self.request.sendall(greeting)
            while data := self.request.recv(65536):
                self.request.sendall(data)
        finally:
            self.greetings.remove(greeting)


class QuietServer(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6
    daemon_threads = True
    request_queue_size = 128

    def handle_error(self, *_):
        pass


def start_backends():
    spawn(QuietServer(("::", WEB_PORT), Backend).serve_forever, None)
    spawn(QuietServer(("::", ECHO_PORT), Echo).serve_forever, None)
