#!/usr/bin/env -S python3 -B
"""Runs the lab's own tests, which show that each fault acts and ends. Exits with 0 or 1."""

import argparse
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from Lab.isolation import play
from Lab.report import violation
from Lab.Tests import fixtures


def run_tests(options):
    fixtures.binary = options.praetor
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{word}*" for word in options.only] or None
    result = unittest.TextTestRunner(verbosity=2, warnings="ignore").run(loader.discover("Lab.Tests"))
    if not result.wasSuccessful() or result.testsRun == 0:
        violation("the lab's tests have failed")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the native binary")
    parser.add_argument("--only", nargs="+", default=[], help="only the tests with one of these words in their names")
    return play("lab", run_tests, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
