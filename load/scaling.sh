#!/usr/bin/env bash
# Measures a server on 1, 2, 4 and more cores, with both collectors. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/scaling.py" "$@"
