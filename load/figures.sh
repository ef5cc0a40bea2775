#!/usr/bin/env bash
# Measures a binary side by side with the previous release, nginx, etcd and a bare epoll loop. Without arguments it prints its usage.
exec python3 -B "$(dirname "$0")/harness/figures.py" "$@"
