#!/usr/bin/env bash
# What users of Consul's image do under a real Docker engine, and what the engine does to an agent: reused addresses, and limits.
# Usage: docker-habits.sh [STORY...], with the names of the functions at the end. Without one it runs all.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/engine.sh"

# start NAME ARGUMENT...: an agent on the shared network.
start() { docker run --detach --name "$1" --hostname "$1" --network shared --env CONSUL_BIND_INTERFACE=eth0 "$image" agent "${@:2}"; }

consul_in() { docker exec "$1" consul "${@:2}"; }

start_owner() {
  start "$1" -server -bootstrap-expect=1
  eventually consul_in "$1" kv put owner "$1"
}

has_failed() { consul_in "$1" members -status=failed | grep "^$2 "; }

# Watches for longer than the agent waits between two calls of a failed member, which is 30 s.
stays_out_of_bank() {
  local end=$((SECONDS + 45))
  while [ "$SECONDS" -lt "$end" ]; do
    if consul_in bank members | grep '^till '; then return 1; fi
    sleep 1
  done
}

reused_address() {
  local address
  start_owner shop
  start till -retry-join=shop
  eventually is shop consul_in till kv get owner
  address=$(address_of shop)
  docker stop shop
  start_owner bank
  is "$address" address_of bank
  eventually has_failed till shop
  stays_out_of_bank
  docker start shop
  eventually is shop consul_in till kv get owner
}

resolves_at() { dig +short +time=2 +tries=1 "@$(address_of "$1")" "$2" | grep -xF "$3"; }

recursor() {
  start dns -dev -client=0.0.0.0 -dns-port=53 -recursor=127.0.0.11
  docker run --detach --name app --network shared "$image" sleep 1d
  eventually consul_in dns services register -name=web -address=app
  is '' sed -n '/is ignored/p' <(docker logs dns 2>&1)
  patience=10 eventually resolves_at dns app "$(address_of app)"
  patience=10 eventually resolves_at dns web.service.consul "$(address_of app)"
}

has_three_peers() { docker exec "$1" curl -sSf http://127.0.0.1:8500/v1/status/peers | jq -e 'length == 3'; }

development_cluster() {
  local name
  start first -dev
  eventually consul_in first kv put color blue
  for name in second third; do start "$name" -dev "-join=$(address_of first)"; done
  for name in first second third; do
    patience=40 eventually is blue consul_in "$name" kv get color
    patience=40 eventually has_three_peers "$name"
  done
}

# At 16, a server sometimes runs.
few_threads() {
  local status=0
  timeout 30 docker run --pids-limit 12 "$image" agent -server -bootstrap-expect=1 >limited.out 2>&1 || status=$?
  cat limited.out
  [ "$status" = 1 ]
  is 1 grep -c 'limit of 12 .*--pids-limit' limited.out
  is '' sed -n '/^ *at \|Exception/p' limited.out
}

# write_keys NAME BATCH: long keys, because values can leave the memory.
write_keys() {
  jq -n --arg batch "$2" '[range(60) | {KV: {Verb: "set", Key: "\($batch)/\(.)/\("k" * 1000)"}}]' |
    curl -sSf -m 30 -X PUT --data-binary @- -o /dev/null "http://$(address_of "$1"):8500/v1/txn"
}

little_memory() {
  local batch=0
  docker run --detach --name full --network shared --memory 64m --memory-swap 64m --env CONSUL_BIND_INTERFACE=eth0 "$image" \
    agent -server -bootstrap-expect=1 -client=0.0.0.0
  eventually write_keys full first
  while write_keys full "$batch"; do batch=$((batch + 1)); done
  docker logs full 2>&1 | grep 'low on memory'
  for _ in 1 2 3; do consul_in full members || echo "the command has ended with $?"; done
  is true docker inspect --format '{{.State.Running}}' full
}

chosen=" $* "
# story TEXT FUNCTION
story() {
  [[ $chosen == '  ' || $chosen == *" $2 "* ]] || return 0
  check "$@"
  remove_containers
}

load_image
check "a network is made" docker network create shared
story "a client agent stays out of the cluster that takes its server's address, and returns to its own" reused_address
story "Docker's DNS is a recursor for an agent on port 53" recursor
story "three development agents with -join form one cluster" development_cluster
story "too few threads end the start with one line that names the limit" few_threads
story "a command does not get the full server in its container killed" little_memory
