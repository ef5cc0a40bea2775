"""The generator of tests/Limits knows every route."""

import json
import random
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS), str(TESTS / "Limits")]

from examples import BODIES, EXEMPT, lack_of  # noqa: E402
from forms import draw_form  # noqa: E402
from operations import Operation, operations  # noqa: E402


class GeneratorTests(unittest.TestCase):
    def test_each_route_has_a_generator_or_an_exemption(self):
        self.assertEqual({}, {each.id: lack for each in operations() if (lack := lack_of(each))})

    def test_a_new_route_with_a_body_or_a_name_has_none(self):
        self.assertEqual("its body has no example", lack_of(Operation("put-new", "PUT", "/v1/new", [], [], {}, True)))
        self.assertEqual("{new} has no value", lack_of(Operation("get-new", "GET", "/v1/new/{new}", ["new"], [], None, False)))

    def test_each_example_and_exemption_has_a_route(self):
        self.assertEqual(set(), (BODIES.keys() | EXEMPT.keys()) - {each.id for each in operations()})

    def test_generated_bodies_are_json(self):
        dice = random.Random(1)
        for operation in [each for each in operations() if each.is_json] * 20:
            form = draw_form(dice, operation, {})
            with self.subTest(form.name):
                self.assertIsInstance(json.loads(form.request_of(form.sizes[-1]).body), dict | list)
