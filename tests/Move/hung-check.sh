#!/usr/bin/env bash
# A file hangs, as on a lost network mount, while a host checks itself for the switch. Needs PRAETOR_BINARY and CONSUL_BINARY.
consul=$CONSUL_BINARY
# shellcheck source=tests/Neighbours/common.sh
. "$(dirname "$0")/../Neighbours/common.sh"

is_refused() { ! praetor move switch >refusal 2>&1 && grep 'its check has failed: no answer in time.*See the log of this host' refusal; }

mkdir consul.d
echo 'disable_update_check = true' >consul.d/quiet.hcl
PRAETOR_MOVE_FROM=$consul "$PRAETOR_BINARY" agent -server -bootstrap-expect=1 -bind=127.0.0.1 -data-dir=data -config-dir=consul.d \
  >front.log 2>&1 &
check "Consul takes a write" eventually api PUT kv/color blue
check "the move starts" eventually praetor move start
mkfifo consul.d/hangs.hcl
check "the switch is refused, and points to the log" is_refused
check "the log says what has failed" grep 'The check of this host for a switch has failed.*no answer in time' front.log
check "Consul still serves" answers kv/color '.[0].Value == "Ymx1ZQ=="'
