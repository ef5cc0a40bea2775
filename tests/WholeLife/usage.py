"""Demands that idle programs neither spin nor grow."""

import os
import time
from pathlib import Path

from Lab.report import say
from Lab.shapes import MIB
from Lab.waits import has_run_out, overdue

SAMPLE_SECONDS = 5
# Processor time in ms a second. An idle agent takes a fraction of it, and a loop that spins takes all that it gets.
MAX_CPU = 80


def slack_of(shape):
    """How far each figure may rise above that of the first rest. An agent opens a loop for each core as connections come."""
    # A page of the catalog grows with the host, and a server that has just restarted has fewer of them.
    page_mb = (shape.memory_bytes >> 15) // MIB
    return {"threads": 12 + 2 * shape.cores, "files": 30 + 4 * shape.cores, "MB": 100 + 3 * page_mb}


def figures_of(program):
    folder = Path(f"/proc/{program.process.pid}")
    status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
    ticks = sum(int(field) for field in (folder / "stat").read_text().rsplit(")", 1)[1].split()[11:13])
    return {
        "cpu": ticks * 1000 // os.sysconf("SC_CLK_TCK"),
        "threads": int(status["Threads"]),
        "files": len(os.listdir(folder / "fd")),
        "MB": int(status.get("RssAnon", "0").split()[0]) // 1024,
    }


def sample(programs):
    for program in programs:
        program.revive()
    before = {program: figures_of(program) for program in programs}
    time.sleep(SAMPLE_SECONDS)
    after = {program: figures_of(program) for program in programs}
    return {program: now | {"cpu": (now["cpu"] - before[program]["cpu"]) // SAMPLE_SECONDS} for program, now in after.items()}


def demand_idle(programs, first_rest=None):
    """Waits until each program was once within its limits, and returns those figures. Without a first rest, growth is not judged."""
    def excess_of(program):
        limits = {"cpu": MAX_CPU}
        if first_rest:
            limits |= {kind: first_rest[program][kind] + slack for kind, slack in slack_of(program.host.shape).items()}
        return [f"{kind} {usage[program][kind]}, above {limit}" for kind, limit in limits.items() if usage[program][kind] > limit]

    usage = {}
    pending = list(programs)
    begun = time.monotonic()
    while pending and not has_run_out(begun):
        usage |= sample(pending)
        pending = list(filter(excess_of, pending))
    for program in pending:
        overdue(begun, f"{program.name} is idle with {excess_of(program)}")
    columns = [f"{program.name} {'/'.join(map(str, figures.values()))}" for program, figures in usage.items()]
    say("idle (ms/s, threads, files, MB): " + "  ".join(columns))
    return usage
