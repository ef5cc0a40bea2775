#!/usr/bin/env bash
# Follows every runbook, and the doctor's remedies, in two hand-made datacenters that have moved from Consul.
# Usage: moved-federation.sh [STORY...], of those at the end of this file. Needs CONSUL_BINARY, weed, dnsmasq and nft.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/moved-machines.sh"
# shellcheck source=SCRIPTDIR/s3-store.sh
source "$api/../tests/Neighbours/s3-store.sh"
# shellcheck source=SCRIPTDIR/moved-remedies.sh
source "$api/../tests/Neighbours/moved-remedies.sh"

far=(t1 d1)
only_codes=1

far_doctor() { praetor doctor -datacenter=dc2 -skip=backups; }
says() { grep -F "$1" <<<"$("${@:2}")"; }
restart() { ssh "$1" systemctl restart consul && eventually at "$1" GET catalog/nodes; }

both_work() {
  eventually resolves c1 api.service.consul
  eventually resolves d1 api.service.dc1.consul
  eventually is 10.0.0.22 ssh c1 dig +short @127.0.0.1 -p 8600 d1.node.dc2.consul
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
  move_from_consul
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
  for host in "${servers[@]}"; do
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

reload_all() {
  local host
  for host in "${hosts[@]}" "${far[@]}"; do ssh "$host" praetor reload "-token=$(<cluster/management.token)"; done
}

trust() {
  local file
  for file in cluster/{clients,*/*}/tls/ca.pem ./*/etc/consul.d/consul-agent-ca.pem; do [ ! -f "$file" ] || cat "$@" >"$file"; done
  reload_all
}

# give HOST CERTIFICATE KEY
give() { cat "$2" >"$1/etc/consul.d/agent.pem" && cat "$3" >"$1/etc/consul.d/agent-key.pem"; }

# The steps of cli 13.3.
replace_ca() {
  local each host datacenter role
  # A new CA is dated back by a minute, and must be younger than the servers' certificates.
  sleep $((SECONDS < 90 ? 90 - SECONDS : 0))
  cat consul-agent-ca.pem >both.pem
  (cd cluster && rm consul-agent-ca*.pem && praetor tls ca create && cat consul-agent-ca.pem >>../both.pem)
  export CONSUL_CACERT=both.pem
  trust both.pem
  praetor tls cert renew
  for host in "${servers[@]}"; do give "$host" "cluster/servers/$host/tls/server.pem" "cluster/servers/$host/tls/server.pem"; done
  for each in c2.dc1.client t1.dc2.server d1.dc2.client; do
    IFS=. read -r host datacenter role <<<"$each"
    (cd cluster && praetor tls cert create "-dc=$datacenter" "-$role")
    give "$host" "cluster/$datacenter-$role-consul-0.pem" "cluster/$datacenter-$role-consul-0-key.pem"
  done
  reload_all
  trust cluster/consul-agent-ca.pem
}

put_back() {
  find "$1/etc/consul.d" -mindepth 1 -delete
  cp -a "$1.old/." "$1/etc/consul.d"
  ssh "$1" systemctl reload consul
}

rotate_both() { praetor rotate gossip && praetor rotate tokens; }
has_failed() { praetor members -status=failed | grep "^$1 "; }

remedies() {
  local host
  for host in c1 d1; do cp -a "$host/etc/consul.d" "$host.old"; done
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

delete_token_of_api() {
  local accessor
  accessor=$(secret=$(grep -oE '[0-9a-f-]{36}' c1/etc/consul.d/api.hcl) at c1 GET acl/token/self | jq -er .AccessorID)
  at c1 DELETE "acl/token/$accessor"
}

servers() {
  follow runbooks/servers Add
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
  follow runbooks/restore New Restore Check
}

port_53() { follow runbooks/port-53 Symptom dnsmasq Check; }

stolen_host() { follow runbooks/stolen-host Block Evict Check; }

set_up
[ $# -gt 0 ] ||
  set -- rotate remedies of_members of_secrets of_settings of_registrations servers lost_majority lost_disk restore port_53 stolen_host
for story in "$@"; do
  "$story"
  check "after $story, both datacenters work" both_work
done
