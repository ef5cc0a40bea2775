#!/usr/bin/env bash
# Measures a binary side by side with the previous release, Consul, etcd and nginx. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/figures.py" "$@"
