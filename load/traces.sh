#!/usr/bin/env bash
# What traces cost: an agent without them, one with the default settings and a dead collector, and optionally another build. Under a minute.
# Usage: load/traces.sh BINARY [OTHER_BINARY], after dotnet build load -c Release
set -eu
trap 'kill $(jobs -p); wait' EXIT
targets=()

start() {
    "$3" agent -dev -bind="$2" -client="$2" -log-level=error -hcl 'limits { http_max_conns_per_client = 10000 }' "${@:4}" > /dev/null &
    curl -sf -o /dev/null --retry 20 --retry-delay 1 --retry-all-errors -X PUT -d x "http://$2:8500/v1/kv/ready"
    targets+=(--target "$1=$2")
}

start off 127.0.46.1 "$1"
start on 127.0.46.2 "$1" -hcl 'telemetry { traces { endpoint = "http://127.0.46.2:4318" } }'
[ $# -lt 2 ] || start other 127.0.46.3 "$2"
dotnet run --project "$(dirname "$0")" -c Release --no-build -- compare kv-put,kv-get "${targets[@]}" --rounds "${ROUNDS:-3}" --seconds 1
