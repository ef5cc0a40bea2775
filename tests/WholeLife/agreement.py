"""What must agree in a deployment at rest. Each function yields what is not yet as it should be."""

import json
import re

from Lab.backends import Backend
from Lab.calls import resolve
from layout import FEDERATION, PLACES, WAYS, extra_way
from questions import QUESTIONS, entries_of


def members(world):
    for agent in world.agents.values():
        due = {other.name for other in world.agents_of(agent.datacenter)}
        if missing := due - {member["Name"] for member in agent.get("agent/members") if member["Status"] == 1}:
            yield f"{agent.name} does not see {missing} alive"


def answers(world):
    for datacenter in FEDERATION:
        leader = world.leader(datacenter)
        for name, question in QUESTIONS.items():
            truth = question.digest(leader.get(re.sub("&?(stale|cached)", "", question.path) + "&consistent"))
            for agent in world.agents_of(datacenter):
                for what, answer in answers_at(world, agent, name):
                    if answer != truth:
                        yield (f"{agent.name}'s {what} of {name} has {[row for row in answer if row not in truth]}, "
                               f"the leader {[row for row in truth if row not in answer]}")


def answers_at(world, agent, name):
    question = QUESTIONS[name]
    if watcher := world.watchers.get((agent.name, name)):
        yield "watcher", watcher.seen
    if not agent.is_server:
        yield "answer", question.digest(agent.get(question.path))
        if question.watch:
            yield "configured watch", question.digest(world.posted(agent, name))


def replicas(world):
    primary, secondary = (world.leader(datacenter) for datacenter in FEDERATION)
    for path, digest in (("config/service-intentions", entries_of), ("connect/ca/roots", lambda roots: roots["ActiveRootID"])):
        if digest(primary.get(path)) != digest(secondary.get(path)):
            yield f"dc2's {path} is not that of dc1"


def catalog(world):
    for agent in world.agents.values():
        leader = world.leader(agent.datacenter)
        own = {name: check["Status"] for name, check in agent.get("agent/checks").items()} | {"serfHealth": "passing"}
        listed = {check["CheckID"]: check["Status"] for check in leader.get(f"health/node/{agent.name}")}
        if own != listed:
            yield f"{agent.name} has the checks {dict(own.items() - listed.items())}, the catalog {dict(listed.items() - own.items())}"
        services = (leader.get(f"catalog/node/{agent.name}") or {}).get("Services", {})
        if odd := (set(services) - {"consul"}) ^ set(agent.get("agent/services")):
            yield f"{agent.name} and the catalog differ in the services {odd}"
        for name, status in own.items():
            if name.startswith("service:") or name in ("alias", "h2ping"):
                # The first check of a sidecar asks only its listener.
                is_sick = any(name.startswith(f"service:{path.removeprefix('/health/')}") for path in Backend.sick)
                if status != ("critical" if is_sick and not name.endswith(":1") else "passing"):
                    yield f"{agent.name}'s check {name} is {status}"


def dns(world):
    truth = sorted(entry["Service"]["Port"] for entry in world.leader("dc1").get("health/service/api?passing"))
    for agent in world.clients:
        for name in ("api.service.dc1.consul", "api.query.dc1.consul"):
            if (ports := resolve(agent, name)) != truth:
                yield f"{agent.name} resolves {name} to {ports}, not {truth}"


def peering(world):
    for name, peer in (("s1", "east"), ("p1", "west")):
        if (state := world.agents[name].get(f"peering/{peer}")["State"]) != "ACTIVE":
            yield f"the peering with {peer} is {state}"
    exported = world.agents["p1"].get("health/service/shop?passing")
    imported = world.agents["s1"].get("health/service/shop?passing&peer=east")
    if [entry["Service"]["ID"] for entry in exported] != [entry["Service"]["ID"] for entry in imported]:
        yield "the imported shop is not that of the peer"


def mesh(world):
    allowed = {destination: world.allowed_sources(destination) for destination in PLACES}
    extras = [extra_way(agent.host, int(found[1])) for agent in world.clients
              for name in agent.get("agent/services") if (found := re.fullmatch(r"extra-(\d+)-sidecar-proxy", name))]
    for way in WAYS + extras:
        due = "allow" if way.source in allowed[way.destination] else "deny"
        for outcome in {world.mesh_call(way) for _ in range(2)} - {due}:
            yield f"{way.source} => {way.destination} at {way.host}:{way.port} is {outcome}, not {due}"


def doctor(world):
    # These judge the machine that runs the test.
    skipped = ["disk", "sync", "memory"]
    if world.has_previous:
        skipped.append("versions")
    for name in ("c1", "c2", "c3", "p1"):
        for finding in world.agents[name].get("operator/doctor")["Findings"] or []:
            if finding["Topic"] not in skipped:
                yield f"doctor at {name}: {json.dumps(finding)}"
