#!/usr/bin/env bash
# What fifty people with the web UI open cost: two servers side by side, one of them with fifty live streams. Needs `dotnet build load -c Release`.
#   load/tabs.sh BINARY
# Goals: an open stream at rest costs at most 0.1 % of a core and 200 KB.
set -eu
binary=$(realpath "$1")
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -rf "$dir"' EXIT
for address in 127.0.7.1 127.0.7.2; do
  "$binary" agent -server -bootstrap-expect=1 -ui -data-dir="$dir/$address" -bind=$address -client=$address -log-level=error > /dev/null 2>&1 &
  curl -sf -o /dev/null --retry 20 --retry-delay 1 --retry-all-errors -X PUT http://$address:8500/v1/kv/ready
done
for _ in $(seq 50); do
  curl -sSfN -o /dev/null 'http://127.0.7.1:8500/v1/internal/ui/live?topic=cluster&topic=services' &
done
sleep 10
ticks() { awk '{print $14 + $15}' "/proc/$1/stat"; }
mapfile -t pids < <(jobs -p)
watched=$(ticks "${pids[0]}") alone=$(ticks "${pids[1]}")
sleep 20
rest() { echo "$1 at rest: $((($(ticks "$2") - $3) * 10)) ms of CPU in 20 s, $(awk '/VmRSS/ {print $2}' "/proc/$2/status") KB resident"; }
rest watched "${pids[0]}" "$watched"
rest alone "${pids[1]}" "$alone"
.artifacts/bin/Praetor.Load/release/Praetor.Load compare kv-put,kv-get,health-service --target watched=127.0.7.1 --target alone=127.0.7.2 --rounds 5 --seconds 2
