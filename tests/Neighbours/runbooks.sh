#!/usr/bin/env bash
# Follows the runbooks of api/Guides on the cluster of production.md. Needs weed, dnsmasq and nft.
# Usage: runbooks.sh [STORY...], of those at the end of this file.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/machines.sh"
# shellcheck source=SCRIPTDIR/s3-store.sh
source "$api/../tests/Neighbours/s3-store.sh"

# repeat NAME COMMAND...: until the load ends, adds a line to NAME.good or NAME.bad for each run.
repeat() {
  local name=$1
  shift
  : >"$name.good"
  : >"$name.bad"
  while [ -e loaded ]; do
    if "$@" >"$name.out" 2>&1; then echo >>"$name.good"; else echo "failed: $(<"$name.out")" >>"$name.bad"; fi
    sleep 0.05
  done
}

write_over_https() {
  is true curl -sSf -m 20 --cacert "$CONSUL_CACERT" -H "X-Consul-Token: $(<cluster/management.token)" -X PUT -d x \
    "https://${servers[RANDOM % 3]}:8501/v1/kv/load/https"
}

start_load() {
  touch loaded
  load=()
  repeat calls is 'hello from api' call &
  load+=($!)
  repeat writes is true at c1 PUT kv/load/client x &
  load+=($!)
  repeat lookups resolves c2 api.service.consul &
  load+=($!)
  repeat handshakes write_over_https &
  load+=($!)
}

has_run() { [ "$(wc -l <"$1.good")" -ge "$2" ]; }

more_load() {
  local name
  for name in calls writes lookups handshakes; do eventually has_run "$name" $(($(wc -l <"$name.good") + 10)); done
}

