"""A story that misses its limit."""

import os
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))

from Lab.isolation import play
from Lab.waits import demand_within


def story():
    begun = time.monotonic()
    time.sleep(3)
    demand_within(1, "the story has woken", begun, time.monotonic())


if __name__ == "__main__":
    sys.exit(play("late", story))
