#!/usr/bin/env bash
# Counts the instructions of single requests, and fails above their budgets. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/budgets.py" "$@"
