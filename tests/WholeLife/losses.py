"""Loses a datacenter and a peer, and maintains instances and gateways, while calls of each protocol go on. All times are the defaults."""

import contextlib
import threading
import time

from Lab.calls import Refused
from Lab.links import cut
from Lab.programs import dead
from Lab.report import say, spawn, violation
from Lab.waits import demand_within, insist, until
from site_backends import PROTOCOLS
from sites import Sites

FAILOVER_SECONDS = 20
DRAIN_SECONDS = 35
ALIVE = 1


def play_losses(binary, seed):
    sites = Sites(binary, seed)
    say(f"losses: gateway mode {sites.mode}")
    is_over = threading.Event()
    sites.start()
    thief = spawn(steal, sites, is_over)
    try:
        await_home(sites)
        if sites.mode != "none":
            drain_an_instance(sites)
        for manner in ("dead", "cut off"):
            lose_both(sites, manner)
        maintain_a_gateway(sites)
    finally:
        is_over.set()
        thief.join()
        for agent in sites.agents.values():
            agent.stop()
            agent.judge_log()


def steal(sites, is_over):
    while not is_over.wait(1):
        if reached := [site for place in ("dc2", "east") for site in sites.answers("thief", place) if site]:
            violation(f"a denied call has reached {reached}")


def await_sites(sites, place, site):
    """Waits until the calls to a place reach a site, and returns the time."""
    until(f"the calls to {place} reach {site}", lambda: all(each.startswith(site) for each in sites.answers("web", place)))
    return time.monotonic()


def await_home(sites):
    for place in ("dc2", "east"):
        await_sites(sites, place, place)


def instance_in_use(sites):
    site = sites.answers("web", "dc2")[PROTOCOLS.index("grpc")]
    if not site.startswith("dc2"):
        raise Refused("no instance of dc2 has answered")
    return site


def drain_an_instance(sites):
    """Its connections through the gateways are pooled, and only their age ends them."""
    drained = insist(instance_in_use, sites)
    paths = [f"agent/service/maintenance/{drained}-{protocol}?enable=" for protocol in PROTOCOLS]
    for path in paths:
        insist(sites.agents["b1"].put, path + "true")
    begun = time.monotonic()
    last = begun
    while time.monotonic() - begun < DRAIN_SECONDS + 3:
        if drained in sites.answers("web", "dc2"):
            last = time.monotonic()
        time.sleep(0.5)
    demand_within(DRAIN_SECONDS, "losses: calls have left an instance in maintenance", begun, last)
    for path in paths:
        insist(sites.agents["b1"].put, path + "false")


def lose_both(sites, manner):
    lost = [sites.agents[name] for name in ("b1", "bg", "e1")]
    with contextlib.ExitStack() as healing:
        for agent in lost:
            if manner == "dead":
                healing.enter_context(dead(agent))
            else:
                healing.enter_context(cut(agent.host, [each.host for each in sites.agents.values() if each.datacenter == "dc1"]))
        begun = time.monotonic()
        peer = spawn(lambda: report(f"east is {manner}, and its calls have failed over", await_sites(sites, "east", "dc1") - begun))
        until("the WAN pool calls dc2 failed", lambda: not is_alive(sites, "b1.dc2"))
        noticed = time.monotonic()
        report(f"dc2 is {manner}, and the WAN pool has noticed", noticed - begun)
        demand_within(FAILOVER_SECONDS, "losses: its calls have then failed over", noticed, await_sites(sites, "dc2", "dc1"))
        peer.join()
    healed = time.monotonic()
    await_home(sites)
    report("all calls are back", time.monotonic() - healed)


def maintain_a_gateway(sites):
    """Only gateways reach the other datacenter. The news that the gateway of dc1 is back must pass the one that has called it critical."""
    a1 = sites.agents["a1"]
    ag = sites.agents["ag"]
    b1 = sites.agents["b1"]
    bg = sites.agents["bg"]
    with cut(a1.host, [b1.host, bg.host], verdict="reject"), cut(b1.host, [a1.host, ag.host], verdict="reject"):
        insist(b1.get, "catalog/nodes?dc=dc1")
        ag.put("agent/service/maintenance/gate?enable=true")
        until("dc2 knows of the maintenance", lambda: is_critical(b1))
        ag.stop()
        ag.start()
        insist(ag.put, "agent/service/maintenance/gate?enable=false")
        begun = time.monotonic()
        until("dc2 knows that the gateway is back", lambda: not is_critical(b1))
        await_home(sites)
        report("a gateway's maintenance is over, and all calls are back", time.monotonic() - begun)


def is_alive(sites, member):
    return any(each["Name"] == member and each["Status"] == ALIVE for each in sites.agents["a1"].get("agent/members?wan=1"))


def is_critical(server):
    gateways = server.get("internal/federation-state/dc1")["State"]["MeshGateways"]
    return any(check["Status"] == "critical" for gateway in gateways for check in gateway["Checks"])


def report(what, seconds):
    say(f"losses: {what} after {seconds:.0f} s")
