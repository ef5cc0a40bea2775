#!/usr/bin/env bash
# Follows the pages for Ansible and for adopting a cluster, on new machines or on a cluster that has moved from Consul.
# Usage: second-day.sh STORY, one of those at the end of this file. Needs ansible-playbook and nft; a move needs CONSUL_BINARY.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
consul=${CONSUL_BINARY:-}
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/machines.sh"

hosts=("${servers[@]}" c1 c2)
export LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=1 ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3

# Files as Consul's users have them: JSON beside HCL, the old names of keys, and a certificate and a key for each agent but c1.
configure_consul() {
  local host role key
  key=$("$consul" keygen)
  "$consul" tls ca create
  for host in "${hosts[@]}"; do
    role=$([[ $host == s* ]] && echo server || echo client)
    "$consul" tls cert create "-$role" "-additional-dnsname=$host"
    mv "dc1-$role-consul-0.pem" "$host/etc/consul.d/agent.pem"
    mv "dc1-$role-consul-0-key.pem" "$host/etc/consul.d/agent-key.pem"
    cp consul-agent-ca.pem "$host/etc/consul.d"
    jq -n --arg key "$key" '{encrypt: $key, ca_file: "/etc/consul.d/consul-agent-ca.pem"}' >"$host/etc/consul.d/security.json"
    {
      echo 'data_dir = "/opt/consul", retry_join = ["s1", "s2", "s3"], retry_interval = "1s", disable_update_check = true'
      echo 'verify_outgoing = true, verify_server_hostname = true, leave_on_terminate = false, connect { enabled = true }'
      echo "acl { $acl, enable_token_persistence = true }"
      [ "$host" = c1 ] && echo 'auto_encrypt { tls = true }' ||
        echo 'cert_file = "/etc/consul.d/agent.pem", key_file = "/etc/consul.d/agent-key.pem"'
      [ "$role" = client ] || echo "server = true, bootstrap_expect = 3, verify_incoming_rpc = true, auto_encrypt { allow_tls = true }
        addresses { https = \"0.0.0.0\" }, ports { https = 8501 }"
    } >"$host/etc/consul.d/consul.hcl"
    [ "$role" = client ] || echo "acl { tokens { master = \"$management\" } }" >"$host/etc/consul.d/master.hcl"
    ssh "$host" chown -R consul: /etc/consul.d
  done
}

node_token() {
  local rules="node \"$1\" { policy = \"write\" } service_prefix \"\" { policy = \"read\" }"
  praetor acl policy create "-name=node-$1" "-rules=$rules" >/dev/null
  praetor acl token create "-policy-name=node-$1" -format=json | jq -er .SecretID
}

# A client of Consul 1.7.3 can crash while it starts. The unit then starts it again.
keeps_running() {
  if has_ended "$1"; then ssh "$1" systemctl start --no-block consul; fi
  secret=$management has_synced "$1"
}

# Servers get their tokens through the API, and clients in a file. DNS uses the default token, which all share.
start_consul() {
  local host
  for host in "${servers[@]}"; do ssh "$host" systemctl start --no-block consul; done
  eventually praetor acl policy create -name=reader '-rules=node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
  praetor acl token create -policy-name=reader -format=json | jq -er .SecretID >default.token
  for host in "${hosts[@]}"; do node_token "$host" >"$host.token"; done
  for host in "${servers[@]}"; do
    eventually ssh "$host" praetor acl set-agent-token agent "$(<"$host.token")"
    ssh "$host" praetor acl set-agent-token default "$(<default.token)"
  done
  for host in c1 c2; do
    echo "acl { tokens { agent = \"$(<"$host.token")\", default = \"$(<default.token)\" } }" >"$host/etc/consul.d/tokens.hcl"
    ssh "$host" systemctl start --no-block consul
    eventually keeps_running "$host"
  done
}

all_are_fronts() { secret=$management at s1 GET operator/move | jq -e '., ([.Hosts[] | select(.State == "front")] | length == 5)'; }

move_from_consul() {
  export CONSUL_HTTP_ADDR=https://s1:8501 CONSUL_CACERT=consul-agent-ca.pem CONSUL_HTTP_TOKEN=$management PRAETOR_MOVE_FROM=$consul
  check "Consul's files are written" configure_consul
  check "Consul runs behind Praetor" start_consul
  check "the move starts" eventually praetor move start
  check "all hosts take part" eventually all_are_fronts
  check "the switch passes" eventually praetor move switch
  check "the move is finished" eventually praetor move finish
  unset PRAETOR_MOVE_FROM
  check "DNS answers" eventually resolves c1 c1.node.consul
}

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
  new_with_ansible | moved_with_ansible | moved_and_adopted | moved_loses_majority) "$1" ;;
  *) echo "Usage: $0 new_with_ansible | moved_with_ansible | moved_and_adopted | moved_loses_majority" && exit 2 ;;
esac
