"""What a life prints, and its violations."""

import threading
import time
import traceback

BEGUN = time.monotonic()
violations = []


class Broken(Exception):
    """The deployment is in a state from which the life cannot go on."""


def age_seconds():
    return time.monotonic() - BEGUN


def say(text):
    print(f"{time.strftime('%H:%M:%S')} {age_seconds():5.0f} {text}\n", end="", flush=True)


def violation(text):
    violations.append(text)
    say(f"VIOLATION {text}")


def spawn(work, *arguments):
    """Starts a thread. Its failure is a violation, so that no part of the driver ends unseen."""
    def guarded():
        try:
            work(*arguments)
        except Exception:
            violation(traceback.format_exc())

    thread = threading.Thread(target=guarded, daemon=True)
    thread.start()
    return thread
