"""usage: [ROUNDS=3] [DURATION=2] [NETWORK=127.x.y] load/scaling.sh BINARY

Prints reads, writes and fan-out of one server on 1, 2, 4 and more cores, up to all, with both garbage collectors.
The load runs on the other cores, and shares the server's in the last rows. About a minute for each number of cores.
"""

import http.client
import os
import sys
from functools import partial
from pathlib import Path
from statistics import median

import data
import speed
from figures import INSTALL, hardware, whole_number
from generators import Dnsperf, Wrk
from lab import Failure, Lab, choose_network, find_tool, open_lab
from rounds import Plan

COLUMNS = ("cores", "collector", "GET/s", "health/s", "DNS/s", "PUT/s", "p99 of PUT", "a change for 1,000 watchers", "own memory")


def measure(lab: Lab, plan: Plan, cores: list[int], count: int) -> None:
    # Processes inherit the cores of this one. With one core, the runtime has only the first collector.
    os.sched_setaffinity(0, cores[:count])
    collectors = enumerate(("workstation", "server")[:count])
    servers = {name: lab.server(plan.ours, environment={"DOTNET_gcServer": str(number)}) for number, name in collectors}
    os.sched_setaffinity(0, cores[count:] or cores)
    for server in servers.values():
        data.put_keys(server)
        data.put_instances(server)
    threads = min(count, len(cores) - count) or max(1, count // 2)
    gets, health, puts = (
        plan.load({name: Wrk(lab, server, requests, 64 * threads, threads=threads) for name, server in servers.items()})
        for requests in (speed.GETS, speed.HEALTH, speed.PUTS)
    )
    dns = plan.load({name: Dnsperf(lab, server, speed.QUERIES, threads) for name, server in servers.items()})
    fan_out = plan.alternate(servers, partial(speed.last_answer_ms, lab, "watchers-service"))
    for name, server in servers.items():
        rates = (f"{median(series[name].rate):,.0f}" for series in (gets, health, dns, puts))
        waits = (f"{median(samples):.1f} ms" for samples in (puts[name].p99_ms, fan_out[name]))
        print_row(count, name, *rates, *waits, f"{server.status('RssAnon') // 1024} MB")


def print_row(*cells: object) -> None:
    print(f"| {' | '.join(map(str, cells))} |", flush=True)


def main() -> None:
    if len(sys.argv) != 2 or not os.access(binary := Path(sys.argv[1]).resolve(), os.X_OK):
        raise ValueError(__doc__)
    if missing := [tool for tool in ("wrk", "dnsperf", str(speed.LOAD_PROGRAM)) if not find_tool(tool)]:
        raise ValueError(f"not found: {', '.join(missing)}\nOn Debian: {INSTALL}")
    plan = Plan(binary, binary, whole_number("ROUNDS", 3), whole_number("DURATION", 2))
    cores = sorted(os.sched_getaffinity(0))
    print(f"{hardware()}; `ROUNDS={plan.rounds} DURATION={plan.seconds}`.\n")
    print_row(*COLUMNS)
    print("|---" * len(COLUMNS) + "|")
    for count in sorted({len(cores), *(1 << power for power in range(len(cores).bit_length()))}):
        with open_lab(choose_network()) as lab:
            measure(lab, plan, cores, count)


if __name__ == "__main__":
    try:
        main()
    except (ValueError, Failure, OSError, http.client.HTTPException) as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)
