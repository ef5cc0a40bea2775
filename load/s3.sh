#!/usr/bin/env bash
# The extra memory of a server while it saves a million keys to S3: the peak of its anonymous memory, less that before.
# Usage: load/s3.sh BINARY [KEYS]. Needs root, and SeaweedFS's `weed` in the PATH.
# shellcheck source-path=SCRIPTDIR
here=$(realpath "$(dirname "$0")")
binary=$(realpath -e "${1:?usage: load/s3.sh BINARY [KEYS]}") || exit
source "$here/../tests/Neighbours/s3-store.sh"
source "$here/../tests/Neighbours/common.sh"
keys=${2:-1000000} goal=64

start_s3_store 127.0.0.9
# Backups fail until their bucket exists. Raft's own snapshots would fall into the measurement by chance.
"$binary" agent -server -bootstrap-expect=1 -bind=127.0.0.1 -data-dir=data -hcl='limits { txn_max_ops = 1000 }' \
  -hcl='raft_snapshot_threshold = 1000000000' \
  -hcl='snapshot_agent { snapshot { interval = "5s" } aws_storage { s3_bucket = "late" } }' >server.log 2>&1 &
server=$!
eventually api PUT kv/ready x
# Random values, so that the upload has many parts.
python3 - "$keys" <<'END'
import base64, json, os, sys, urllib.request
numbers = range(int(sys.argv[1]))
for first in numbers[::1000]:
    sets = [{"KV": {"Verb": "set", "Key": f"fill/{each:07}", "Value": base64.b64encode(os.urandom(128)).decode()}}
            for each in numbers[first:first + 1000]]
    urllib.request.urlopen(urllib.request.Request("http://127.0.0.1:8500/v1/txn", json.dumps(sets).encode(), method="PUT")).read()
END

megabytes() { awk '$1 == "RssAnon:" { print int($2 / 1024) }' "/proc/$server/status"; }
# The garbage of the writes should not hide what the backup needs.
sleep 30
before=$(megabytes)
peak=$before begun=$SECONDS
s3 PUT late >/dev/null
until grep -q 'Saved snapshot' server.log; do
  ((SECONDS - begun < 600)) || { echo "no backup came"; exit 1; }
  now=$(megabytes)
  peak=$((now > peak ? now : peak))
  sleep 0.05
done
size=$(s3 GET 'late?list-type=2' | grep -oP '(?<=<Size>)\d+' | sed -n 1p)
verdict=met
((peak - before < goal)) || verdict=MISSED
echo "$keys keys, $((size >> 20)) MB in $((SECONDS - begun)) s: $((peak - before)) MB beside $before MB; under $goal MB: $verdict"
[ "$verdict" = met ]
