"""write: puts ten keys a second while the file `writing` exists, and prints their fates. verify: finds those that were acknowledged."""

import itertools
import sys
import time
from pathlib import Path

from cluster import praetor

if sys.argv[1] == "write":
    for number in itertools.takewhile(lambda _: Path("writing").exists(), itertools.count()):
        try:
            praetor("PUT", f"kv/load/{number}", number)
            print("ok", number, flush=True)
        except OSError as failure:
            print("failed", number, time.strftime("%T"), failure, flush=True)
        time.sleep(0.1)
else:
    acknowledged = {f"load/{line.split()[1]}" for line in Path("writes").read_text().splitlines() if line.startswith("ok")}
    lost = acknowledged - set(praetor("GET", "kv/load/?keys&consistent")[0])
    assert acknowledged and not lost, sorted(lost)
