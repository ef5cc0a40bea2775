"""Cut, slow, lossy and partly broken links, with both IP versions."""

import contextlib
import socket
import time
import unittest

from Lab.calls import family_of
from Lab.links import broken_link, cut, lossy_link, slow_link
from Lab.report import spawn
from Lab.Tests.fixtures import shared_host
from Lab.waits import PATIENCE_SECONDS

PORT = 7000
SO_RCVBUFFORCE = 33
# A link of CRAWL bits a second would need five minutes for a burst, and so drops most of it.
BURST = 300
CRAWL = 8000


class Hub:
    """Stands for a host in a test's traffic."""

    def __init__(self, address):
        self.address = address

    def socket(self, kind):
        return socket.socket(family_of(self.address), kind)


def arrivals(sender, receiver, due, size_bytes=1000, port=PORT):
    """Sends a burst of datagrams, and counts those that arrive. Waits patiently for the number that is due, and briefly for more."""
    with sender.socket(socket.SOCK_DGRAM) as outlet, receiver.socket(socket.SOCK_DGRAM) as inlet:
        inlet.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 4_000_000)
        inlet.bind((receiver.address, port))
        outlet.bind((sender.address, 0))
        # Accepts only this sender, because a slow link may still deliver an earlier burst.
        inlet.connect(outlet.getsockname())
        for _ in range(BURST):
            with contextlib.suppress(PermissionError):
                outlet.sendto(bytes(size_bytes), (receiver.address, port))
        for arrived in range(BURST):
            inlet.settimeout(PATIENCE_SECONDS if arrived < due else 0.05)
            try:
                inlet.recv(size_bytes)
            except TimeoutError:
                return arrived
        return BURST


def stream(sender, receiver, size_bytes, wait_seconds=PATIENCE_SECONDS):
    """Sends bytes over TCP, and returns the seconds until all have arrived."""
    with receiver.socket() as listener, sender.socket() as outlet:
        listener.bind((receiver.address, 0))
        listener.listen()
        outlet.settimeout(wait_seconds)
        outlet.connect(listener.getsockname())
        with listener.accept()[0] as inlet:
            begun = time.monotonic()
            spawn(outlet.sendall, bytes(size_bytes))
            inlet.recv(size_bytes, socket.MSG_WAITALL)
            return time.monotonic() - begun


class Ipv4LinkTests(unittest.TestCase):
    ip_version = 4

    def setUp(self):
        self.sick = shared_host("sick", self.ip_version)
        self.peer = shared_host("peer", self.ip_version)
        self.third = shared_host("third", self.ip_version)

    def assert_passes(self, sender, receiver, **traffic):
        self.assertEqual(arrivals(sender, receiver, BURST, **traffic), BURST)

    def assert_stops(self, sender, receiver, **traffic):
        self.assertEqual(arrivals(sender, receiver, 0, **traffic), 0)

    def assert_thins(self, sender, receiver):
        self.assertIn(arrivals(sender, receiver, 1), range(1, BURST))

    def assert_healed(self):
        self.assert_passes(self.sick, self.peer)
        self.assert_passes(self.peer, self.sick)

    def test_a_cut_stops_both_directions_until_its_end(self):
        with cut(self.sick):
            self.assert_stops(self.sick, self.peer)
            self.assert_stops(self.peer, self.sick)
        self.assert_healed()

    def test_a_cut_can_reject(self):
        with cut(self.sick, [self.peer], ["input"], "meta l4proto tcp reject with tcp reset"):
            self.assertRaises(ConnectionRefusedError, stream, self.peer, self.sick, 1)

    def test_a_slow_link_keeps_to_its_rate(self):
        with slow_link(self.sick, 2_000_000):
            # The first 16 KiB pass at once.
            self.assertGreater(stream(self.peer, self.sick, 100_000), 0.3)
            self.assertGreater(stream(self.sick, self.peer, 100_000), 0.3)

    def test_a_slow_link_acts_in_one_direction_until_its_end(self):
        for direction, sender, receiver in (("input", self.peer, self.sick), ("output", self.sick, self.peer)):
            with slow_link(self.sick, CRAWL, [direction]):
                self.assert_thins(sender, receiver)
                self.assert_passes(receiver, sender)
            self.assert_healed()

    def test_a_lossy_link_drops_some_packets_until_its_end(self):
        with lossy_link(self.sick, 30):
            self.assert_thins(self.sick, self.peer)
            self.assert_thins(self.peer, self.sick)
        self.assert_healed()

    def test_a_link_is_broken_for_one_port_until_the_end(self):
        with broken_link(self.sick, ports=[PORT]):
            self.assert_stops(self.sick, self.peer)
            self.assert_stops(self.peer, self.sick)
            self.assert_passes(self.peer, self.sick, port=PORT + 1)
        self.assert_healed()

    def test_a_link_is_broken_for_udp_only(self):
        with broken_link(self.sick, protocols=["udp"]):
            self.assert_stops(self.peer, self.sick)
            stream(self.peer, self.sick, 1)

    def test_a_link_is_broken_for_tcp_only(self):
        with broken_link(self.sick, protocols=["tcp"]):
            self.assertRaises(TimeoutError, stream, self.peer, self.sick, 1, wait_seconds=0.2)
            self.assert_healed()

    def test_a_link_is_broken_for_one_peer(self):
        with broken_link(self.sick, [self.peer]):
            self.assert_stops(self.sick, self.peer)
            self.assert_passes(self.sick, self.third)

    def test_a_link_is_broken_in_one_direction(self):
        with broken_link(self.sick, directions=["output"]):
            self.assert_stops(self.sick, self.peer)
            self.assert_passes(self.peer, self.sick)

    def test_a_link_is_broken_for_large_packets(self):
        with broken_link(self.sick, above_bytes=600):
            self.assert_stops(self.peer, self.sick)
            self.assert_passes(self.peer, self.sick, size_bytes=500)

    def test_all_faults_spare_the_hub(self):
        hub = Hub(self.sick.hub)
        with cut(self.sick), slow_link(self.sick, CRAWL), lossy_link(self.sick, 30), broken_link(self.sick):
            self.assert_passes(hub, self.sick)
            self.assert_passes(self.sick, hub)

    def test_a_fault_outlasts_others_on_the_same_link(self):
        with contextlib.ExitStack() as others:
            others.enter_context(broken_link(self.sick))
            others.enter_context(slow_link(self.sick, 10**9))
            with slow_link(self.sick, CRAWL, ["input"]), broken_link(self.sick, directions=["output"]):
                others.close()
                self.assert_thins(self.peer, self.sick)
                self.assert_stops(self.sick, self.peer)

    def test_a_cut_outlasts_another(self):
        with cut(self.sick, [self.peer]):
            with cut(self.sick, [self.third]):
                self.assert_stops(self.third, self.sick)
            self.assert_stops(self.peer, self.sick)
            self.assert_passes(self.third, self.sick)


class Ipv6LinkTests(Ipv4LinkTests):
    ip_version = 6
