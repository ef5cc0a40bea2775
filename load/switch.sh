#!/usr/bin/env bash
# What the switch from Consul costs: three servers and a client are filled and moved, while callers use the client and hold a lock.
# Usage: load/switch.sh PRAETOR CONSUL [KEYS [INSTANCES]]. Runs as root, in namespaces of its own. Needs wrk, python3, curl and jq.
# Goals: a hold of at most 2.5 s with the default sizes, and of 15 s with ten times as much.
set -euo pipefail
praetor=$(realpath -e "$1") consul=$(realpath -e "$2") keys=${3:-100000} instances=${4:-10000}
if [ $$ != 1 ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  unshare --net --pid --fork --kill-child --mount-proc --wd="$work" bash "$(realpath "$0")" "$praetor" "$consul" "$keys" "$instances"
  exit
fi

ip link set lo up
unset "${!CONSUL_@}" http_proxy all_proxy HTTP_PROXY ALL_PROXY
trap '[ $? = 0 ] || tail -n 5 ./*.log' EXIT
export CHECKPOINT_DISABLE=1 CONSUL_HTTP_TOKEN=m
server=127.0.0.2 client=127.0.0.1
settings='disable_update_check = true
acl { enabled = true, default_policy = "deny", tokens { master = "m", default = "m" } }'
fronts=()
start() {
  PRAETOR_MOVE_FROM=$consul "$praetor" agent -node="n${1##*.}" -bind="$1" -client="$1" -data-dir="$PWD/$1" -hcl="$settings" \
    -retry-join=$server -retry-interval=1s "${@:2}" >"$1.log" 2>&1 &
  fronts+=($!)
}
# await PATH CONDITION: until the client's answer meets a condition of jq.
await() {
  for _ in $(seq 600); do
    if curl -sf "http://$client:8500/v1/$1" | jq -en "input | $2" >/dev/null 2>&1; then return; fi
    sleep 0.2
  done
  echo "$1 never met: $2"
  return 1
}
for address in $server 127.0.0.3 127.0.0.4; do start "$address" -server -bootstrap-expect=3; done
start $client
await operator/raft/configuration '.Servers | map(select(.Voter)) | length == 3'
await catalog/nodes 'length == 4'

# A transaction takes 64 operations. Each node has ten instances with a check each, and each service a hundred instances.
jq -nc --argjson keys "$keys" --argjson instances "$instances" '
  def batches($count; $size; operations): range(0; $count; $size) | [range(.; [. + $size, $count] | min) | operations];
  ("x" * 100 | @base64) as $value
  | batches($keys; 64; {KV: {Verb: "set", Key: "app/\(.)", Value: $value}}),
    batches($instances; 30; (. / 10 | floor) as $number | "node-\($number)" as $node
      | (select(. % 10 == 0) | {Node: {Verb: "set", Node: {Node: $node, Address: "10.0.\($number / 250 | floor).\($number % 250 + 1)"}}}),
        {Service: {Verb: "set", Node: $node, Service: {ID: "i\(.)", Service: "web-\(. / 100 | floor)", Port: 80}}},
        {Check: {Verb: "set", Check: {Node: $node, CheckID: "i\(.)", Name: "up", ServiceID: "i\(.)", Status: "passing"}}})' |
  jq -r --arg url "http://$server:8500/v1/txn" '"url = \($url)\nrequest = PUT\nfail\ndata = \(tojson | tojson)\nnext"' | sed '$d' |
  curl --no-progress-meter --fail-early --parallel --parallel-max 8 --config - >/dev/null
await "kv/app/?keys" "length == $keys"
await health/state/passing "map(select(.Name == \"up\")) | length == $instances"

"$praetor" move start -http-addr=$server:8500 >start.log
await operator/move '.Hosts | map(.State) | unique == ["front"]'

# Each prints answers a second, the longest time in ms, and the failures.
echo 'wrk.method, wrk.body = "PUT", "value"' >put.lua
echo 'function done(all, times) local e = all.errors
  print(all.requests / all.duration * 1e6, times.max / 1e3, e.status + e.connect + e.read + e.write + e.timeout) end' |
  tee get.lua >>put.lua
echo 'function delay() return 5 end' >>put.lua
read_rate() { wrk -t1 -c32 -d3s -s get.lua "http://$client:8500/v1/kv/app/0" | tail -1 | jq -es 'select(.[2] == 0)[0] | round'; }
median_rate() { for _ in 1 2 3; do read_rate; done | sort -n | sed -n 2p; }

without=$(median_rate)
copy=$(curl -sf "http://$client:8500/v1/operator/move" | jq .CopiedAt)
"$praetor" move rehearse -duration=15s -format=json >rehearsal.json &
rehearsal=$!
# The comparisons begin after the import.
await operator/move ".CopiedAt != $copy"
with=$(median_rate)
wait $rehearsal || { cat rehearsal.json; exit 1; }

megabytes() { du -sm "$@" | cut -f1 | sort -n | tail -1; }
disk="the largest copy on disk: $(megabytes 127.*/praetor-move) MiB; Consul's Raft directory: $(megabytes 127.*/raft) MiB"

wrk -t1 -c1 -d1h --timeout 60s -s put.lua "http://$client:8500/v1/kv/written" >writes &
writer=$!
PYTHONPATH=$(dirname "$0")/../tests/Move python3 -B - >answers <<'END' &
import os, time
from concurrent.futures import ThreadPoolExecutor
from clients import Api, Failure, resolve
def repeat(what, ask):
    longest = failed = count = 0
    while not os.path.exists("stop"):
        began = time.monotonic()
        try:
            failed += not ask()
        except Failure:
            failed += 1
        longest, count = max(longest, time.monotonic() - began), count + 1
        time.sleep(0.005 if what == "DNS query" else 0.05)
    return f"longest {what}: {longest * 1e3:.0f} ms; {failed} of {count} failed"
reader, renewer, holder = (Api("m", timeout=60) for _ in range(3))
session = holder.put("session/create", {"TTL": "15s"}).body["ID"]
holder.put(f"kv/lock?acquire={session}")
watch = f"kv/lock?consistent&wait=2s&index={holder.get('kv/lock').index}"
askers = {
    "DNS query": lambda: resolve("web-0.service.consul", "udp"),
    "read": lambda: reader.get("kv/app/0").body,
    "session renewal": lambda: renewer.put(f"session/renew/{session}").body,
    "blocking read of a lock's holder, which waits 2 s": lambda: holder.get(watch).body[0].get("Session") == session,
}
with ThreadPoolExecutor(len(askers)) as threads:
    print(*threads.map(repeat, askers, askers.values()), sep="\n")
END
asker=$!
sleep 2
peak_of() { for pid in "$@"; do awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$pid/status"; done | sort -n | tail -1; }
mapfile -t children < <(pgrep -P "$(IFS=, && echo "${fronts[*]}")")
consul_peak=$(peak_of "${children[@]}")
"$praetor" move switch -format=json >switch.json
await operator/move '.Hosts | map(.State) | unique == ["praetor"]'
sleep 2
touch stop
kill -INT $writer
wait $writer $asker
await "kv/app/?keys" "length == $keys"
await health/state/passing "map(select(.Name == \"up\")) | length == $instances"
"$praetor" move finish >finish.log

echo "$keys keys and $instances instances"
tail -1 writes | awk '{ printf "longest write: %.0f ms; %d failed\n", $2, $3 }'
cat answers
echo "$disk"
echo "the highest memory of a server: $(peak_of "${fronts[@]}") MiB, beside $consul_peak MiB of its Consul"
echo "HoldMs: $(jq .HoldMs switch.json); PredictedHoldMs: $(jq .PredictedHoldMs rehearsal.json)"
echo "reads a second through the front: $without; during a rehearsal: $with ($(jq -n "$with / $without * 100 | round") %)"
