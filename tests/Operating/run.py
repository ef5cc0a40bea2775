#!/usr/bin/env python3
"""Plays random sequences of rotations and mishaps on real agents (README.md). Runs as root, and needs openssl and ip."""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import fleet
from cluster import Finding
from recovery import Recovery
from second_day import ORIGINS, SecondDay
from sequence import STEPS, Sequence

RECOVERY = "recovery"


def origin_of(options: argparse.Namespace, seed: int) -> str:
    """Recovery takes each even seed, so that a seed means the same with and without --consul. The others take turns."""
    others = [origin for origin in options.origins.split(",") if origin != RECOVERY]
    if RECOVERY not in options.origins.split(","):
        return others[seed % len(others)]
    return others[seed // 2 % len(others)] if others and seed % 2 else RECOVERY


def inside(options):
    """The first process of new namespaces: all that it starts ends with it."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for name in [name for name in os.environ if name.startswith("CONSUL_") or name.lower().endswith("_proxy")]:
        del os.environ[name]
    try:
        if options.fleet:
            fleet.rotate(options.praetor, options.fleet)
        elif (origin := origin_of(options, options.inside)) in ORIGINS:
            SecondDay(options.praetor, options.inside, origin, options.consul).play(options.length)
        elif origin == RECOVERY:
            Recovery(options.praetor, options.inside).play(options.length)
        else:
            Sequence(options.praetor, options.inside).play(options.steps.split(","), options.length)
    except Finding as finding:
        print(f"FINDING: {finding}")
        return 1
    return 0


def play(options, seed):
    begun = time.monotonic()
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        apart = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        flags = [f"--inside={seed}", f"--steps={options.steps}", f"--length={options.length}", f"--fleet={options.fleet}"]
        flags += [f"--origins={options.origins}", *([f"--consul={options.consul}"] if options.consul else [])]
        done = subprocess.run([*apart, sys.executable, "-Bu", Path(__file__).resolve(), options.praetor, *flags], cwd=folder,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode and options.keep:
            shutil.copytree(folder, options.keep / str(seed), dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.data"))
    shown = f"\n{done.stdout}" if done.returncode or options.fleet or options.verbose else ""
    verdict = "FAILED" if done.returncode else "ok"
    print(f"sequence {seed} ({origin_of(options, seed)}): {verdict} after {time.monotonic() - begun:.0f} s{shown}", flush=True)
    return done.returncode == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=lambda text: Path(text).resolve())
    parser.add_argument("--sequences", type=int, default=10)
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--length", type=int, default=3, help="steps after the first rotation")
    parser.add_argument("--steps", default=",".join(STEPS), help="the kinds of steps in a cluster of init")
    parser.add_argument("--consul", type=lambda text: Path(text).resolve(), help="Consul's program, for clusters that have moved")
    parser.add_argument("--origins", help="where the clusters come from, in turn; by default all that can be made")
    parser.add_argument("--jobs", type=int, default=4 * os.cpu_count(), help="sequences at once; they mostly wait")
    parser.add_argument("--keep", type=Path, help="a folder for the files of failed sequences")
    parser.add_argument("--verbose", action="store_true", help="also shows the steps of sequences that find nothing")
    parser.add_argument("--fleet", type=int, default=0, help="rotates so many agents under load, in place of the sequences")
    parser.add_argument("--inside", type=int, help=argparse.SUPPRESS)
    options = parser.parse_args()
    possible = [RECOVERY, "init", *(origin for origin, finishes in ORIGINS.items() if finishes is None or options.consul)]
    options.origins = options.origins or ",".join(possible)
    if not set(options.origins.split(",")) <= set(possible):
        parser.error(f"--origins takes {', '.join(possible)}. A move needs --consul.")
    if options.inside is not None:
        return inside(options)
    seeds = range(options.first, options.first + (1 if options.fleet else options.sequences))
    with ThreadPoolExecutor(options.jobs) as pool:
        failed = [seed for seed, is_clean in zip(seeds, pool.map(lambda seed: play(options, seed), seeds), strict=True) if not is_clean]
    print(f"{len(seeds)} sequences. Failed: {failed or 'none'}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
