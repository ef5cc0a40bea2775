#!/usr/bin/env bash
# Measures the waits of a mixed load at three servers, beside other programs. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/mixed.py" "$@"
