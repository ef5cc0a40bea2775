#!/usr/bin/env -S python3 -B
"""Lets a cluster from `praetor init` live through wrong clocks and ten years in some minutes. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from cluster import Cluster
from Lab.isolation import play
from Lab.replicas import demand_equal
from wrong_clocks import live_with_wrong_clocks
from years import live_through_days, live_through_years

CHAPTERS = ["clocks", "days", "years"]


def story(options: argparse.Namespace) -> None:
    cluster = Cluster(options.praetor)
    cluster.start()
    cluster.furnish()
    if "clocks" in options.only:
        live_with_wrong_clocks(cluster)
    if "days" in options.only:
        live_through_days(cluster, options.days)
    if "years" in options.only:
        live_through_years(cluster)
    demand_equal([agent for agent in cluster.agents if agent.is_server])
    cluster.stop()
    for agent in cluster.agents:
        agent.judge_log()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the native binary")
    parser.add_argument("--days", type=int, default=35, choices=range(1, 301), metavar="1..300", help="the days that pass without a leap")
    parser.add_argument("--only", nargs="+", choices=CHAPTERS, default=CHAPTERS, help="only these chapters")
    return play("age", story, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
