#!/usr/bin/env -S python3 -B
"""Checks that replicas are equal and copies are true, and that a planted difference is found and healed. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from Lab.isolation import play
from planted import play_planted
from plants import PLANTS
from unlike import play_unlike

STORIES = {"planted": play_planted, "unlike": play_unlike}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("story", choices=STORIES)
    parser.add_argument("--tables", nargs="+", choices=PLANTS, default=list(PLANTS), help="planted: only these tables")
    parser.add_argument("--previous", type=os.path.abspath, help="unlike: the program of the last release, for one server")
    parser.add_argument("--seed", type=int, default=1, help="unlike: fixes the writes, but not their order")
    parser.add_argument("--rounds", type=int, default=100, help="unlike: a restore comes in round 38")
    parser.add_argument("--odd", action="store_true", help="unlike: adds letter case and renames")
    options = parser.parse_args()
    return play("replicas", STORIES[options.story], options)


if __name__ == "__main__":
    sys.exit(main())
