"""usage: [ROUNDS=4] [DURATION=2] [NETWORK=127.x.y] load/figures.sh BINARY PREVIOUS_BINARY [GROUP...]

Prints a Markdown table of figures and their goals. Speeds are judged by ratios within alternating rounds.
All groups together take about twelve minutes; nothing else should run meanwhile.

  ROUNDS    rounds of each comparison
  DURATION  whole seconds for which a target is loaded in a round; `elections` lasts 30 times as long
  NETWORK   the first three bytes of all addresses; random by default

The exit code is 0 if all goals are met, 1 if one is missed, and 2 if something could not be measured.
"""

import contextlib
import http.client
import os
import re
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import clients
import footprint
import speed
from lab import Failure, Lab, choose_network, find_tool, open_lab
from rounds import Plan
from table import HEAD, Row

# The groups in their order, each with the programs that it needs.
GROUPS: dict[str, tuple[Callable[[Lab, Plan], Iterator[Row]], list[str]]] = {
    "get": (speed.get, ["wrk", "nginx", "consul"]),
    "allocation": (footprint.allocation, ["wrk"]),
    "health": (speed.health, ["wrk", "nginx", "consul"]),
    "put": (speed.put, ["wrk", "etcd", "consul"]),
    "https": (speed.https, ["wrk", "h2load", "nginx"]),
    "dns": (speed.dns, ["dnsperf", "consul"]),
    "cluster": (speed.cluster, ["wrk"]),
    "watchers": (speed.watchers, [str(speed.LOAD_PROGRAM)]),
    "isolation": (speed.isolation, ["wrk"]),
    "elections": (speed.elections, ["wrk"]),
    "client": (clients.rates, ["wrk", "dnsperf"]),
    "views": (clients.views, ["ss"]),
    "connections": (footprint.connections, []),
    "idle": (footprint.idle, []),
    "start": (footprint.start, []),
    "failover": (footprint.failover, []),
}
# In these, the servers have one core, and the load another.
APART = ("get", "health", "put", "https", "dns", "cluster", "client")
INSTALL = "apt-get install -y wrk dnsperf nginx-light etcd-server nghttp2-client openssl iproute2 && dotnet build load -c Release"


def whole_number(name: str, default: int) -> int:
    text = os.environ.get(name, str(default))
    if not text.isdecimal() or int(text) < 1:
        raise ValueError(f"{name} must be a whole number from 1 on, not {text!r}")
    return int(text)


def parse(arguments: list[str]) -> tuple[Plan, list[str]]:
    if len(arguments) < 2:
        raise ValueError(f"{__doc__}\nGroups: {' '.join(GROUPS)}")
    ours, previous = (Path(argument).resolve() for argument in arguments[:2])
    for binary in (ours, previous):
        if not (binary.is_file() and os.access(binary, os.X_OK)):
            raise ValueError(f"{binary} is not an executable file")
    groups = arguments[2:] or list(GROUPS)
    if unknown := [name for name in groups if name not in GROUPS]:
        raise ValueError(f"unknown group {unknown[0]!r}; the groups are: {' '.join(GROUPS)}")
    if missing := sorted({tool for name in groups for tool in GROUPS[name][1] if not find_tool(tool)}):
        raise ValueError(f"not found: {', '.join(missing)}\nOn Debian: {INSTALL}\nconda-forge has consul.")
    return Plan(ours, previous, whole_number("ROUNDS", 4), whole_number("DURATION", 2)), groups


def measure(group: str, plan: Plan, network: str) -> Iterator[Row]:
    """Runs a group on processes of its own. A failure ends the group, and becomes its last row."""
    print(f"{group}:", file=sys.stderr)
    began = time.monotonic()
    try:
        with open_lab(network) as lab, lab.apart() if group in APART else contextlib.nullcontext():
            yield from GROUPS[group][0](lab, plan)
    except (Failure, OSError, http.client.HTTPException) as error:
        yield Row(group, str(error).replace("|", "/"), verdict="FAILED")
    print(f"  {time.monotonic() - began:.0f} s", file=sys.stderr)


def hardware() -> str:
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return f"{len(os.sched_getaffinity(0))} cores, {model[1] if model else os.uname().machine}"


def main() -> int:
    try:
        plan, groups = parse(sys.argv[1:])
        network = choose_network()
    except ValueError as error:
        print(error, file=sys.stderr)
        return 2
    rows = [row for group in groups for row in measure(group, plan, network)]
    print(f"{hardware()}; `ROUNDS={plan.rounds} DURATION={plan.seconds}`.\n", HEAD, *rows, sep="\n")
    verdicts = {row.verdict for row in rows}
    return 2 if "FAILED" in verdicts else 1 if "MISSED" in verdicts else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
