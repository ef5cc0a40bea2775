"""How many answers one core gives while the catalog changes. Nothing is subtracted: the core also carries the changes."""

import random
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

from busy_catalog import Catalog
from busy_reader import Reader, health_path, host_path
from generators import DnsLoop, Sample, Wrk
from lab import Lab, Server
from rounds import idle_ticks, starved_since

FLIPS_A_SECOND, DEPLOY_SECONDS = 100, 5
# Requests in flight at the end of a round do not count. With many for the largest service, that would understate a slow program.
IN_FLIGHT, IN_FLIGHT_FOR_LARGEST = 16, 4
# A host asks for fewer names than a whole datacenter.
DRAWS_AT_A_SERVER, DRAWS_AT_A_CLIENT = 20_000, 200


@dataclass(frozen=True)
class Load:
    agent: Server
    catalog: Catalog
    services: Sequence[str]
    generate: Callable[[int], Sample]
    # With caches, this asks for one service in the way of the load.
    ask_cache: Callable[[Reader, str], None] | None = None
    is_deploy: bool = False


def loads(lab: Lab, server: Server, client: Server, catalog: Catalog, has_caches: bool) -> dict[str, Load]:
    chance, largest = random.Random(2), catalog.largest

    def dns(agent: Server, services: Sequence[str], is_deploy: bool = False) -> Load:
        loop = DnsLoop(lab, agent, services, IN_FLIGHT_FOR_LARGEST if is_deploy else IN_FLIGHT)
        return Load(agent, catalog, services, loop, Reader.dns if has_caches else None, is_deploy)

    def health(agent: Server, services: Sequence[str]) -> Load:
        wrk = Wrk(lab, agent, [f"GET {health_path(name, has_caches)}" for name in services], IN_FLIGHT)
        return Load(agent, catalog, services, wrk, Reader.cached_health if has_caches else None)

    by_size, alike = (chance.choices(names, k=DRAWS_AT_A_SERVER) for names in (catalog.service_of, catalog.services))
    # No cache is asked for a host: each filter would be an entry of its own, which every change of the service computes again.
    hosts = Wrk(lab, server, [f"GET {host_path(largest, slot)}" for slot in catalog.slots[largest]], IN_FLIGHT_FOR_LARGEST)
    return {
        "DNS at a client agent": dns(client, by_size[:DRAWS_AT_A_CLIENT]),
        "health at a client agent": health(client, alike[:DRAWS_AT_A_CLIENT]),
        "one host of the largest service, by filter": Load(server, catalog, [largest], hosts),
        "DNS for that service during its deploy": dns(server, [largest], is_deploy=True),
        "DNS at the server": dns(server, by_size),
        "health at the server": health(server, alike),
    }


def fill_cache(load: Load) -> None:
    if load.ask_cache:
        reader = Reader(load.agent, load.catalog)
        for service in set(load.services):
            load.ask_cache(reader, service)


def empty_cache(load: Load) -> None:
    """Restarts the agent, because Consul would go on refreshing the entries while other loads are measured."""
    if load.ask_cache:
        load.agent.kill()
        load.agent.start()
        load.agent.until("answer again", lambda: load.agent.ask("GET", f"/v1/health/service/{load.catalog.smallest}?consistent"))
        load.catalog.reconnect()


def write_until(end: float, rates: Mapping[Callable[[int], int], float]) -> float:
    """Keeps each kind of write at its rate; those that are late go together. Returns the lowest share that was reached."""
    began, done = time.monotonic(), dict.fromkeys(rates, 0)
    while (now := time.monotonic()) < end:
        for write, wanted in rates.items():
            if (due := int((now - began) * wanted) + 1 - done[write]) > 0:
                done[write] += write(due)
        time.sleep(max(0, now + 1 / FLIPS_A_SECOND - time.monotonic()))
    return min(done[write] / wanted / (end - began) for write, wanted in rates.items())


def watch_until(end: float, reader: Reader) -> None:
    """Asks at most twice a second, so that a quick program is not given more lists to send than a slow one."""
    while (now := time.monotonic()) < end:
        reader.watch_the_deploy()
        time.sleep(max(0, min(end, now + 0.5) - time.monotonic()))


def verify(load: Load, catalog: Catalog) -> None:
    """Checks the services of the load in which a check has failed last, and its first one."""
    reader, asked = Reader(load.agent, catalog), set(load.services)
    changed = [slot for slot in catalog.critical if catalog.service_of[slot] in asked]
    slots = [catalog.slots[load.services[0]][0], *changed[-5:]]
    for service, slot in {catalog.service_of[slot]: slot for slot in slots}.items():
        reader.health(service)
        reader.host(slot)
        if load.ask_cache:
            # A cache may lag, but it must catch up.
            load.agent.until(f"cache the last change of {service}", partial(is_current, load.ask_cache, reader, service))
        elif isinstance(load.generate, DnsLoop):
            reader.dns(service)


def is_current(ask: Callable[[Reader, str], None], reader: Reader, service: str) -> bool:
    """Fails if it is not."""
    ask(reader, service)
    return True


def rate(load: Load, seconds: int) -> float:
    catalog = load.catalog
    rates: dict[Callable[[int], int], float] = {catalog.flip_any: FLIPS_A_SECOND}
    if load.is_deploy:
        rates[catalog.deploy] = len(catalog.slots[catalog.largest]) / DEPLOY_SECONDS
    before, end = idle_ticks(), time.monotonic() + seconds
    with ThreadPoolExecutor(2) as pool:
        written, sample = pool.submit(write_until, end, rates), pool.submit(load.generate, seconds)
        if load.is_deploy:
            watch_until(end, Reader(load.agent, catalog))
    if starved_since(before) > 0.1:
        print(" (the generator was the limit)", end="", file=sys.stderr)
    if written.result() < 0.95:
        print(f" (took only {written.result():.0%} of the writes)", end="", file=sys.stderr)
    verify(load, catalog)
    return sample.result().rate
