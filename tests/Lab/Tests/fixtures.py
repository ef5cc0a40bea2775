"""The hosts and agents of the tests."""

import functools
import itertools

from Lab.calls import ROOT
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.shapes import GIB, Release, Shape
from Lab.waits import insist, until

HOUR = 3600
DAY = 24 * HOUR
# run.py sets it.
binary = None
numbers = itertools.count(2)


def new_host(ip_version=4):
    number = next(numbers)
    return Host(f"h{number}", number, Shape(GIB, 2, ip_version), Release(binary))


@functools.cache
def shared_host(name, ip_version=4):
    """A host for all tests that leave it as they found it."""
    return new_host(ip_version)


def start_server(test, ip_version=4, **environment):
    """Returns a lone server on a new host, once it accepts writes. It is killed after the test."""
    host = new_host(ip_version)
    agent = Agent(host, "dc1", is_server=True)
    agent.configure("agent", {
        "server": True,
        "bootstrap_expect": 1,
        "data_dir": f"{host.disk.path}/data",
        "bind_addr": host.address,
        "client_addr": host.address,
        "acl": {"enabled": True, "tokens": {"initial_management": ROOT}},
    })
    agent.environment |= environment
    agent.start()
    test.addCleanup(agent.kill)
    insist(agent.put, "kv/ready")
    return agent


def await_check(agent, name, status):
    until(f"the check {name} is {status}", lambda: agent.get("agent/checks")[name]["Status"] == status)
