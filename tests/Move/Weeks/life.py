"""One life: the weeks, the operator's switch, and the comparison."""

import re
import subprocess
import time
from functools import partial

import views
from history import now
from hosts import Finding, answer, await_none, secret
from weeks import TYPO, Weeks, say

# Far less than the five minutes after which a new import would hide a fault.
LIMIT = 75


def move(weeks, verb, *flags):
    """Returns the error of a command, or nothing."""
    server = weeks.servers[0]
    command = [weeks.options.praetor, "move", verb, f"-http-addr={server.address}:8500", f"-token={secret('management')}", *flags]
    done = subprocess.run(command, capture_output=True, text=True, timeout=180)
    error = (done.stderr or done.stdout or "no output").strip() if done.returncode else ""
    say(f"{server.name}: move {verb}: {error or 'ok'}")
    return error


def look(weeks):
    """What each Consul shows once it is at rest."""
    for host in weeks.hosts:
        await_none(f"the Consul of {host.name} to come to rest", partial(views.unrest, host))
    await_none("Consul to know who is alive", partial(views.wrong_health, weeks.hosts))
    return {host: answer(f"what {host.name} shows", partial(views.of_host, host)) for host in weeks.hosts}


def phase(weeks):
    await_none("the outcome of the switch", lambda: weeks.servers[0].get("operator/move")["Phase"] == "switching", LIMIT)
    return weeks.servers[0].read("operator/move")["Phase"]


def switch(weeks):
    """Switches, with the remedies of refusals. Returns what the Consuls showed last."""
    deadline = None
    while True:
        shown, children = look(weeks), [host.children() for host in weeks.hosts]
        error = move(weeks, "switch", "-give-up=old-envoys")
        deadline = deadline or now() + LIMIT
        obstacles = error.partition("this stands against it")[2]
        if obstacles and children != [host.children() for host in weeks.hosts]:
            raise Finding("a refused switch has ended a Consul")
        if weeks.has_lost_majority and not obstacles and re.search("no leader|move start", error):
            move(weeks, "start")
        elif not error or (not obstacles and phase(weeks) == "switched"):
            if broken := [host.name for host in weeks.servers if TYPO in host.causes]:
                raise Finding(f"the switch was not refused, although Consul could not have started again on {broken}")
            return shown
        for host in weeks.servers if weeks.has_lost_majority else []:
            # Praetor's agent reads the files again when its copy is formed anew.
            if re.search(rf"{host.name}:.*other values", obstacles) and (host.folder / "needs-restart.json").exists():
                weeks.crash(host)
        lasting = re.sub(".*no answer in time.*", "", obstacles)
        named = [host for host in weeks.hosts if re.search(rf"^\s*{host.name}:.*([Rr]eload|file)", lasting, re.M)]
        for host in named:
            if not host.causes:
                raise Finding(f"the switch is refused for {host.name}, which gave no cause:\n{error}")
            say(f"{host.name}: rightly refused: {', '.join(sorted(host.causes))}")
            weeks.reload(host)
            deadline = None
        if not named:
            if now() > deadline:
                raise Finding(f"the switch has failed for {LIMIT} s:\n{error}")
            say(f"repeated: {' '.join(error.split())[:200]}")
            # The fronts reload their Consuls some seconds after an abort.
            time.sleep(15 if "aborted" in error else 2)


def compare(weeks, shown, when):
    def changes():
        return "".join(f" {host.name}\n{found}" for host in weeks.hosts
                       if (found := views.differences("Consul", shown[host], "Praetor", views.of_host(host))))

    def unsynced(host):
        return views.differences("agent", views.of_agent(host), "catalog", views.of_catalog(host))

    await_none(f"the agents to show {when} what their Consuls showed", changes, 30)
    for host in weeks.hosts:
        # A deregistration reaches the catalog only with the agent token.
        for path, body in (("register", {"name": "probe", "ttl": "1h"}), ("deregister/probe", None)):
            host.put(f"agent/check/{path}", body)
            await_none(f"the catalog to follow {host.name} {when}", partial(unsynced, host), LIMIT)
    await_none(f"the catalog to know {when} who is alive", partial(views.wrong_health, weeks.hosts), LIMIT)
    say(f"all is the same {when}")


def live(options, seed):
    weeks = Weeks(options, seed)
    try:
        weeks.begin()
        await_none("move start", partial(move, weeks, "start"), LIMIT)
        weeks.play()
        # A restart loads the files, so Consul must have loaded them, too.
        restarted = weeks.dice.sample(weeks.hosts, 2 if weeks.finishes else 0)
        for host in restarted:
            weeks.reload(host)
        shown = switch(weeks)
        await_none("all Consuls to end", lambda: [host.name for host in weeks.hosts if host.children()], LIMIT)
        compare(weeks, shown, "after the switch")
        if weeks.finishes:
            await_none("move finish", partial(move, weeks, "finish"), LIMIT)
            for host in restarted:
                await_none(f"{host.name} to finish", lambda host=host: not (host.data / "consul-before-move").exists(), LIMIT)
                weeks.restart(host, weeks.dice.choice(("front", "praetor")))
            compare(weeks, shown, "after the finish and a restart")
    finally:
        for host in weeks.hosts:
            if host.process:
                host.kill()