stop_load() {
  check "the load goes on" more_load
  rm loaded
  wait "${load[@]}"
  check "none of $(cat ./*.good | wc -l) calls, writes and lookups has failed" fails grep . ./*.bad
}

serial_at() { openssl s_client -connect "$1" </dev/null 2>/dev/null | sed -n '/BEGIN CERT/,/END CERT/p' | openssl x509 -noout -serial; }

# renew: follows the page, and waits until all servers show other serial numbers than before, those of their new files.
renew() {
  local host
  for host in "${servers[@]}"; do serial_at "$host:8300" >"$host.serial"; done
  follow runbooks/rotate Server
  check "the servers show the new serial numbers on ports 8300 and 8501" new_serials
}

new_serials() {
  local host serial
  for host in "${servers[@]}"; do
    serial=$(openssl x509 -noout -serial -in "cluster/servers/$host/tls/server.pem")
    [ "$serial" != "$(<"$host.serial")" ]
    eventually is "$serial" serial_at "$host:8300"
    eventually is "$serial" serial_at "$host:8501"
  done
}

survives_torn_copy() {
  head -c 300 cluster/servers/s2/tls/server.pem >s2/etc/consul.d/tls/server.pem
  eventually grep 'Failed to load cert/key pair' s2.log
  is "$(openssl x509 -noout -serial -in cluster/servers/s2/tls/server.pem)" serial_at s2:8300
  scp cluster/servers/s2/tls/server.pem s2:/etc/consul.d/tls/
}

store_data() {
  praetor acl policy create -name=color -rules='key "color" { policy = "read" }'
  praetor acl token create -policy-name=color -format=json | jq -er .SecretID >color.token
  praetor kv put color blue
}

restart() {
  end_agent "$1" TERM
  ssh "$1" systemctl enable --now --no-block consul
  eventually at "$1" GET catalog/nodes
}

data_is_back() {
  local host
  for host in c1 c2; do
    secret=$(<color.token) eventually is blue at "$host" GET 'kv/color?raw'
    eventually resolves "$host" api.service.consul
  done
}

mesh_follows() {
  eventually is 'hello from api' call
  praetor intention delete web api
  eventually fails call
  praetor intention create web api
  eventually is 'hello from api' call
}

doctor_says() { grep -F "$1" <<<"$(praetor doctor)"; }

move_s5() {
  ssh s5 'ip address flush eth0 && ip address add 10.0.0.9/24 dev eth0'
}

servers() {
  start_load
  follow runbooks/servers Add
  # A write on its way to a host that loses its address has an unknown fate, and rightly fails.
  stop_load
  check "s5 gets another address" move_s5
  follow runbooks/servers Move
  start_load
  check "its certificate names that address" eventually curl -sSf --cacert "$CONSUL_CACERT" https://10.0.0.9:8501/v1/status/leader
  follow runbooks/servers Remove Check
  stop_load
}

lost_disk() {
  check "s2 is lost" lose s2
  check "s3 cannot be removed now, before gossip knows of the loss" fails praetor init -remove-server s3
  follow runbooks/lost-disk Symptom Replace Check
}

lost_majority() {
  check "s2 and s3 are lost" lose s2 s3
  follow runbooks/lost-majority Symptom Let Replace Check
  check "keys, tokens and DNS work at both clients" data_is_back
}

note_root() { at c1 GET 'connect/ca/roots?pem=true' >old-root.pem; }

has_left_root() {
  openssl s_client -connect c1:21000 -showcerts </dev/null 2>/dev/null | sed -n '/BEGIN CERT/,/END CERT/p' >presented.pem
  test -s presented.pem && fails openssl verify -CAfile old-root.pem -untrusted presented.pem presented.pem && is 'hello from api' call
}

rotate() {
  local section begun host
  start_load
  for section in Gossip Tokens CA; do
    begun=$SECONDS
    follow runbooks/rotate "$section"
    echo "        $((SECONDS - begun)) s"
  done
  renew
  check "a server keeps its certificate when a copy breaks off" survives_torn_copy
  stop_load
  check "a restarted client joins with its new files" restart c2
  check "the root of the mesh is noted" note_root
  follow runbooks/rotate Mesh
  for host in "${servers[@]}"; do check "$host restarts before all clients have renewed their certificates" restart "$host"; done
  check "keys, tokens and DNS work at both clients" data_is_back
  check "calls pass with certificates that the old root has not signed" eventually has_left_root
  follow runbooks/rotate Check
}

restore() {
  start_s3_store 10.0.0.100
  follow production Keep
  check "the store has a snapshot" eventually praetor snapshot inspect s3://backups/consul-snapshot/
  check "all servers are lost" lose "${servers[@]}"
  check "calls pass without servers" is 'hello from api' call
  follow runbooks/restore New
  check "calls pass while the new servers are empty" is 'hello from api' call
  check "doctor knows of the loss from the clients" eventually doctor_says 'this one is empty'
  check "doctor names the snapshot to restore" eventually doctor_says s3://backups/consul-snapshot/
  check "one client restarts now, and gets its certificate from the empty cluster" restart c1
  follow runbooks/restore Restore Check
  check "keys, tokens and DNS work at both clients" data_is_back
  check "the mesh carries calls and follows intentions" mesh_follows
}

port_53() { follow runbooks/port-53 Symptom dnsmasq Check; }

stays_out() {
  local host
  for host in "${servers[@]}" c1; do ssh "$host" nft delete table inet stolen; done
  nft delete table inet stolen
  fails at c2 PUT agent/join/10.0.0.1
  secret=$(sed -n 's/^ *agent = "\(.*\)"/\1/p' c2/etc/consul.d/*.hcl) fails at s1 GET acl/token/self
}

stolen_host() {
  follow runbooks/stolen-host Block Evict Check
  check "without the firewall, its key and token are of no use" stays_out
}

# Each run gets a second more before it is killed.
evicts_between_kills() {
  local seconds
  for seconds in {1..60}; do timeout -s KILL "$seconds" praetor evict s3 && return; done
}

stolen_server() {
  local old
  old=$(<cluster/management.token)
  check "s3 is cut off" ssh s3 ip link set eth0 down
  check "it has failed" eventually praetor members -status=failed
  check "it is evicted by a command that is killed again and again" evicts_between_kills
  secret=$old check "its management token is deleted" fails at s1 GET acl/token/self
  check "its certificate is refused" fails openssl verify -CAfile s1/etc/consul.d/tls/ca.pem s3/etc/consul.d/tls/server.pem
  check "a restarted server joins" restart s2
  check "so does a client" restart c1
}

set_up_production
check "a key and a token are stored" store_data
[ $# -gt 0 ] || set -- servers lost_disk lost_majority rotate restore port_53 stolen_host stolen_server
for story in "$@"; do "$story"; done
