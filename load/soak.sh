#!/usr/bin/env bash
# Runs a light, mixed load for a long time, and judges growth of memory, threads and file handles. --help prints its usage.
exec python3 -B "$(dirname "$0")/harness/soak.py" "$@"
