#!/usr/bin/env bash
# Takes the Compose file of the release through its life under a real Docker engine, with versions 1 and 2 of Compose.
# Keys are written through the client agent before each step, and every server must have all of them afterwards.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/engine.sh"

WRITES_WITHIN_SECONDS=10
servers=(server1 server2 server3)
export COMPOSE_PROJECT_NAME=trial

compose() { "${program[@]}" "$@"; }

container_of() { docker ps --quiet --filter "label=com.docker.compose.service=$1"; }

# ask SERVICE PATH
ask() { docker exec "$(container_of "$1")" curl -sSf -m 5 "http://127.0.0.1:8500/v1/$2"; }

put() { is true curl -sSf -m 20 -X PUT -d "$1" "http://127.0.0.1:8500/v1/kv/$1"; }

write_keys() {
  local key
  for key in "kept/$(wc -l <written)-"{1..20}; do
    put "$key"
    echo "$key $key" >>written
  done
}

has_all_keys() { ask "$1" 'kv/kept/?recurse&stale' | jq -r '.[] | "\(.Key) \(.Value | @base64d)"' | sort | diff <(sort written) -; }

has_three_voters() { ask client operator/autopilot/health | jq -e '.Healthy and (.Servers | map(.Voter)) == [true, true, true]'; }

has_four_members() { ask client agent/members | jq -e 'map(.Status) == [1, 1, 1, 1]'; }

is_healthy() { is healthy docker inspect --format '{{.State.Health.Status}}' "$(container_of "$1")"; }

finds_web() { is 'hello from web' docker exec "$(container_of web)" curl -sSf -m 5 http://web.service.consul:8080/; }

is_whole() {
  local name
  eventually has_three_voters
  eventually has_four_members
  eventually finds_web
  for name in "${servers[@]}" client; do
    eventually is_healthy "$name"
    eventually has_all_keys "$name"
  done
}

# survives COMMAND...
survives() {
  write_keys
  "$@"
  is_whole
}

first_start() {
  : >written
  compose up -d
  eventually put probe
  survives true
}

stop_and_start() {
  compose stop
  compose start
}

kill_and_start() {
  compose kill
  compose up -d
}

# Notes the seconds from the start of the first container to the first write. `up` itself returns later, after a health check.
down_and_up() {
  local up written_at started_at
  compose down
  compose up -d &
  up=$!
  eventually put probe
  written_at=$(date +%s.%N)
  wait "$up"
  started_at=$(docker ps --quiet | xargs docker inspect --format '{{.State.StartedAt}}' | date -f - +%s.%N | sort -n | sed -n 1p)
  awk "BEGIN { printf \"%.1f\", $written_at - $started_at }" >seconds
}

server_addresses() { for name in "${servers[@]}"; do address_of "$(container_of "$name")"; done | xargs; }

# Each server gets the address that the next one had.
swap_addresses() {
  local first second third
  read -r first second third < <(server_addresses)
  jq -n --arg server1 "$second" --arg server2 "$third" --arg server3 "$first" \
    '{services: ($ARGS.named | map_values({networks: {default: {ipv4_address: .}}}))}' >swapped.yaml
  compose down
  compose -f compose.yaml -f swapped.yaml up -d
  is "$second $third $first" server_addresses
}

runs_release() { docker exec "$(container_of "$1")" consul version | grep -xF "Praetor v$2"; }

# As the guide of that release says.
load_previous() { skopeo copy "oci-archive:$PRAETOR_PREVIOUS_IMAGE" "docker-daemon:praetor:$previous"; }

start_previous() {
  PRAETOR_IMAGE=praetor:$previous first_start
  runs_release server1 "$previous"
}

upgrade_at_once() {
  local name
  compose up -d
  for name in "${servers[@]}" client; do runs_release "$name" "${image#*:}"; done
}

upgrade_in_turn() {
  local name
  for name in "${servers[@]}" client; do
    survives compose up -d --no-deps "$name"
    runs_release "$name" "${image#*:}"
  done
}

live_through() {
  echo "        Compose $(compose version --short)"
  check "the cluster forms, and DNS finds its service" first_start
  check "no key is lost by stop and start" survives stop_and_start
  check "nor by kill" survives kill_and_start
  check "nor by down and up" survives down_and_up
  check "it took writes $(<seconds) s after its first container had started" awk "BEGIN { exit $(<seconds) > $WRITES_WITHIN_SECONDS }"
  check "no key is lost when new containers swap their addresses" survives swap_addresses
  check "down -v removes the cluster" compose down -v
  check "a cluster of $previous forms" start_previous
}

add_compose_plugin
cp "$PRAETOR_RELEASE/compose.yaml" .
load_image
previous=$(tar -xOf "$PRAETOR_PREVIOUS_IMAGE" index.json | jq -r '.manifests[0].annotations["org.opencontainers.image.ref.name"]')
check "the image of $previous loads" load_previous

program=(docker compose)
live_through
check "no key is lost by an upgrade of one agent after the other" upgrade_in_turn
check "down -v removes that cluster" compose down -v

program=(/usr/bin/docker-compose)
live_through
check "no key is lost by an upgrade of all at once" survives upgrade_at_once
