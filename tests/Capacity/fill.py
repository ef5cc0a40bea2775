"""Fills a server of this release beside one of the last, and compares what they hold."""

import contextlib

from deployment import lone_server
from filling import Filling
from Lab.calls import FAILURES
from Lab.connections import Connection
from Lab.report import no_verdict, say, spawn, violation
from Lab.shapes import Release
from objects import KINDS

LEAST_RATIO = 0.99
# Up to this heap names are short, so that the cost of an object itself counts. Above it they grow by a byte a MiB, to save time.
SHORT_NAMES_MIB = 192


def compare(options, heap_mib, kind):
    title = f"{kind} at {heap_mib} MiB"
    with (lone_server("this", options.release, heap_mib) as server,
          lone_server("previous", Release(options.previous, is_previous=True), heap_mib) as old_server):
        old_server.is_judged = False
        name_bytes = max(heap_mib - SHORT_NAMES_MIB, 0)
        this, previous = (Filling(each, KINDS[kind](name_bytes), [each]) for each in (server, old_server))
        for thread in [spawn(filling.run) for filling in (this, previous)]:
            thread.join()
        say(f"{title}, this: {this}")
        say(f"{title}, previous: {previous}")
        if not this.lasting_refusal:
            violation(f"{title}: the filling has ended without a refusal for memory")
            return
        if not previous.lasting_refusal:
            no_verdict(title, "the previous release has failed before it was full")
        ratio = this.count / max(previous.count, 1)
        say(f"{title}: ratio {ratio:.3f}")
        if ratio < LEAST_RATIO:
            violation(f"{title}: {this.count:,} are under {LEAST_RATIO:.0%} of {previous.count:,}")
        demand_relief(title, this)


def demand_relief(title, filling):
    """Deletes a tenth. The very next write must pass."""
    with contextlib.closing(Connection(filling.agent)) as connection:
        step = "the delete of a tenth"
        try:
            for batch in filling.batches[::10]:
                filling.kind.delete(connection, batch, filling.lasting_refusal)
            step = "the first write after the delete of a tenth"
            filling.write_once(connection)
            say(f"{title}: {step} has passed")
        except FAILURES as failure:
            violation(f"{title}: {step} has failed: {failure}")


def story(options):
    for heap_mib in options.heaps:
        for kind in options.kinds:
            compare(options, heap_mib, kind)
