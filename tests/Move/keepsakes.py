"""What a switch must bring along although the last copy, or Consul's files, do not have it."""

import itertools
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from cluster import Cluster, Stuck
from history import Failure, now
from layout import SIDECAR_HOST

LOCK_DELAY = 60
# A newer Consul refuses the second name in a transaction.
DELAYED, RELEASED = ("kv/app/delayed", "kv/app/odd%20"), "kv/app/released"
# Seconds. A request that waits for a starting Consul takes 5.
LONGEST_SELF = 4


@contextmanager
def lock_delays(cluster: Cluster) -> Iterator[None]:
    api = cluster.api(cluster.servers[0])
    first, second = (api.put("session/create", {"LockDelay": f"{LOCK_DELAY}s"}).body["ID"] for _ in range(2))
    for key in (*DELAYED, RELEASED):
        api.put(f"{key}?acquire={first}")
    api.put(f"{RELEASED}?release={first}")
    begin = now()
    api.put(f"session/destroy/{first}")
    yield
    taken = [key for key in (*DELAYED, RELEASED) if api.put(f"{key}?acquire={second}").body]
    if taken != [RELEASED]:
        raise Stuck(f"{now() - begin:.0f} s into a lock-delay, the keys that can be locked are {taken}")


@contextmanager
def late_entries(cluster: Cluster) -> Iterator[None]:
    """Writes config entries until the switch. At a host without a front, that goes on until Consul is killed."""
    api = cluster.api(next((host for host in cluster.hosts if not host.moves), cluster.servers[0]), timeout=3)
    written, ended = set(), threading.Event()

    def write() -> None:
        for number in itertools.takewhile(lambda _: not ended.wait(0.05), itertools.count()):
            with suppress(Failure):
                api.put("config", {"Kind": "service-defaults", "Name": f"late-{number}"})
                written.add(f"late-{number}")

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    yield
    ended.set()
    writer.join()
    lost = written - {entry["Name"] for entry in cluster.api(cluster.servers[0]).get("config/service-defaults").body or ()}
    if lost or not written:
        raise Stuck(f"of {len(written)} acknowledged config entries, these are lost: {sorted(lost)}")
    cluster.say(f"the switch has kept all {len(written)} late config entries")


def require_sidecar_checks(cluster: Cluster) -> None:
    for host in (host for host in cluster.hosts if host.name == SIDECAR_HOST):
        if lost := {f"service:cart-sidecar-proxy:{n}" for n in (1, 2)} - set(cluster.api(host).get("agent/checks").body):
            raise Stuck(f"{host.name} has lost the checks {sorted(lost)}")


def require_prompt_starts(cluster: Cluster) -> None:
    for host in cluster.hosts:
        for seconds in re.findall(r"agent/self took ([\d.]+) s", cluster.log(host, "agent").read_text(errors="replace")):
            if float(seconds) > LONGEST_SELF:
                raise Stuck(f"the Consul of {host.name} has waited {seconds} s for itself")
