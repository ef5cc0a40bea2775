#!/usr/bin/env -S python3 -B
"""Judges whether a request within the limits can end an agent. README.md has the details."""

import argparse
import os
import resource
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import generated
import scenarios
from Lab.isolation import play


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("--disk", type=os.path.abspath, default="/var/tmp", help="a folder on a real disk, for the agents' data")
    parser.add_argument("--no-cgroups", action="store_true", help="limit only the heaps, on a machine without cgroup v1")
    stories = parser.add_subparsers(required=True, metavar="STORY")

    def add(module):
        story = stories.add_parser(module.__name__, help=module.__doc__)
        story.set_defaults(story=module.story)
        return story

    of_generated = add(generated)
    of_generated.add_argument("--seeds", nargs="+", type=int, default=list(range(1, 13)))
    of_generated.add_argument("--forms", type=int, default=25, help="for the empty servers, and again for the full ones")
    of_generated.add_argument("--only", nargs="+", metavar="OPERATION", help="ids of openapi.json")
    of_scenarios = add(scenarios)
    of_scenarios.add_argument("--cases", nargs="+", choices=scenarios.CASES, default=list(scenarios.CASES))
    of_scenarios.add_argument("--previous", type=os.path.abspath, help="the binary of the last release, for old-purge")
    options = parser.parse_args()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    return play("limits", options.story, options)


if __name__ == "__main__":
    sys.exit(main())
