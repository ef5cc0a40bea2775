#!/usr/bin/env -S python3 -B
"""Gives the same slow, large and many reads to several releases on small hosts. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from cases import CASES
from deployment import Deployment
from Lab.calls import FAILURES
from Lab.isolation import play
from Lab.report import say, violation
from Lab.shapes import Release

# MiB of the server, and of the client agent. A large server sends long lists in one message.
HOSTS = {"128": (128, 128), "256": (256, 256), "mixed": (2048, 256)}


def outcomes_of(release, hosts, options):
    """Returns for each case its failure, or None."""
    deployment = Deployment(release, *HOSTS[hosts])
    outcomes = {}
    try:
        for name in options.cases:
            try:
                outcomes[name] = None
                say(f"  {name}: {CASES[name](deployment, options) or 'right'}")
            except FAILURES as failure:
                outcomes[name] = repr(failure)
                say(f"  {name}: FAILED {failure!r}")
            deployment.recover()
    finally:
        deployment.stop()
    return outcomes


def story(options):
    for hosts in options.hosts:
        say(f"hosts {hosts}, this release")
        failures = {name: failure for name, failure in outcomes_of(Release(options.praetor), hosts, options).items() if failure}
        for name, failure in failures.items():
            violation(f"hosts {hosts}, {name}: {failure}")
        for binary in options.beside:
            say(f"hosts {hosts}, {binary}")
            outcomes_of(Release(binary, is_previous=True), hosts, options)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("--beside", nargs="+", type=os.path.abspath, default=[], help="programs of earlier releases, which may fail")
    parser.add_argument("--hosts", nargs="+", choices=HOSTS, default=list(HOSTS))
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES))
    parser.add_argument("--pause", type=int, default=45, help="the seconds for which a reader pauses")
    return play("readers", story, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
