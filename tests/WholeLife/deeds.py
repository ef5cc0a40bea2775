"""What the operator does in a time of trouble, and the short faults that hit meanwhile."""

import collections
import contextlib
import random
import tempfile
import threading
import time
from pathlib import Path

import settings
from Lab.backends import Backend
from Lab.calls import FAILURES, secret
from Lab.disks import full_disk
from Lab.links import cut
from Lab.programs import dead, frozen
from Lab.report import say, spawn
from Lab.shell import run
from Lab.waits import insist
from layout import FEDERATION, SOURCES, extra_way, intentions, meshed

# How often each deed is drawn.
FAULTS = {"fill": 1, "kill": 3, "cut": 4, "freeze": 3, "restart": 3}
WEIGHTS = FAULTS | {"reload": 4, "transfer": 2, "save": 1, "restore": 1, "rotate": 1, "register": 5, "intend": 5, "route": 3,
                    "sicken": 4, "maintain": 1, "fire": 2}


class Deeds:
    """Each method named do_... is one deed. It runs beside the others, with dice of its own."""

    def __init__(self, world, seed, names):
        self.world = world
        self.dice = random.Random(f"{seed} deeds")
        self.names = names
        self.done = collections.Counter()
        self.archives = {}
        self.faults = threading.Semaphore(2)
        self.rotations = None
        self.plays_all_faults = True

    def play(self, seconds):
        self.rotations = threading.Semaphore(1)
        for datacenter in FEDERATION:
            insist(self.do_save, None, self.world.servers_of(datacenter)[0])
        names = self.dice.choices(self.names, [WEIGHTS[name] for name in self.names], k=seconds * 2 // 3)
        # Even a life of one round has each kind of fault.
        self.plays_all_faults = not self.done
        if self.plays_all_faults:
            for number, fault in enumerate(name for name in FAULTS if name in self.names):
                names.insert(number * 5, fault)
        threads = []
        for name in names:
            agent = self.dice.choice(self.targets_of(name))
            threads.append(spawn(self.hit if name in FAULTS else self.attempt, name, random.Random(self.dice.random()), agent))
            time.sleep(self.dice.uniform(0, 3))
        for thread in threads:
            thread.join()

    def targets_of(self, name):
        if name in ("register", "sicken", "maintain"):
            return self.world.clients
        return list(self.world.agents.values()) if name in (*FAULTS, "reload") else self.world.federated

    def hit(self, name, dice, agent):
        """Plays a fault. If the agent or two others have one already, it waits in the first round, and is left out in later ones."""
        with contextlib.ExitStack() as held:
            for lock in (self.faults, agent.busy):
                if not lock.acquire(blocking=self.plays_all_faults):
                    return
                held.callback(lock.release)
            agent.revive()
            self.attempt(name, dice, agent)

    def attempt(self, name, dice, agent):
        say(f"  {name} {agent.name}")
        self.done[name] += 1
        try:
            getattr(self, f"do_{name}")(dice, agent)
        except FAILURES as error:
            say(f"  {name} {agent.name} failed: {error}")

    def do_restart(self, dice, agent):
        agent.stop()
        self.do_kill(dice, agent)

    def do_kill(self, dice, agent):
        with dead(agent):
            time.sleep(dice.choice([0, 0, 3, 15]))
        time.sleep(dice.choice([0.5, 2]))

    def do_freeze(self, dice, agent):
        with frozen(agent):
            time.sleep(dice.choice([1, 3, 8, 20]))

    def do_cut(self, dice, agent):
        others = self.world.hosts_without([agent])
        directions = dice.choice([["input", "output"], ["input"], ["output"]])
        verdict = dice.choice(["drop", "drop", "meta l4proto tcp reject with tcp reset"])
        with cut(agent.host, dice.choice([others, others, dice.sample(others, 2)]), directions, verdict):
            time.sleep(dice.choice([2, 6, 15, 30]))

    def do_fill(self, dice, agent):
        """A client agent lives with a full disk. A server may stop, if it says why."""
        # An agent that is still starting may refuse a full disk, so it is spared.
        agent.get("agent/self")
        agent.may_stop_for_space = agent.is_server
        with full_disk(agent.host):
            with contextlib.suppress(*FAILURES):
                if agent.is_server:
                    # The log has reserved a segment of 16 MiB, and needs space only for the next one.
                    for _ in range(36):
                        agent.put("kv/big", dice.randbytes(500_000))
                else:
                    agent.put("agent/service/register", {"Name": "late", "Port": dice.randrange(1, 65536)})
            time.sleep(dice.choice([5, 15]))
        say(f"  {agent.name} {'has outlived' if agent.is_running() else 'has stopped on'} its full disk")
        agent.revive()

    def do_reload(self, dice, agent):
        agent.configure("edited", settings.edited(agent, dice.randrange(6)))
        agent.put("agent/reload")

    def do_transfer(self, _, agent):
        agent.call("POST", "operator/raft/transfer-leader?dc=dc1")

    def do_save(self, _, agent):
        self.archives[agent.datacenter] = agent.call("GET", "snapshot", raw=True)

    def do_restore(self, _, agent):
        self.world.restored.add(agent.datacenter)
        agent.put("snapshot", self.archives[agent.datacenter])

    def do_rotate(self, _, agent):
        # A restore across two rotations locks client agents out for ten minutes, by design.
        if not self.rotations.acquire(blocking=False):
            return
        with tempfile.TemporaryDirectory(dir=".") as folder:
            run(self.world.binary, "tls", "ca", "create", cwd=folder)
            key = Path(folder, "consul-agent-ca-key.pem").read_text()
        agent.put("connect/ca/configuration?dc=dc1", {"Provider": "consul", "Config": {"PrivateKey": key}})

    def do_register(self, dice, agent):
        number = dice.randrange(10, 13)
        if dice.random() < 0.7:
            service = meshed(agent.host, "extra", number, [extra_way(agent.host, number)])
            service["check"]["interval"] = dice.choice(["3s", "4s"])
            agent.call("PUT", "agent/service/register", service, token=secret("services"))
        else:
            agent.put(f"agent/service/deregister/extra-{number}")

    def do_intend(self, dice, agent):
        destination = dice.choice(list(SOURCES))
        actions = {source: dice.choice(["allow", "allow", "deny", None]) for source in SOURCES[destination]}
        # An entry needs one source.
        actions["web"] = actions["web"] or "deny"
        agent.put("config", intentions(destination, actions))

    def do_route(self, dice, agent):
        entry = dice.choice([
            {"Kind": "service-resolver", "Name": "api", "ConnectTimeout": f"{dice.randint(3, 9)}s",
             "Failover": {"*": {"Datacenters": ["dc1"]}}},
            {"Kind": "service-resolver", "Name": "db", "ConnectTimeout": f"{dice.randint(3, 9)}s"},
            {"Kind": "service-router", "Name": "api",
             "Routes": [{"Match": {"HTTP": {"PathPrefix": "/slow"}}, "Destination": {"NumRetries": 2}}]},
            {"Kind": "service-defaults", "Name": "api", "Protocol": "http", "MaxInboundConnections": dice.randint(200, 300)}])
        if dice.random() < 0.7:
            agent.put("config", entry)
        else:
            agent.call("DELETE", f"config/{entry['Kind']}/{entry['Name']}")

    def do_sicken(self, dice, agent):
        Backend.sick ^= {f"/health/{dice.choice(['api-2', 'api-3', 'far-6', 'shop-7', 'extra-10'])}"}
        marker = Path(agent.name, "sick")
        marker.unlink(missing_ok=True)
        if dice.random() < 0.5:
            marker.touch()
        agent.put(f"agent/check/{dice.choice(['pass', 'warn', 'fail'])}/ttl")

    def do_maintain(self, dice, agent):
        agent.put(f"agent/service/maintenance/plain?enable={dice.choice(['true', 'false'])}")

    def do_fire(self, _, agent):
        agent.put("event/fire/deploy", b"trouble")
