#!/usr/bin/env -S python3 -B
"""Runs a whole deployment through an operator's deeds and faults, and demands that it comes to rest again. README.md has the details."""

import argparse
import os
import shutil
import signal
import subprocess
import sys
import tempfile

from deeds import WEIGHTS
from layout import DATACENTERS
from life import live
from shapes import draw

# All processes, links and mounts of a life end with its driver.
ISOLATED = "setpriv --pdeathsig KILL unshare --net --pid --fork --kill-child --mount-proc".split()


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the native binary")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=0, help="no round begins after this time; the default plays one")
    parser.add_argument("--trouble", type=int, default=90, help="the seconds of trouble in a round")
    parser.add_argument("--deeds", nargs="+", choices=WEIGHTS, default=list(WEIGHTS), help="only these, to reduce a violation")
    parser.add_argument("--previous", type=os.path.abspath, default=os.environ.get("PRAETOR_PREVIOUS") or None,
                        help="the program of the last release; the default is PRAETOR_PREVIOUS")
    parser.add_argument("--losses", action="store_true", help="only lose a datacenter and a peer, as a life with --minutes does, too")
    parser.add_argument("--shapes", action="store_true", help="only print the hosts of the seed")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    return parser.parse_args()


def main():
    options = parse_options()
    shapes = draw(options.seed, DATACENTERS, has_previous=options.previous is not None)
    if options.inside:
        os.chdir(options.inside)
        # Daemon threads still run, and an orderly exit of Python may abort under them.
        os._exit(0 if live(options, shapes) else 1)
    for name, shape in shapes.items():
        print(f"{name}: {shape}")
    if options.shapes:
        return 0
    folder = tempfile.mkdtemp(prefix=f"whole-life-{options.seed}-")
    print(f"process {os.getpid()}, logs in {folder}", flush=True)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    # The agents must not see the caller's proxies, tokens or addresses.
    environment = {name: value for name, value in os.environ.items() if name in ("PATH", "DOTNET_ROOT", "PRAETOR_PREVIOUS")}
    code = subprocess.run([*ISOLATED, sys.executable, "-B", *sys.argv, f"--inside={folder}"], env=environment).returncode
    if code == 0:
        shutil.rmtree(folder)
    return code


if __name__ == "__main__":
    sys.exit(main())
