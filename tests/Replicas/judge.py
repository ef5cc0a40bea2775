"""Compares answers between agents, with a model, and with those of the round before."""

import collections
import itertools
import os
import re
import select
import time

from Lab.calls import Refused
from Lab.report import violation
from Lab.waits import insist
from readers import add
from writes import SERVICES

# The history has no index of its own. Tokens and roles lose the link to a deleted policy without a new one.
WITHOUT_INDEX = re.compile("history|^acl/(tokens|roles)")
WAKE_MS = 3000


class Judge:
    def __init__(self, dice):
        self.dice = dice
        self.counts = collections.Counter()
        self.reported = set()

    def report(self, kind, reader, path, one, other):
        """Reports the first finding of its kind for each route, with the place where two answers part."""
        key = (kind, reader.name, *path.split("?")[0].split("/")[:3 if path.startswith("internal") else 2])
        if key not in self.reported:
            self.reported.add(key)
            at = max(len(os.path.commonprefix([one, other])) - 90, 0)
            violation(f"{kind} at {reader.name}: {path}\n    {one[at:at + 220]}\n    {other[at:at + 220]}")

    def compare(self, readers, questions):
        """Returns all answers by reader and question."""
        answers = {}
        for question in questions:
            row = self.ask_all(readers, question)
            for reader, answer in zip(readers, row, strict=True):
                self.counts["answers"] += 1
                answers[reader, question] = answer
                if answer[:2] != row[0][:2]:
                    self.report("another body", reader, question.path, row[0].body, answer.body)
                elif answer.hidden != row[0].hidden:
                    self.report("another ACL header", reader, question.path, str(row[0].hidden), str(answer.hidden))
        return answers

    def ask_all(self, readers, question):
        """A difference counts only if it lasts, because imports from the peer arrive in the background."""
        for attempt in range(3):
            time.sleep(0.1 * attempt)
            row = [reader.call("GET", add(question.path, "stale"), None, question.token, self.dice.random() < 0.3) for reader in readers]
            if len({answer[:2] for answer in row}) == 1:
                break
        return row

    def compare_with_model(self, readers):
        """The model joins the dump of all nodes, which uses none of the product's prepared lists."""
        nodes = [node for node in readers[0].read("internal/ui/nodes") if not node.get("PeerName")]
        for name in SERVICES:
            rows = [(node, service, [check for check in node["Checks"] if check["ServiceID"].lower() in ("", service["ID"].lower())])
                    for node in nodes for service in node["Services"] if service["Service"].lower() == name]
            listed = [(row["Node"], row["Service"], row["Checks"]) for row in readers[0].read(f"health/service/{name}")]
            if outline(rows) != outline(listed):
                self.report("not the model", readers[0], f"health/service/{name}", outline(rows), outline(listed))
            for reader, tag, is_srv in itertools.product(readers, ("", "blue"), (False, True)):
                self.compare_dns(reader, f"{tag}.{name}.service.consul".lstrip("."), is_srv, passing(rows, tag))

    def compare_dns(self, reader, name, is_srv, instances):
        self.counts["DNS answers"] += 1
        wanted = {service["Port"] if is_srv else service["Address"] or node["Address"] for node, service in instances}
        if (found := reader.resolve(name, is_srv)) != wanted:
            self.report("not the model", reader, f"dns/{name}", str(sorted(wanted)), str(sorted(found)))

    def compare_imports(self, reader, peer):
        def instances(source, path):
            return sorted((row["Node"]["Node"].lower(), row["Node"]["Address"], row["Service"]["ID"].lower(), row["Service"]["Port"],
                           any(check["Status"] == "critical" for check in row["Checks"])) for row in source.read(path))

        def look(name):
            if instances(reader, f"health/service/{name}?peer=far") != instances(peer, f"health/service/{name}"):
                raise Refused(f"the imported {name} is not that of the peer")

        for name in SERVICES:
            insist(look, name)

    def check_watchers(self, before, after, watchers):
        """Whenever an answer has changed, its index must have risen, and its watcher must have woken."""
        for (reader, question), old in before.items():
            new = after[reader, question]
            if WITHOUT_INDEX.search(question.path) or new[:2] == old[:2] or not (old.index and new.index):
                continue
            if new.index <= old.index:
                self.report("a change without a higher index", reader, question.path, old.body, new.body)
            elif (reader, question) in watchers and without_indexes(old) != without_indexes(new):
                self.counts["due watchers"] += 1
                if not is_answered(watchers[reader, question]):
                    self.report("a sleeping watcher", reader, question.path, old.body, new.body)


def outline(rows):
    return str(sorted((node["Node"], node["Address"], service["ID"], service["ModifyIndex"], sorted(each["ModifyIndex"] for each in checks))
                      for node, service, checks in rows))


def passing(rows, tag):
    return [(node, service) for node, service, checks in rows
            if all(check["Status"] != "critical" for check in checks) and tag in ["", *map(str.lower, service["Tags"] or [])]]


def without_indexes(answer):
    return re.sub(rb'"ModifyIndex":\d+', b"", answer.body)


def is_answered(connection):
    poll = select.poll()
    poll.register(connection, select.POLLIN)
    return bool(poll.poll(WAKE_MS))
