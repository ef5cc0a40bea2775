#!/usr/bin/env bash
# Runs a light, mixed load for a long time, and finds small leaks of memory. --help prints its usage.
exec python3 -B "$(dirname "$0")/harness/soak.py" "$@"
