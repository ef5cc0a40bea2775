"""The process that runs all programs of one host. SIGTERM lets them finish. Usage: host.py HOST_AS_JSON DIRECTORY CONSUL"""

import json
import signal
import sys
import threading
import time
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import layout
from history import Recorder, now
from programs import PROGRAMS, Program


class Application(BaseHTTPRequestHandler):
    """Answers HTTP checks and calls through the mesh with the name of the host."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", str(len(self.server.name)))
        self.end_headers()
        self.wfile.write(self.server.name.encode())

    def log_message(self, *_):
        pass


def run(program):
    try:
        PROGRAMS[program.name](program)
    except Exception as error:
        traceback.print_exc()
        program.note("crash", now(), now(), cause="crash", error=repr(error))


def main(description, directory, consul):
    host = layout.Host(**json.loads(description))
    directory = Path(directory)
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())

    application = ThreadingHTTPServer(("127.0.0.1", layout.APPLICATION_PORT), Application)
    application.name = host.name
    threading.Thread(target=application.serve_forever, daemon=True).start()

    secrets = json.loads((directory / "secrets.json").read_text())
    recorder = Recorder(directory, host)
    programs = [Program(program, host, directory, consul, secrets, recorder, stopped) for program in host.programs]
    threads = [threading.Thread(target=run, args=[program]) for program in programs]
    for thread in threads:
        thread.start()
    # Python runs handlers on this thread, which a signal to another one does not wake.
    while any(thread.is_alive() for thread in threads):
        time.sleep(0.1)
    # Checks and other hosts still call the application. It ends with the namespace.
    (directory / f"{host.name}.ended").touch()
    threading.Event().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
