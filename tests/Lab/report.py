"""What a story prints, its violations, and its exit code."""

import threading
import time
import traceback

PASSED = 0
FAILED = 1
# EX_TEMPFAIL of sysexits.h.
NO_VERDICT = 75

BEGUN = time.monotonic()
violations = []
unjudged = []


class Broken(Exception):
    """The deployment is in a state from which the story cannot go on."""


class Abandoned(Exception):
    """Ends a story or one of its threads. The reason has been reported."""


def age_seconds():
    return time.monotonic() - BEGUN


def say(text):
    print(f"{time.strftime('%H:%M:%S')} {age_seconds():5.0f} {text}\n", end="", flush=True)


def violation(text):
    violations.append(text)
    say(f"VIOLATION {text}")


def no_verdict(text, overload):
    unjudged.append(text)
    say(f"NO VERDICT, because {overload}: {text}")


def conclude():
    """Prints the result, and returns the exit code."""
    say(f"{len(violations)} violations, {len(unjudged)} without a verdict")
    if violations:
        return FAILED
    return NO_VERDICT if unjudged else PASSED


def guard(work, *arguments):
    """Runs a part of the story. Its failure is a violation, so that no part ends unseen."""
    try:
        work(*arguments)
    except Abandoned:
        pass
    except Broken as reason:
        violation(str(reason))
    except Exception:
        violation(traceback.format_exc())


def spawn(work, *arguments):
    """Starts a guarded thread."""
    thread = threading.Thread(target=guard, args=(work, *arguments), daemon=True)
    thread.start()
    return thread
