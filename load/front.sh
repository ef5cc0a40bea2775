#!/usr/bin/env bash
# What Praetor in front of Consul costs: two equal servers with ACLs, one behind a front, are loaded in turns.
# Usage: load/front.sh PRAETOR CONSUL [ROUNDS]. Runs as root, in namespaces of its own. Needs wrk, dnsperf, curl and jq.
# Goals: 0.9 of the rate of Consul alone, and at most 0.2 ms more for a request.
set -euo pipefail
praetor=$(realpath -e "$1") consul=$(realpath -e "$2") rounds=${3:-5}
if [ $$ != 1 ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  unshare --net --pid --fork --kill-child --mount-proc --wd="$work" bash "$(realpath "$0")" "$praetor" "$consul" "$rounds"
  exit
fi

ip link set lo up
export CHECKPOINT_DISABLE=1
plain=127.0.0.2 fronted=127.0.0.3
settings='disable_update_check = true, acl { enabled = true, default_policy = "deny", tokens { master = "m", default = "m" } }'
start() { "$1" agent -server -bootstrap -bind="$2" -client="$2" -data-dir="$2" -hcl="$settings" >"$2.log" 2>&1 & }
start "$consul" $plain
PRAETOR_MOVE_FROM=$consul start "$praetor" $fronted
put() { curl -sf --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null -X PUT -d "$3" "http://$1:8500/v1/$2"; }
for agent in $plain $fronted; do
  put "$agent" kv/a "$(printf '%128s' x)"
  for number in $(seq 50); do
    put "$agent" catalog/register "{\"Node\": \"n$number\", \"Address\": \"10.0.0.$number\", \"Service\": {\"Service\": \"web\"}}"
  done
done
echo "web.service.consul SRV" >queries
echo 'wrk.method, wrk.body = "PUT", "value"' >put.lua
echo 'function done(all, times) print(all.requests / all.duration * 1e6, times:percentile(50) / 1e3, all.errors.status) end' |
  tee get.lua >>put.lua

# measure AGENT CONNECTIONS KIND: prints answers a second, the time of one in ms, and the failures.
measure() {
  case $3 in
    DNS) dnsperf -s "$1" -p 8600 -d queries -l 2 -q "$2" |
      awk '/per second/ { rate = $4 } /Average Latency/ { ms = $4 * 1e3 } /Queries lost/ { lost = $3 } END { print rate, ms, lost }' ;;
    health) wrk -t1 -c"$2" -d2s -s get.lua "http://$1:8500/v1/health/service/web" | tail -1 ;;
    GET) wrk -t1 -c"$2" -d2s -s get.lua "http://$1:8500/v1/kv/a" | tail -1 ;;
    PUT) wrk -t1 -c"$2" -d2s -s put.lua "http://$1:8500/v1/kv/b" | tail -1 ;;
  esac
}

echo "| request | Consul, a second | through the front | ratio (range) | time of one | added | failures |"
echo "|---|---|---|---|---|---|---|"
for kind in GET health PUT DNS; do
  for _ in $(seq "$rounds"); do
    echo "$(measure $plain 32 $kind) $(measure $fronted 32 $kind) $(measure $plain 1 $kind) $(measure $fronted 1 $kind)" |
      jq -s '{plain: .[0], fronted: .[3], ratio: (.[3] / .[0]), ms: .[7], added: (.[10] - .[7]), failed: (.[2] + .[5] + .[8] + .[11])}'
  done | jq -rs --arg kind $kind 'def two: . * 100 | round / 100; def median(f): map(f) | sort | .[length / 2 | floor];
    "| \($kind) | \(median(.plain) | round) | \(median(.fronted) | round) | \(median(.ratio) | two) (\(map(.ratio) | min | two)-" +
    "\(map(.ratio) | max | two)) | \(median(.ms) | two) ms | \(median(.added) | two) ms | \(map(.failed) | add) |"'
done
