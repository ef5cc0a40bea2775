"""Demands that a healed deployment comes to rest, and then still follows changes."""

import base64
import re
import time
from functools import partial

import agreement
from Lab.backends import Backend
from Lab.calls import FAILURES
from Lab.report import Abandoned, say
from Lab.waits import PATIENCE_SECONDS, has_run_out, insist, overdue, until
from layout import FEDERATION, SOURCES, intentions


class Rest:
    """The caller holds the stock still."""

    def __init__(self, world, stock):
        self.world = world
        self.stock = stock

    def demand(self):
        Backend.sick.clear()
        self.converge("healed")
        self.world.restored.clear()
        self.change()
        self.demand_event()
        self.converge("changed")

    def converge(self, step):
        """Waits for one agreement after the other, causes before their effects. Only the one that is awaited is polled."""
        begun = time.monotonic()
        waits = []
        for compare in (agreement.members, agreement.catalog, agreement.replicas, agreement.peering):
            waits.append(self.await_agreement(partial(compare, self.world)))
        waits.append(self.await_agreement(self.stock.differences))
        for compare in (agreement.dns, agreement.mesh, agreement.answers, agreement.doctor):
            waits.append(self.await_agreement(partial(compare, self.world)))
        seconds, difference = max(waits)
        longest = f"; {seconds:.0f} s for: {difference[:200]}" if difference else ""
        say(f"{step}: at rest after {time.monotonic() - begun:.0f} s{longest}")

    def await_agreement(self, compare):
        """Returns the seconds that it took, and the last difference."""
        begun = time.monotonic()
        last = ""
        while differences := self.differences_of(compare):
            if has_run_out(begun):
                lines = [difference[:600] for difference in differences[:12]]
                overdue(begun, "\n    ".join([f"no rest after {PATIENCE_SECONDS} s", *lines]))
                raise Abandoned
            last = differences[0]
            time.sleep(2)
        return time.monotonic() - begun, last

    def differences_of(self, compare):
        self.world.revive()
        try:
            return list(compare())
        except FAILURES as error:
            return [repr(error)]

    def change(self):
        """Changes something of each kind. A copy that is no longer updated may still have been right by chance."""
        primary = self.world.agents["s1"]
        for agent in self.world.clients:
            insist(deregister_extras, agent)
        Backend.sick.add("/health/api-3")
        insist(self.stock.fill, primary, range(10))
        self.put_everywhere("kv/app/0", str(time.time()).encode())
        for destination, sources in SOURCES.items():
            allowed = insist(self.world.allowed_sources, destination)
            opposite = {source: "deny" if source in allowed else "allow" for source in sources}
            insist(primary.put, "config", intentions(destination, opposite))

    def demand_event(self):
        """Fires until each watch has run, because gossip does not promise to deliver an event."""
        text = str(time.time()).encode()
        payload = base64.b64encode(text).decode()

        def has_heard(agent):
            return any(event["Payload"] == payload for event in self.world.posted(agent, "event") or [])

        def fire():
            self.put_everywhere("event/fire/deploy", text)
            time.sleep(2)
            return all(map(has_heard, self.world.clients))

        until("the event watch of each client agent has run", fire)

    def put_everywhere(self, path, body):
        for datacenter in FEDERATION:
            insist(self.world.servers_of(datacenter)[0].put, path, body)


def deregister_extras(agent):
    for name in agent.get("agent/services"):
        if re.fullmatch(r"extra-\d+", name):
            agent.put(f"agent/service/deregister/{name}")
