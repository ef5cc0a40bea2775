#!/usr/bin/env bash
# Measures what everyday deeds cost at a client agent, beside other programs. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/everyday.py" "$@"
