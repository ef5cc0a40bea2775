# shellcheck shell=bash
# Gives the machines hand-made files of Consul, and moves them to Praetor. Needs CONSUL_BINARY.
# The hosts in `far` are a second datacenter: its server t1, and the client d1.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
consul=${CONSUL_BINARY:-}
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/machines.sh"

hosts=("${servers[@]}" c1 c2)
far=()

datacenter_of() { if [[ $1 == [td]* ]]; then echo dc2; else echo dc1; fi; }

settings_of() {
  echo 'data_dir = "/opt/consul", retry_interval = "1s", disable_update_check = true'
  echo 'verify_outgoing = true, verify_server_hostname = true, leave_on_terminate = false, connect { enabled = true }'
  echo "acl { $acl, enable_token_persistence = true }"
  case $1 in
    [sc]*) echo 'retry_join = ["s1", "s2", "s3"]' ;;
    *) echo 'datacenter = "dc2", retry_join = ["t1"]' ;;
  esac
  [ ${#far[@]} = 0 ] || echo 'primary_datacenter = "dc1"'
  case $1 in
    c1) echo 'auto_encrypt { tls = true }' ;;
    *) echo 'cert_file = "/etc/consul.d/agent.pem", key_file = "/etc/consul.d/agent-key.pem"' ;;
  esac
  case $1 in
    s*) echo 'bootstrap_expect = 3, auto_encrypt { allow_tls = true }, addresses { https = "0.0.0.0" }, ports { https = 8501 }' ;;&
    t*) echo 'bootstrap_expect = 1, retry_join_wan = ["s1", "s2", "s3"], retry_interval_wan = "1s"' ;;&
    [st]*) echo 'server = true, verify_incoming_rpc = true' ;;
  esac
}

# Files as Consul's users have them: JSON beside HCL, the old names of keys, and a certificate and a key for each agent but c1.
configure_consul() {
  local host role key datacenter
  key=$("$consul" keygen)
  "$consul" tls ca create
  for host in "${hosts[@]}" "${far[@]}"; do
    role=$([[ $host == [st]* ]] && echo server || echo client)
    datacenter=$(datacenter_of "$host")
    "$consul" tls cert create "-$role" "-dc=$datacenter" "-additional-dnsname=$host"
    mv "$datacenter-$role-consul-0.pem" "$host/etc/consul.d/agent.pem"
    mv "$datacenter-$role-consul-0-key.pem" "$host/etc/consul.d/agent-key.pem"
    cp consul-agent-ca.pem "$host/etc/consul.d"
    jq -n --arg key "$key" '{encrypt: $key, ca_file: "/etc/consul.d/consul-agent-ca.pem"}' >"$host/etc/consul.d/security.json"
    settings_of "$host" >"$host/etc/consul.d/consul.hcl"
    [[ $host != s* ]] || echo "acl { tokens { master = \"$management\" } }" >"$host/etc/consul.d/master.hcl"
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
  secret=$management at s1 GET "catalog/node/$1?dc=$(datacenter_of "$1")" | jq -e '.Node.TaggedAddresses.lan'
}

# Consul syncs its node only after a minute or two if it has first met a token that was not copied yet.
copy_tokens() {
  local replication
  replication=$(praetor acl token create -policy-name=global-management -format=json | jq -er .SecretID)
  echo "acl { enable_token_replication = true, tokens { replication = \"$replication\" } }" >t1/etc/consul.d/replication.hcl
  ssh t1 systemctl start --no-block consul
  eventually has_copied_tokens
  ssh t1 systemctl stop consul
}

has_copied_tokens() { secret=$management at t1 GET acl/replication | jq -e '.ReplicatedTokenIndex > 0'; }

# The servers of dc1 get their tokens through the API, and the others in a file. DNS uses the default token, which all share.
start_consul() {
  local host
  for host in "${servers[@]}"; do ssh "$host" systemctl start --no-block consul; done
  eventually praetor acl policy create -name=reader '-rules=node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
  praetor acl token create -policy-name=reader -format=json | jq -er .SecretID >default.token
  for host in "${hosts[@]}" "${far[@]}"; do node_token "$host" >"$host.token"; done
  for host in "${servers[@]}"; do
    eventually ssh "$host" praetor acl set-agent-token agent "$(<"$host.token")"
    ssh "$host" praetor acl set-agent-token default "$(<default.token)"
  done
  for host in c1 c2 "${far[@]}"; do
    echo "acl { tokens { agent = \"$(<"$host.token")\", default = \"$(<default.token)\" } }" >"$host/etc/consul.d/tokens.hcl"
    if [ "$host" = t1 ]; then copy_tokens; fi
    ssh "$host" systemctl start --no-block consul
    eventually keeps_running "$host"
  done
}

# are_fronts SERVER COUNT
are_fronts() { secret=$management at "$1" GET operator/move | jq -e "., ([.Hosts[] | select(.State == \"front\")] | length == $2)"; }

switch_from_consul() {
  export CONSUL_HTTP_ADDR=https://s1:8501 CONSUL_CACERT=consul-agent-ca.pem CONSUL_HTTP_TOKEN=$management PRAETOR_MOVE_FROM=$consul
  check "Consul's files are written" configure_consul
  check "Consul runs behind Praetor" start_consul
  check "the move starts" eventually praetor move start
  check "all hosts take part" eventually are_fronts s1 ${#hosts[@]}
  if [ ${#far[@]} != 0 ]; then
    check "it starts in dc2" eventually ssh t1 praetor move start
    check "all hosts there take part" eventually are_fronts t1 ${#far[@]}
  fi
  check "the switch passes" eventually praetor move switch
  # A new machine has no Consul, and one that has switched needs none.
  unset PRAETOR_MOVE_FROM
  check "DNS answers" eventually resolves c1 c1.node.consul
}

move_from_consul() {
  switch_from_consul
  finish_move
}

finish_move() {
  check "the move is finished" eventually praetor move finish
  [ ${#far[@]} = 0 ] || check "also in dc2" eventually ssh t1 praetor move finish
}
