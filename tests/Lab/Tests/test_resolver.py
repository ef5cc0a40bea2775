"""The resolver and its silence, with both IP versions."""

import unittest

from Lab import resolver
from Lab.resolver import silent_resolver
from Lab.Tests.fixtures import await_check, shared_host, start_server
from Lab.waits import insist, until


def lookup(host, name, seconds=30):
    return host.output_of("getent", "ahosts", name, environment={"RES_OPTIONS": f"timeout:{seconds} attempts:1"})


class Ipv4ResolverTests(unittest.TestCase):
    ip_version = 4

    def setUp(self):
        self.sick = shared_host("sick", self.ip_version)
        resolver.names["known.test"] = [self.sick.hub]

    def test_an_unknown_name_has_no_address(self):
        self.assertEqual(lookup(self.sick, "unknown.test"), "")

    def test_a_silent_resolver_swallows_the_queries_of_an_agent_until_its_end(self):
        agent = start_server(self, self.ip_version, RES_OPTIONS="timeout:1 attempts:1")
        resolver.names["agent.test"] = [agent.address]
        check = {"Name": "named", "TCP": "agent.test:8500", "Interval": "1s", "Timeout": "1s", "Status": "passing"}
        with silent_resolver(agent.host):
            insist(agent.put, "agent/check/register", check)
            until("a query is swallowed", lambda: resolver.swallowed[agent.address])
            await_check(agent, "named", "critical")
        await_check(agent, "named", "passing")

    def test_a_silent_resolver_answers_other_hosts(self):
        with silent_resolver(self.sick):
            self.assertIn(self.sick.hub, lookup(shared_host("peer", self.ip_version), "known.test"))

    def test_a_silent_resolver_leaves_the_hosts_file_working(self):
        with silent_resolver(self.sick):
            self.assertIn("localhost", lookup(self.sick, "localhost"))

    def test_a_silence_outlasts_another(self):
        with silent_resolver(self.sick):
            with silent_resolver(self.sick):
                pass
            self.assertEqual(lookup(self.sick, "known.test", seconds=1), "")
        self.assertIn(self.sick.hub, lookup(self.sick, "known.test"))


class Ipv6ResolverTests(Ipv4ResolverTests):
    ip_version = 6
