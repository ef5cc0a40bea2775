"""Arguments with which a fault would not act, or a host would not be what its story says."""

import unittest

from Lab.clocks import WALL, wrong_clock
from Lab.disks import slow_disk
from Lab.hosts import Host
from Lab.links import broken_link, cut, lossy_link, slow_link
from Lab.shapes import GIB, Shape
from Lab.Tests.fixtures import shared_host


class RefusalTests(unittest.TestCase):
    def setUp(self):
        self.host = shared_host("refusing")

    def test_a_fault_that_would_not_act_is_refused(self):
        cases = [(cut, {"directions": []}), (cut, {"directions": "output"}), (cut, {"peers": [self.host]}), (cut, {"verdict": "accept"}),
                 (lossy_link, {"percent": 0}), (lossy_link, {"percent": 0.5}), (lossy_link, {"percent": 5, "peers": []}),
                 (broken_link, {"ports": "999"}), (broken_link, {"ports": []}), (broken_link, {"protocols": []}),
                 (slow_link, {"bits_per_second": 0}), (slow_disk, {"seconds": -1}), (wrong_clock, {})]
        for fault, arguments in cases:
            with self.subTest(fault=fault.__name__, arguments=arguments), self.assertRaises(ValueError), fault(self.host, **arguments):
                pass

    def test_a_refused_shift_leaves_the_clock_as_it_was(self):
        with self.assertRaises(ValueError), wrong_clock(self.host, 100, 0.5):
            pass
        self.assertEqual(0, self.host.clock.shifts[WALL])

    def test_a_host_needs_a_free_number(self):
        for number in (1, self.host.number, 40):
            with self.subTest(number=number), self.assertRaises(ValueError):
                Host("second", number, self.host.shape, self.host.release)

    def test_a_shape_needs_a_known_ip_version(self):
        with self.assertRaises(ValueError):
            Shape(GIB, 2, 5)
