#!/usr/bin/env bash
# Follows every runbook, and the doctor's remedies, in two hand-made datacenters that have moved from Consul.
# Usage: moved-federation.sh [STORY...], of those at the end of this file, or of_clocks.
# Needs CONSUL_BINARY, PRAETOR_PREVIOUS, weed, dnsmasq, nft, strace and libfaketime.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/moved-machines.sh"

far=(t1 d1)
only_codes=1

# shellcheck source=SCRIPTDIR/s3-store.sh
source "$api/../tests/Neighbours/s3-store.sh"
# shellcheck source=SCRIPTDIR/moved-steps.sh
source "$api/../tests/Neighbours/moved-steps.sh"
# shellcheck source=SCRIPTDIR/moved-remedies.sh
source "$api/../tests/Neighbours/moved-remedies.sh"
# shellcheck source=SCRIPTDIR/moved-host-remedies.sh
source "$api/../tests/Neighbours/moved-host-remedies.sh"
# shellcheck source=SCRIPTDIR/moved-server-remedies.sh
source "$api/../tests/Neighbours/moved-server-remedies.sh"

far_doctor() { praetor doctor -datacenter=dc2; }
says() { grep -F "$1" <<<"$("${@:2}")"; }

both_work() {
  eventually resolves c1 api.service.consul
  eventually resolves d1 api.service.dc1.consul
  eventually is 10.0.0.31 ssh c1 dig +short @127.0.0.1 -p 8600 d1.node.dc2.consul
  eventually at d1 PUT 'kv/from-afar?dc=dc1' x
  eventually far_doctor
}

# What the other pages take for granted. These hosts do not watch their files.
set_up() {
  local host
  check "the package is installed" install_package
  check "the machines share a network" add_machines
  for host in "${far[@]}"; do check "so does $host" add_machine "$host"; done
  # Consul does not know the key in that file.
  rm ./*/etc/consul.d/often.hcl
  switch_from_consul
  check "doctor finds the move unfinished" eventually says 'is not finished' praetor doctor
  finish_move
  follow runbooks/adopt Adopt Check
  unset CONSUL_HTTP_TOKEN
  cp consul-agent-ca-key.pem cluster
  check "the tokens of the directory are created" praetor init -sync
  check "doctor misses backups" says 'No backups are made' praetor doctor
  check "its remedy is carried out" add_backups
  check "a service is registered" register_api
  check "nothing is found any more" eventually no_findings
}

add_backups() {
  local host
  for host in "${servers[@]}" t1; do
    echo 'snapshot_agent { local_storage { path = "/opt/consul/backups" } snapshot { interval = "5s" } }' >"$host/etc/consul.d/backups.hcl"
    restart "$host"
  done
}

register_api() {
  local token
  token=$(praetor acl token create -service-identity=api -format=json | jq -er .SecretID)
  echo "service { name = \"api\", port = 8080, token = \"$token\" }" >c1/etc/consul.d/api.hcl
  ssh c1 systemctl reload consul
}

rotate() {
  local host
  follow runbooks/rotate Gossip Tokens
  check "rotate ca refuses a CA that datacenters share" fails praetor rotate ca
  check "it is replaced by hand" replace_ca
  check "the former CA is refused" fails curl -sS --cacert consul-agent-ca.pem https://s2:8501/v1/status/leader
  for host in t1 d1 c1; do check "$host connects anew" restart "$host"; done
  follow runbooks/rotate Mesh
  check "dc2 drops the former root" eventually praetor rotate mesh-ca -keep-active -datacenter=dc2
  follow runbooks/rotate Check
}

rotate_both() { praetor rotate gossip && praetor rotate tokens; }
has_failed() { praetor members -status=failed | grep "^$1 "; }

remedies() {
  local host
  for host in c1 d1; do keep_files "$host"; done
  check "c2 is switched off" end_agent c2 KILL
  check "it has failed" eventually has_failed c2
  check "the secrets are rotated without it" rotate_both
  for host in c1 d1; do check "$host gets its old files" put_back "$host"; done
  check "doctor finds the dead key" eventually says 'gossip key is not in the keyring' praetor doctor
  check "and the dead token in dc2" eventually says 'token does not exist' far_doctor
  check "and the host that was off" eventually says 'have missed a rotation' praetor doctor
  check "the remedy of all three passes" praetor init -sync -also=c2
  check "so does the rest of the last one" ssh c2 'rm /opt/consul/praetor-move/serf/*.keyring && systemctl start --no-block consul'
  check "nothing is found any more" eventually no_findings
  check "the token of a service is deleted" delete_token_of_api
  check "doctor finds that" eventually says 'holds a token that does not exist' praetor doctor
  check "its remedy is carried out" register_api
  check "nothing is found any more" eventually no_findings
}

delete_token_of_api() { delete_token "$(grep -oE '[0-9a-f-]{36}' c1/etc/consul.d/api.hcl)"; }

servers() {
  check "five servers are expected" praetor operator autopilot set-config -min-quorum=5
  check "doctor finds too few" eventually says 'has only 3 servers of the 5 expected' praetor doctor
  follow runbooks/servers Add
  check "nothing is found any more" eventually no_findings
  check "s5 gets another address" ssh s5 'ip address flush eth0 && ip address add 10.0.0.9/24 dev eth0'
  follow runbooks/servers Move Remove Check
}

# s1 keeps the directory of the move.
lost_majority() {
  check "s2 and s3 are lost" lose s2 s3
  follow runbooks/lost-majority Symptom Let Replace Check
}

lost_disk() {
  check "s2 is lost" lose s2
  follow runbooks/lost-disk Symptom Replace Check
}

has_lost_dc1() { at t1 GET 'agent/members?wan=1' | jq -e 'map(select(.Status == 1)) | length == 1'; }

restore() {
  start_s3_store 10.0.0.100
  follow production Keep
  check "the store has a snapshot" eventually praetor snapshot inspect s3://backups/consul-snapshot/
  check "all servers of dc1 are lost" lose "${servers[@]}"
  # Its one server probes the three in turn, more slowly after each miss, and then suspects each for 30 s.
  patience=240 check "dc2 notices that" eventually has_lost_dc1
  check "their folders get certificates" praetor tls cert renew
  follow runbooks/restore New
  check "doctor finds the loss" eventually says 'The servers were replaced' praetor doctor
  check "and the snapshot from before it" eventually says 'A restore is due' praetor doctor
  follow runbooks/restore Restore Check
}

port_53() { follow runbooks/port-53 Symptom dnsmasq Check; }

stolen_host() { follow runbooks/stolen-host Block Evict Check; }

set_up
[ $# -gt 0 ] || set -- rotate remedies of_members of_secrets of_authorities of_settings of_registrations of_releases of_quorum \
  of_lost_data of_new_server of_disks of_memory servers lost_majority lost_disk restore port_53 stolen_host
for story in "$@"; do
  "$story"
  check "after $story, both datacenters work" both_work
done
