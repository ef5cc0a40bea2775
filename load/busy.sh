#!/usr/bin/env bash
# Measures reads of a catalog that keeps changing, beside other programs. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/busy.py" "$@"
