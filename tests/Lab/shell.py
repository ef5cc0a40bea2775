"""Runs the machine's tools."""

import subprocess
from pathlib import Path


def run(*command, **options):
    return subprocess.run([str(part) for part in command], check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def library(name):
    """The path of the library that `compile_libraries` makes from a C file of the lab."""
    return Path(f"{name}.so").absolute()


def compile_libraries():
    for source in Path(__file__).parent.glob("*.c"):
        run("gcc", "-O", "-Wall", "-shared", "-fPIC", "-pthread", "-o", library(source.stem), source)
