"""Four unlike servers, a client agent and a peer get random writes, restarts, snapshots from the leader and restores."""

import contextlib
import random
import time
from concurrent.futures import ThreadPoolExecutor

from judge import Judge
from Lab.programs import dead
from Lab.replicas import demand_equal
from Lab.report import say
from Lab.shapes import GIB, MIB, Release, Shape
from Lab.waits import insist, until
from members import FREQUENT_SNAPSHOTS, start_agent
from readers import RULES, TOKENS, Reader, questions
from writes import Writes

SHORT_LOG = FREQUENT_SNAPSHOTS | {"raft_trailing_logs": 5, "ports": {"grpc_tls": 8503}}


def play_unlike(options):
    story = Unlike(options)
    story.furnish()
    for number in range(options.rounds):
        story.play_round(number)
    story.end()


class Unlike:
    def __init__(self, options):
        new = Release(options.praetor)
        old = Release(options.previous, is_previous=True) if options.previous else new
        self.dice = random.Random(options.seed)
        self.writes = Writes(self.dice, options.odd)
        self.judge = Judge(self.dice)
        self.steady = Reader(start_agent("steady", 2, new, Shape(128 * GIB, 16, 4), {"TZ": "Asia/Tokyo"},
                                         bootstrap_expect=1, history={"max_bytes": "200KB"}, **SHORT_LOG))
        self.restarted = Reader(start_agent("restarted", 3, new, Shape(256 * MIB, 2, 4), {"LC_ALL": "tr_TR.UTF-8"}, **SHORT_LOG))
        self.lagging = Reader(start_agent("lagging", 4, new, Shape(128 * MIB, 1, 4), {"TZ": "America/Lima"}, **SHORT_LOG))
        self.servers = [self.steady, self.restarted, self.lagging, Reader(start_agent("previous", 5, old, **SHORT_LOG))]
        self.client = Reader(start_agent("client", 6, new, server=False))
        self.peer = Reader(start_agent("peer", 7, new, datacenter="far", bootstrap_expect=1, retry_join=[], **SHORT_LOG))
        self.readers = [*self.servers, self.client]
        self.answers = {}
        self.archive = None

    def furnish(self):
        self.settle(self.readers)
        self.settle([self.peer])
        for name, rules in RULES.items():
            self.steady.agent.put("acl/policy", {"Name": name, "Rules": rules})
            self.steady.agent.put("acl/token", {"SecretID": TOKENS[name], "Policies": [{"Name": name}]})
        invitation = insist(self.peer.agent.call, "POST", "peering/token", {"PeerName": "near"})
        insist(self.steady.agent.call, "POST", "peering/establish", {"PeerName": "far"} | invitation)
        exported = [{"Name": "*", "Consumers": [{"Peer": "near"}]}]
        self.peer.agent.put("config", {"Kind": "exported-services", "Name": "default", "Services": exported})
        self.write(self.readers, 900)

    def play_round(self, number):
        watchers = {(reader, question): reader.watch(question, answer.index)
                    for (reader, question), answer in self.answers.items() if reader in (self.steady, self.client)}
        time.sleep(0.1)
        self.change(number)
        self.settle(self.readers)
        self.judge.compare_imports(self.steady, self.peer)
        answers = self.judge.compare(self.readers, questions())
        self.judge.check_watchers(self.answers, answers, watchers)
        self.judge.compare_with_model(self.readers)
        if number % 5 == 4:
            demand_equal([server.agent for server in self.servers])
        for connection in watchers.values():
            connection.close()
        self.answers = answers

    def change(self, number):
        if number % 40 == 30:
            self.archive = self.restarted.call("GET", "snapshot").body
        if number % 40 == 37:
            self.steady.agent.call("PUT", "snapshot", self.archive)
            self.answers = {}
        elif number % 20 == 14:
            # The leader drops the entries that it lacks, so it gets a snapshot.
            with self.killed(self.lagging):
                self.write([self.steady], 200)
                time.sleep(1.5)
                self.write([self.steady], 20)
        else:
            self.write(self.readers, self.dice.choice([1, 2, 3, 5, 20]))
        if number % 10 == 9:
            with self.killed(self.restarted):
                pass

    @contextlib.contextmanager
    def killed(self, reader):
        with dead(reader.agent):
            reader.connections.clear()
            yield

    def write(self, readers, count):
        def send(job):
            reader, write = job
            self.judge.counts["writes" if reader.call(*write).status == 200 else "refused writes"] += 1

        writes = self.writes
        kinds = [writes.catalog] * 5 + [writes.transaction, writes.entry, writes.entry] + [lambda: writes.other(readers[0])] * 3
        jobs = [(self.peer, writes.catalog()) if writes.chance(0.12) else (writes.pick(readers), writes.pick(kinds)())
                for _ in range(count)]
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(send, jobs))

    def settle(self, readers):
        mark = self.dice.randbytes(8)
        insist(readers[0].agent.put, "kv/mark", mark)
        until("all have the last write", lambda: all(reader.call("GET", "kv/mark?stale&raw").body == mark for reader in readers))

    def end(self):
        demand_equal([server.agent for server in self.servers])
        say(f"{dict(self.judge.counts)}, {self.lagging.agent.log.read_text().count('snapshot received')} snapshots from the leader")
        for reader in (*self.readers, self.peer):
            reader.agent.revive()
            reader.agent.kill()
            reader.agent.judge_log()
