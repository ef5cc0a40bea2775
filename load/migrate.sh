#!/usr/bin/env bash
# How long migrate takes between two servers: the first run, and one after 1,000 changed keys and a new lock.
#   load/migrate.sh BINARY [KEYS]
# Goal: each run takes seconds.
set -eu
binary=$1 keys=${2:-200000} net=127.77.$((RANDOM % 250)) data=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -r "$data"' EXIT
for i in 1 2; do
  "$binary" agent -server -bootstrap-expect=1 -node=s$i -data-dir="$data/$i" -bind=$net.$i -client=$net.$i > /dev/null 2>&1 &
  timeout 30 sh -c "until curl -s $net.$i:8500/v1/catalog/services | grep -q consul; do sleep 0.2; done"
done
write() {
  python3 - $net.1 "$@" <<'END'
import base64, http.client, json, os, sys
server, count = http.client.HTTPConnection(sys.argv[1], 8500), int(sys.argv[2])
for first in range(0, count, 100):
    server.request("PUT", "/v1/txn", json.dumps([{"KV": {"Verb": "set", "Key": f"app/{key}", "Value": base64.b64encode(os.urandom(64)).decode()}} for key in range(first, first + 100)]))
    answer = server.getresponse()
    assert answer.read() and answer.status == 200
END
}
TIMEFORMAT='%R s'
for count in "$keys" 1000; do
  write "$count"
  session=$(curl -sfX PUT $net.1:8500/v1/session/create | cut -d'"' -f4)
  curl -sfX PUT -o /dev/null "$net.1:8500/v1/kv/lock/$count?acquire=$session"
  time "$binary" migrate -from=$net.1:8500 -http-addr=$net.2:8500 | tail -2
done
