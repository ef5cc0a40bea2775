"""Hosts, programs, waits and faults for stories that run real agents. README.md is the manual."""
