#!/usr/bin/env -S python3 -B
"""Fills the heaps of servers, and judges when they refuse writes. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import below
import fill
import unequal
from Lab.isolation import play
from Lab.shapes import Release
from objects import KINDS


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    stories = parser.add_subparsers(required=True, metavar="STORY")

    def add(module):
        story = stories.add_parser(module.__name__, help=module.__doc__)
        story.set_defaults(story=module.story)
        return story

    of_fill = add(fill)
    of_fill.add_argument("--previous", type=os.path.abspath, required=True, help="the binary of the last release")
    of_fill.add_argument("--heaps", nargs="+", type=int, default=[128, 192, 768], help="in MiB")
    of_fill.add_argument("--kinds", nargs="+", choices=KINDS, default=list(KINDS))
    add(unequal).add_argument("--cases", nargs="+", choices=unequal.CASES, default=list(unequal.CASES))
    add(below).add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    options.release = Release(options.praetor)
    return play("capacity", options.story, options)


if __name__ == "__main__":
    sys.exit(main())
