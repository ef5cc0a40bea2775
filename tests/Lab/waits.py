"""Waits and limits of time. On an overloaded machine they give no verdict."""

import time

from Lab.calls import FAILURES, Refused
from Lab.overload import overload_since
from Lab.report import Abandoned, no_verdict, say, violation

# The longest wait for anything. The pause of a configured watch that has failed grows to 180 s.
PATIENCE_SECONDS = 240


def insist(work, *arguments):
    """Repeats the work until it succeeds, and returns its result. Raises its last failure, or Abandoned after an overload."""
    begun = time.monotonic()
    while True:
        try:
            return work(*arguments)
        except FAILURES as error:
            if has_run_out(begun):
                if overload := overload_since(begun):
                    no_verdict(repr(error), overload)
                    raise Abandoned from error
                raise
            time.sleep(0.5)


def until(what, condition):
    def look():
        if not condition():
            raise Refused(f"waited in vain until {what}")

    insist(look)


def has_run_out(begun):
    return time.monotonic() - begun > PATIENCE_SECONDS


def overdue(begun, text):
    """Reports a patient wait that has run out."""
    if overload := overload_since(begun):
        no_verdict(text, overload)
    else:
        violation(text)


def demand_within(limit_seconds, what, begun, ended):
    """Judges a tight limit, right after the observation. Under overload even a time within the limit does not pass."""
    text = f"{what} after {ended - begun:.1f} s, with a limit of {limit_seconds} s"
    if overload := overload_since(begun):
        no_verdict(text, overload)
    elif ended - begun > limit_seconds:
        violation(text)
    else:
        say(text)
