#!/usr/bin/env python3
"""Plays random weeks in front of Consul, switches, and compares each agent with its Consul."""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))

import life
import stock
from hosts import HOME, Finding

ISOLATED = "setpriv --pdeathsig KILL unshare --net --pid --fork --kill-child --mount-proc".split()
WARNING = re.compile("(WARN|ERROR|xception|panic|==> [Ee])(?!.*(deprecated|ootstrap|skipping file|agent: Check (is|socket)))")


def inside(options):
    """The first process of the namespaces. It has no route out, and all that it starts ends with it."""
    if os.getpid() != 1:
        raise SystemExit("--inside changes mounts, so it runs only in the namespaces that this program makes.")
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", HOME.parent], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    HOME.mkdir()
    task, number = options.inside.split(".")
    try:
        {"stock": stock.make_servers, "life": life.live}[task](options, int(number))
        return 0
    except Exception as error:
        print(f"FINDING: {error if isinstance(error, Finding) else traceback.format_exc()}")
    for log in sorted(HOME.glob("*.log")):
        lines = [line.strip()[:240] for line in log.read_text(errors="replace").splitlines() if WARNING.search(line)]
        print(f"last warnings in {log.name}:", *lines[-5:], sep="\n  ")
    if options.keep:
        shutil.copytree(HOME, options.keep / options.inside, dirs_exist_ok=True, ignore=shutil.ignore_patterns("raft", "praetor-move"))
    return 1


def isolate(options, task, number):
    """Runs a task in namespaces of its own, and prints its outcome. True if it has found nothing."""
    name, begun = f"{task}.{number}", time.monotonic()
    command = [*ISOLATED, sys.executable, "-B", __file__, *sys.argv[1:], f"--stock={options.stock}", f"--inside={name}"]
    variables = {key: value for key, value in os.environ.items() if not re.search("^CONSUL_|^PRAETOR_|_PROXY$", key.upper())}
    # These save processor time: fewer threads and collections, and no CAs of the system to read.
    variables.update(GOMAXPROCS="1", GOGC="400", SSL_CERT_FILE=os.devnull, SSL_CERT_DIR=os.devnull)
    variables.update(CHECKPOINT_DISABLE="1")
    with (steps := (options.keep or options.stock) / f"{name}.txt").open("w") as output:
        done = subprocess.run(command, env=variables, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    lines = "".join(f"    {line}\n" for line in steps.read_text().splitlines() if done.returncode or " repeated: " in line)
    print(f"{task} {number}: {'FAILED' if done.returncode else 'ok'} after {time.monotonic() - begun:.0f} s\n{lines}", end="", flush=True)
    return not done.returncode


def program(text):
    if not (path := shutil.which(text)):
        raise argparse.ArgumentTypeError(f"{text} is no program")
    return Path(path).resolve()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--consul", type=program, required=True)
    parser.add_argument("--praetor", type=program, required=True)
    parser.add_argument("--lives", type=int, required=True)
    parser.add_argument("--first", type=int, default=1, metavar="SEED")
    parser.add_argument("--jobs", type=int, default=4 * os.cpu_count())
    parser.add_argument("--keep", type=Path, metavar="DIR", help="gets the steps of all lives, and the logs and files of failed ones")
    parser.add_argument("--stock", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.lives < 1 or options.jobs < 1:
        parser.error("--lives and --jobs must be above 0")
    if options.inside:
        return inside(options)
    if options.keep:
        options.keep.mkdir(parents=True, exist_ok=True)
    seeds = range(options.first, options.first + options.lives)
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(options.jobs) as pool:
        options.stock = Path(folder)
        stock.make_certificates(options.stock)
        if not all(pool.map(partial(isolate, options, "stock"), (1, 3))):
            return 1
        before = os.times()
        failed = [seed for seed, is_ok in zip(seeds, pool.map(partial(isolate, options, "life"), seeds), strict=True) if not is_ok]
    *_, user, system, elapsed = (end - begin for begin, end in zip(before, os.times(), strict=True))
    print(f"{len(seeds)} lives in {elapsed:.0f} s, {(user + system) / len(seeds):.1f} s of processor time each. Failed: {failed or 'none'}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
