#!/usr/bin/env bash
# Follows the pages for Ansible and for adopting a cluster, on new machines or on a cluster that has moved from Consul.
# Usage: second-day.sh STORY, one of those at the end of this file. Needs ansible-playbook and nft; a move needs CONSUL_BINARY.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/moved-machines.sh"

export LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=1 ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3

are_refused() {
  local file
  for file in "$@"; do secret=$(<"$file") fails at s1 GET acl/token/self; done
}

has_new_secrets() {
  are_refused default.token s1.token c1.token c2.token
  fails grep -F "$(jq -r .encrypt c1/etc/consul.d/security.json)" <<<"$(praetor keyring -list)"
  fails curl -sS --cacert consul-agent-ca.pem https://s2:8501/v1/status/leader
  resolves c1 c1.node.consul
}

restarts() {
  ssh "$1" systemctl restart consul
  eventually resolves "$1" c1.node.consul
}

# Consul's files have settings that the doctor advises against.
is_healthy() { praetor doctor -skip=backups,settings; }

after_eviction() {
  cat c2/etc/consul.d/*tokens.hcl | grep -oE '[0-9a-f-]{36}' | split -l 1 - stolen.
  check "no token of c2 works" are_refused stolen.*
  check "a restarted server works" restarts s2
  check "so does a client" restarts c1
  check "the doctor finds nothing" eventually is_healthy
}

new_with_ansible() {
  follow ansible Symptom Playbook Install
  check "the doctor finds nothing" eventually praetor doctor
}

moved_with_ansible() {
  move_from_consul
  follow ansible Symptom Playbook Running
  check "the old secrets are refused" has_new_secrets
  follow runbooks/stolen-host Block
  follow ansible Evict
  after_eviction
}

moved_and_adopted() {
  move_from_consul
  follow runbooks/adopt Adopt Check
  follow runbooks/rotate Gossip Tokens CA
  check "the tokens of single agents are replaced" praetor rotate tokens -all
  check "the old secrets are refused" has_new_secrets
  follow runbooks/stolen-host Block
  check "c2 is evicted" praetor evict c2
  after_eviction
}

# The company's CA has issued these.
offer_certificates() {
  local host
  mkdir cluster/certificates
  for host in "$@"; do cat "$host/etc/consul.d/agent.pem" "$host/etc/consul.d/agent-key.pem" >"cluster/certificates/$host.pem"; done
}

moved_loses_majority() {
  move_from_consul
  recover_majority
}

switched_loses_majority() {
  switch_from_consul
  recover_majority
}

recover_majority() {
  follow runbooks/adopt Adopt
  check "the operator has certificates for new servers" offer_certificates s2 s3
  check "s2 and s3 are lost" lose s2 s3
  follow runbooks/lost-majority Symptom Let Replace Check
  check "DNS answers at a client" eventually resolves c1 c1.node.consul
  check "and at a new server" eventually resolves s2 c1.node.consul
}

check "the package is installed" install_package
check "the machines share a network" add_machines
case ${1:-} in
  new_with_ansible | moved_with_ansible | moved_and_adopted | moved_loses_majority | switched_loses_majority) "$1" ;;
  *) echo "Usage: $0 STORY, one of those at the end of that file" && exit 2 ;;
esac
