#!/usr/bin/env -S python3 -B
"""Runs a whole deployment through an operator's deeds and faults, and demands that it comes to rest again. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from deeds import WEIGHTS
from Lab.isolation import play
from life import draw_hosts, live
from sicknesses import SICKNESSES


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the native binary")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=0, help="no round begins after this time; the default plays one")
    parser.add_argument("--trouble", type=int, default=90, help="the seconds of trouble in a round")
    parser.add_argument("--deeds", nargs="+", choices=[*WEIGHTS, *SICKNESSES], metavar="NAME",
                        help=f"only these deeds and sicknesses, to reduce a violation: {' '.join([*WEIGHTS, *SICKNESSES])}")
    parser.add_argument("--previous", type=os.path.abspath, default=os.environ.get("PRAETOR_PREVIOUS") or None,
                        help="the program of the last release; the default is PRAETOR_PREVIOUS")
    parser.add_argument("--losses", action="store_true", help="only lose a datacenter and a peer, as a life with --minutes does, too")
    parser.add_argument("--shapes", action="store_true", help="only print the hosts of the seed")
    return parser.parse_args()


def main():
    options = parse_options()
    if options.shapes:
        draw_hosts(options)
        return 0
    return play(f"whole-life-{options.seed}", live, options)


if __name__ == "__main__":
    sys.exit(main())
