#!/usr/bin/env -S python3 -B
"""Makes the servers of a real cluster sick, and demands that their users are not harmed. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from cases import CASES
from cluster import Cluster
from Lab.isolation import play
from Lab.replicas import demand_equal
from Lab.report import say


def story(options):
    cluster = Cluster(options.praetor, options.previous, options.servers)
    try:
        for name in options.cases:
            say(f"case {name}")
            CASES[name](cluster)
        demand_equal(cluster.servers)
    finally:
        cluster.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("--previous", type=os.path.abspath, help="the program of the last release, for one client agent")
    parser.add_argument("--servers", type=int, default=3, help="with fewer than three, only slow_disks applies")
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES))
    return play("sick-servers", story, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
