"""Plants a difference in each table, at a follower and at the leader. It must be found, kept from clients, and healed under writes."""

import contextlib
import itertools
import threading
import time

from Lab.calls import FAILURES, ROOT, Refused, exchange, resolve, secret
from Lab.programs import dead
from Lab.replicas import demand_equal
from Lab.report import say, spawn, violation
from Lab.shapes import Release
from Lab.waits import insist, until
from members import FREQUENT_SNAPSHOTS, start_agent
from plants import plant

READER = secret("reader")
# A leader's duties mend these tables by the log, so there the difference may end before it is found.
MENDED_BY_A_LEADER = {"kv-replication", "federation-states", "uploads"}


def play_planted(options):
    story = Planted(Release(options.praetor))
    for table in options.tables:
        story.play(table, leads=False)
        story.play(table, leads=True)
    story.end()


def demand(holds, what):
    if not holds:
        violation(what)


class Planted:
    def __init__(self, release):
        self.servers = [start_agent(f"s{number}", number + 1, release, bootstrap_expect=3, **FREQUENT_SNAPSHOTS) for number in (1, 2, 3)]
        self.client = start_agent("c1", 5, release, server=False)
        self.acknowledged = []
        self.is_stopping = threading.Event()
        self.furnish()
        self.writer = spawn(self.keep_writing)

    def furnish(self):
        def put(path, body):
            return insist(self.client.put, path, body)

        put("kv/seen/key", b"right-value")
        put("kv/seen/past", b"right-past")
        put("kv/seen/past", b"present")
        put("kv/seen/leased?ttl=1h", b"")
        put("catalog/register", {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "db", "Port": 5432, "Tags": ["right-tag"]}})
        put("session/create", {"Name": "right-session", "Node": "far", "NodeChecks": []})
        put("config", {"Kind": "service-defaults", "Name": "db", "Meta": {"v": "right-entry"}})
        put("acl/policy", {"Name": "reader", "Rules": 'key_prefix "seen/" { policy = "read" }'})
        put("acl/token", {"SecretID": READER, "Policies": [{"Name": "reader"}]})
        insist(self.client.call, "POST", "query", {"Name": "right-query", "Service": {"Service": "db"}})
        until("all servers vote", lambda: [peer["Voter"] for peer in self.peers()] == [True] * 3)

    def keep_writing(self):
        for number in itertools.count():
            if self.is_stopping.wait(0.02):
                return
            with contextlib.suppress(*FAILURES):
                if self.client.put(f"kv/written/{number}?cas=0", b"1"):
                    self.acknowledged.append(f"written/{number}")

    def peers(self):
        return self.client.get("operator/raft/configuration")["Servers"]

    def peer_of(self, server):
        return next(peer for peer in insist(self.peers) if peer["Node"] == server.name)

    def standing_of(self, server):
        return next(each for each in self.client.get("operator/state")["Servers"] if each["Node"] == server.name)

    def play(self, table, leads):
        odd = self.damage(table)
        # Caches must not keep what it answers meanwhile.
        with contextlib.suppress(*FAILURES):
            until("it answers", lambda: odd.get("kv/seen/key"))
            resolve(odd, "right-tag.db.service.consul")
            odd.call("GET", "kv/seen/key", token=READER)
        while leads and not self.elect(odd):
            self.heal(odd, table)
            odd = self.damage(table)
        begun = time.monotonic()
        if leads and table in MENDED_BY_A_LEADER and self.has_mended_itself(odd):
            demand_equal(self.servers)
            say(f"{table} at a leader: its own duty has ended the difference")
            return
        until(f"{odd.name} is set aside", lambda: self.standing_of(odd)["SetAside"])
        found_seconds = time.monotonic() - begun
        self.demand_named(odd, table)
        self.demand_right_answers(odd)
        if table == "kv":
            self.demand_aside_after_restart(odd)
        self.heal(odd, table)
        self.demand_right_answers(odd)
        say(f"{table} at a {'leader' if leads else 'follower'}: set aside after {found_seconds:.1f} s, and healed")

    def has_mended_itself(self, odd):
        index = self.peer_of(odd)["LastIndex"]

        def verdict():
            standing = self.standing_of(odd)
            is_equal = standing["Status"] == "equal" and standing["Index"] >= index
            return standing if is_equal or standing["SetAside"] else None

        until(f"{odd.name} is equal or set aside", verdict)
        return not self.standing_of(odd)["SetAside"]

    def damage(self, table):
        """Returns a follower that has just started with a difference."""
        odd = next(server for server in self.servers if not self.peer_of(server)["Leader"])
        for server in self.servers:
            server.may_differ = True
        index = self.peer_of(odd)["LastIndex"]
        until("it has a snapshot", lambda: int(odd.get("agent/self")["Stats"]["raft"]["last_snapshot_index"]) >= index)
        with dead(odd):
            plant(odd, table)
        return odd

    def elect(self, odd):
        """Makes a server the leader. False if it was set aside first."""
        peer_id = self.peer_of(odd)["ID"]
        while not self.peer_of(odd)["Leader"]:
            _, answer = exchange(self.client.address, 8500, "POST", f"/v1/operator/raft/transfer-leader?id={peer_id}")
            if b"set aside" in answer:
                return False
            time.sleep(0.05)
        return True

    def demand_named(self, odd, table):
        until("it does not lead", lambda: not self.peer_of(odd)["Leader"])
        findings = [each for each in insist(self.client.get, "operator/doctor")["Findings"] if each["Topic"] == "state"]
        demand([(each["Severity"], each["Nodes"]) for each in findings] == [("critical", [odd.name])], f"the doctor says {findings}")
        demand(table in self.standing_of(odd)["Tables"] and table in str(findings), f"{table} is not named: {findings}")

        def has_gauge():
            gauges = odd.get("agent/metrics")["Gauges"]
            return any(each["Name"].endswith("state.differs") and each["Labels"] == {"table": table} and each["Value"] for each in gauges)

        if table == "kv":
            until("a gauge names the table", has_gauge)

    def demand_right_answers(self, odd):
        for agent, mode in itertools.product((odd, self.client), ("stale", "consistent")):
            value = insist(agent.call, "GET", f"kv/seen/key?raw&{mode}", None, READER, True)
            tags = insist(agent.get, f"catalog/service/db?{mode}")[0]["ServiceTags"]
            demand((value, tags) == (b"right-value", ["right-tag"]), f"{agent.name} answers ?{mode} with {value} and {tags}")
            demand(insist(resolve, agent, "right-tag.db.service.consul") == [5432], f"{agent.name} does not resolve a service")
        demand(b"wrong-" not in insist(odd.call, "GET", "query?stale", None, ROOT, True), f"{odd.name} shows a planted query")
        insist(odd.put, "agent/service/register", {"Name": "own", "Port": (port := len(self.acknowledged) % 60_000 + 1)})
        until("its own service is in the catalog", lambda: any(
            each["Node"] == odd.name and each["ServicePort"] == port for each in self.client.get("catalog/service/own")))

    def demand_aside_after_restart(self, odd):
        def first_answer():
            status, value = exchange(odd.address, 8500, "GET", "/v1/kv/seen/key?raw&stale")
            if status != 200:
                raise Refused(status)
            return value

        with dead(odd):
            pass
        demand(insist(first_answer) == b"right-value", f"after a restart, {odd.name} answers from its state")
        until("it is outvoted again", lambda: self.standing_of(odd)["Status"] == "differs")

    def heal(self, odd, table):
        output = self.run(self.client, "operator", "state", "heal", odd.name)
        demand(f"\n{odd.name} is healed" in output, f"heal says: {output}")
        standing = self.standing_of(odd)
        demand(not standing["SetAside"] and len(standing["Archives"]) == 2, f"after the healing: {standing}")
        if table == "kv":
            output = self.run(odd, "snapshot", "diff", *standing["Archives"])
            demand("seen/key" in output and "written/" not in output, f"snapshot diff says: {output}")

    def run(self, agent, *words):
        environment = {"CONSUL_HTTP_ADDR": f"{agent.address}:8500", "CONSUL_HTTP_TOKEN": ROOT}
        return agent.host.output_of(agent.host.release.binary, *words, environment=environment)

    def end(self):
        self.is_stopping.set()
        self.writer.join()
        demand_equal(self.servers)
        for server in self.servers:
            lost = set(self.acknowledged) - set(server.get("kv/written/?keys&stale"))
            demand(not lost, f"{server.name} lacks {len(lost)} acknowledged writes")
        say(f"{len(self.acknowledged)} acknowledged writes")
        for agent in (*self.servers, self.client):
            agent.stop()
            agent.judge_log()
