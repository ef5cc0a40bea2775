"""usage: python3 load/harness/wakeups.py BINARY

Prints how often the threads of idle agents wake in a second: their voluntary context switches. It takes about a minute.
The exit code is 1 if the lone server misses its goal of 100.
"""

import contextlib
import sys
import time
from collections import Counter
from pathlib import Path

from lab import Server, choose_network, open_lab

GOAL = 100
SETTLING_SECONDS, MEASURED_SECONDS = 30, 20


def switches(agent: Server) -> Counter[tuple[str, str]]:
    """The count so far for each thread, by its id and name."""
    counts: Counter[tuple[str, str]] = Counter()
    for thread in Path(f"/proc/{agent.process.pid}/task").iterdir():
        # A thread may end meanwhile.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            status = dict(line.split(":", 1) for line in (thread / "status").read_text().splitlines())
            counts[thread.name, status["Name"].strip()] = int(status["voluntary_ctxt_switches"])
    return counts


def report(role: str, counts: Counter[tuple[str, str]]) -> float:
    by_name: Counter[str] = Counter()
    for (_, name), count in counts.items():
        by_name[name] += count
    rate = by_name.total() / MEASURED_SECONDS
    threads = ", ".join(f"{name} {count / MEASURED_SECONDS:.1f}" for name, count in by_name.most_common())
    print(f"{role}: {rate:.0f} ({threads})")
    return rate


def main(binary: Path) -> int:
    with open_lab(choose_network()) as lab:
        leader, follower, _ = lab.cluster(binary)
        agents = {"lone server": lab.server(binary), "leader of three": leader, "follower": follower, "client agent": lab.client(leader)}
        agents["-dev"] = lab.agent(binary, "-dev")
        time.sleep(SETTLING_SECONDS)
        before = {role: switches(agent) for role, agent in agents.items()}
        time.sleep(MEASURED_SECONDS)
        rates = {role: report(role, switches(agent) - before[role]) for role, agent in agents.items()}
    return int(rates["lone server"] > GOAL)


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()) if len(sys.argv) == 2 else __doc__)
