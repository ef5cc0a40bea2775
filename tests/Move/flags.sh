#!/usr/bin/env bash
# Switches a single server that has all its settings in flags. Consul's `validate` gets them as keys, which an old version may not know.
# Needs PRAETOR_BINARY and CONSUL_BINARY.
consul=$CONSUL_BINARY
# shellcheck source=tests/Neighbours/common.sh
. "$(dirname "$0")/../Neighbours/common.sh"

"$consul" tls ca create -domain=corp >/dev/null
"$consul" tls cert create -server -dc=east -domain=corp >/dev/null
mkdir empty.d
echo 'disable_update_check = true' >quiet.hcl
here=127.0.0.1
flags=(
  "-advertise=$here" "-advertise-wan=$here" -allow-write-http-from=127.0.0.0/8 -alt-domain=other "-bind=$here" -bootstrap-expect=1
  -check_output_max_size=2048 "-client=$here" -config-dir=empty.d -config-file=quiet.hcl -config-format=hcl -datacenter=east
  -default-query-time=1m -disable-host-node-id -disable-keyring-file -dns-port=9600 -domain=corp -enable-local-script-checks
  -enable-script-checks "-encrypt=$("$consul" keygen)" -grpc-port=9502 -http-port=8500 "-join=$here:9301" "-join-wan=$here:9302"
  "-log-file=$PWD/logs/agent.log" -log-json -log-level=info -log-rotate-bytes=1000000 -log-rotate-duration=1h -log-rotate-max-files=3
  -max-query-time=5m -node=server -node-id=8f6c2d1e-3b4a-4c5d-9e6f-7a8b9c0d1e2f -node-meta=rack:r1 -pid-file=pid -protocol=2
  -raft-protocol=3 -recursor=127.0.0.53 -rejoin -retry-interval=1s -retry-interval-wan=1s "-retry-join=$here:9301"
  "-retry-join-wan=$here:9302" -retry-max=0 -retry-max-wan=0 "-serf-lan-bind=$here" -serf-lan-port=9301 "-serf-wan-bind=$here"
  -serf-wan-port=9302 -server -server-port=9300 -ui -ui-content-path=/console/
)
with_tls=(-https-port=9501 '-hcl=cert_file = "east-server-corp-0.pem", key_file = "east-server-corp-0-key.pem"')
# These exclude one above, need Enterprise or a daemon, or cannot move.
left_out=(-bootstrap -dev -non-voting-server -segment -syslog -ui-dir)

has_all_flags() {
  local known
  known=$(printf '%s\n' "${flags[@]}" "${with_tls[@]}" "${left_out[@]}" -data-dir | cut -d= -f1)
  ! { "$consul" agent -h 2>&1 || true; } | grep -oE '^  -[a-z_-]+' | tr -d ' ' | grep -vxF "$known"
}

# switch_with NAME PROTOCOL_OF_GRPC [FLAG...]
switch_with() {
  local front
  mkdir -p logs
  PRAETOR_MOVE_FROM=$consul "$PRAETOR_BINARY" agent "${flags[@]}" "-data-dir=$1" "${@:3}" >"$1.log" 2>&1 &
  front=$!
  check "$1: Consul takes a write" eventually api PUT kv/color blue
  check "$1: the move starts" eventually praetor move start
  # Each new connection to Consul changes the front's working directory for a moment, and this data directory is relative.
  curl -s -H 'Connection: close' -Z "http://$here:8500/v1/status/leader?n=[1-3000]" >/dev/null 2>&1 &
  check "$1: the first switch passes" praetor move switch
  check "$1: the key is there" answers kv/color '.[0].Value == "Ymx1ZQ=="'
  check "$1: gRPC keeps its port" eventually answers agent/self ".xDS.Ports.$2 == 9502"
  check "$1: no file has gone astray" test ! -e "$1/praetor-move/$1"
  kill "$front"
  wait "$front" || true
}

check "every flag of this Consul is given, or left out for a reason" has_all_flags
switch_with plain Plaintext
switch_with tls TLS "${with_tls[@]}"
