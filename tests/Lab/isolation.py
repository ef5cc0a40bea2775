"""Plays a story in namespaces of its own. All its processes, links and mounts end with its driver."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from Lab import overload, report
from Lab.network import HUB_NUMBER, IP_VERSIONS, link_setup
from Lab.resolver import start_resolver
from Lab.shell import compile_libraries, run

ISOLATED = "setpriv --pdeathsig KILL unshare --net --pid --fork --kill-child --mount-proc".split()
# The agents must not see the caller's proxies, tokens or addresses.
INHERITED = ("PATH", "DOTNET_ROOT", "PRAETOR_PREVIOUS")
NAME_FILES = {"hosts": "127.0.0.1 localhost\n::1 localhost\n", "resolv.conf": "", "host.conf": "multi on\n"}


def play(name, story, *arguments):
    """Starts the running script again in new namespaces, where this call runs the story. Returns the exit code."""
    if os.getpid() == 1 and "LAB_FOLDER" in os.environ:
        drive(story, arguments)
    folder = tempfile.mkdtemp(prefix=f"{name}-")
    print(f"process {os.getpid()}, logs in {folder}", flush=True)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    environment = {name: value for name, value in os.environ.items() if name in INHERITED}
    code = subprocess.run([*ISOLATED, sys.executable, "-B", *sys.argv], env=environment | {"LAB_FOLDER": folder}).returncode
    if code == 0:
        shutil.rmtree(folder)
    return code


def drive(story, arguments):
    os.chdir(os.environ.pop("LAB_FOLDER"))
    report.spawn(overload.keep_reading)
    compile_libraries()
    create_hub()
    start_resolver()
    report.guard(story, *arguments)
    # Daemon threads still run, and an orderly exit of Python may abort under them.
    os._exit(report.conclude())


def create_hub():
    # `ip netns` keeps its names there.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    for name, text in NAME_FILES.items():
        Path(name).write_text(text)
        target = Path("/etc", name).resolve()
        # With systemd, resolv.conf is a link into /run, which is empty now.
        if target.is_relative_to("/run"):
            target.parent.mkdir(parents=True, exist_ok=True)
            target.touch()
        if target.exists():
            run("mount", "--bind", name, target)
    run("ip", "-batch", "-", input="link add hub type bridge\n" + link_setup("hub", HUB_NUMBER, IP_VERSIONS))
