"""What a scrape of the health of all services costs a server:  python3 load/harness/health_scrape.py BINARY [--record HARDWARE]

There are 10,000 services with 100,000 instances, and ACLs are on. A check changes before each scrape, and the scrape must show that.
Prometheus asks for gzip, and so does this. The goal is 50 ms of processor time.
"""

import argparse
import gzip
import http.client
import re
import sys
from collections.abc import Iterator

import comparing
import pages
from lab import HTTP_PORT, Failure, Lab, Server, acl_config, create_token
from large_state import INSTANCES_PER_NODE, SERVICES, Client, Operation, instance, node_of

INSTANCES = 100_000
SCRAPES = 15
READ_ALL = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'
NOT_ONE_NODE = ' node "other" { policy = "deny" }'
CRITICAL = re.compile(rb'status="critical"} (\d+)')


def instance_of(number: int, is_critical: bool) -> list[Operation]:
    """The suffix makes two services of each."""
    return instance(number, "critical" if is_critical else "passing", name_suffix=f"-{number // SERVICES % 2}")


def fill(client: Client, one_in: int) -> None:
    """Registers all instances. Of so many, one is critical."""
    for first in range(0, INSTANCES, INSTANCES_PER_NODE):
        node = {"Node": {"Verb": "set", "Node": {"Node": node_of(first), "Address": "10.0.0.1"}}}
        numbers = range(first, first + INSTANCES_PER_NODE)
        client.transact([node, *(operation for number in numbers for operation in instance_of(number, number % one_in == 0))])


def critical_instances(server: Server, token: str) -> int:
    connection = http.client.HTTPConnection(server.address, HTTP_PORT, timeout=60)
    connection.request("GET", "/v1/health/metrics", headers={"Authorization": f"Bearer {token}", "Accept-Encoding": "gzip"})
    counts = CRITICAL.findall(gzip.decompress(connection.getresponse().read()))
    connection.close()
    if len(counts) < 2 * SERVICES:
        raise Failure(f"a scrape has only {len(counts)} services")
    return sum(map(int, counts))


def measure(what: str, server: Server, rules: str, critical: int) -> pages.Figure:
    client = Client(server)
    token = create_token(server, rules)
    samples = []
    for scrape in range(SCRAPES):
        client.transact(instance_of(0, is_critical=scrape % 2 == 0))
        before = server.processor_seconds()
        found = critical_instances(server, token)
        samples.append(1000 * (server.processor_seconds() - before))
        if found != critical - scrape % 2:
            raise Failure(f"{what}: a scrape has {found} critical instances, not {critical - scrape % 2}")
    return comparing.figure(what, "ms", {comparing.OURS: samples})


def figures(lab: Lab, given: argparse.Namespace) -> Iterator[pages.Figure]:
    server = lab.server(given.binary, acl_config("health-scrape"))
    fill(Client(server), one_in=100)
    yield measure("1 % of the instances fail", server, READ_ALL, INSTANCES // 100)
    yield measure("the same, if the token may not read all nodes", server, READ_ALL + NOT_ONE_NODE, INSTANCES // 100)
    for what, one_in in (("10 % fail", 10), ("all fail", 1)):
        fill(Client(server), one_in)
        yield measure(what, server, READ_ALL, INSTANCES // one_in)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=comparing.executable)
    parser.add_argument("--record", metavar="HARDWARE", help="write the figures into figures.json and the pages")
    return comparing.publish("health scrape", "python3 load/harness/health_scrape.py out/praetor", parser.parse_args(), figures)


if __name__ == "__main__":
    sys.exit(main())
