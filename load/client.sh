#!/usr/bin/env bash
# Rates at a client agent as a share of those at its server, in alternating rounds. About four minutes; nothing else should run meanwhile.
# Usage: [ROUNDS=5] [DURATION=2] load/client.sh BINARY [AGENT_FLAG...], after dotnet build load -c Release
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: load/client.sh BINARY [AGENT_FLAG...]" >&2; exit 1; }
binary=$(realpath "$1")
flags=("${@:2}")
prefix=127.$((20 + RANDOM % 200)).$((RANDOM % 256))
dir=$(mktemp -d /var/tmp/praetor-client.XXXX)
pids=()
trap 'kill "${pids[@]}" 2> /dev/null || true; wait; rm -rf "$dir"' EXIT

# start NUMBER FLAG...: returns when the agent has accepted a write.
start() {
    local address=$prefix.$1
    "$binary" agent -node="n$1" -bind="$address" -client="$address" -data-dir="$dir/$1" -log-level=error \
        -hcl 'limits { http_max_conns_per_client = 10000 }' "${@:2}" "${flags[@]}" > "$dir/$1.log" 2>&1 &
    pids+=($!)
    until curl -sf -m 10 -o /dev/null -X PUT -d x "http://$address:8500/v1/kv/ready"; do
        kill -0 "${pids[-1]}" 2> /dev/null || { cat "$dir/$1.log" >&2; exit 1; }
        sleep 0.1
    done
}

compare() {
    dotnet run --project "$(dirname "$0")" -c Release --no-build -- compare "$1" --target "server=$prefix.1" "${@:2}" \
        --rounds "${ROUNDS:-5}" --seconds "${DURATION:-2}" --warm-up 0.5 | tee -a "$dir/rates" >&2
}

start 1 -server -bootstrap-expect=1
start 2 -retry-join="$prefix.1"
# A DNS query has no parameters: its consistency is a setting of the agent. The default allows stale answers.
start 3 -retry-join="$prefix.1" -hcl 'dns_config { allow_stale = false }'
start 4 -retry-join="$prefix.1" -hcl 'dns_config { use_cache = true }'
compare health-service,health-stale,health-cached,kv-get,kv-get-stale --target "client=$prefix.2"
compare dns --target "client=$prefix.2" --target "allow_stale=$prefix.3" --target "use_cache=$prefix.4" --no-data

printf '\n| read | at the server, a second | at a client agent | share | goal | |\n|---|---|---|---|---|---|\n'
awk '$3 !~ /^[0-9]+$/ { next }
    $2 == "server" { server = $3; next }
    {
        name = $1 ($2 == "allow_stale" ? ", allow_stale = false" : $2 == "use_cache" ? ", use_cache = true" : "")
        goal = $1 == "health-service" ? 0.85 : $1 == "kv-get" ? 0.8 : $2 == "allow_stale" ? 0.7 : 0.9
        printf "| %s | %d | %d | %.2f | %g | %s |\n", name, server, $3, $3 / server, goal, ($3 / server >= goal) ? "met" : "MISSED"
    }' "$dir/rates"
