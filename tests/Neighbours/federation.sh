#!/usr/bin/env bash
# Adds a second datacenter to the cluster of production.md, and then follows the runbook for a stolen server in that federation.
# The stolen server is the one that the admin shell points at, and it keeps running. Needs nft.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/machines.sh"

far=(t1 t2 t3 d1)

restart() {
  ssh "$1" systemctl restart consul
  eventually at "$1" GET catalog/nodes
}

both_work() {
  eventually resolves d1 api.service.dc1.consul
  eventually is 10.0.0.31 ssh c1 dig +short @127.0.0.1 -p 8600 d1.node.dc2.consul
  eventually at d1 PUT 'kv/from-afar?dc=dc1' x
  eventually at c1 PUT 'kv/from-afar?dc=dc2' x
  eventually is 'hello from api' call
  eventually is 'hello from api' ssh d1 curl -sS -m 20 http://127.0.0.1:9191/
}

has_copy() { at t1 GET acl/tokens | jq -e --arg accessor "$1" 'any(.AccessorID == $accessor)'; }

copies_tokens() {
  local accessor
  accessor=$(praetor acl token create -service-identity=copied -format=json | jq -er .AccessorID)
  eventually has_copy "$accessor"
}

# A server's state has all tokens. Those of services are left to the reader, in the last step.
note_loot() {
  at s1 GET acl/tokens | jq -r '.[] | select(.Policies | length > 0) | .SecretID' >stolen.tokens
  grep -Fx "$(<cluster/management.token)" stolen.tokens
  cp -a s1/etc/consul.d stolen.files
  at s1 GET 'connect/ca/roots' | jq -er .ActiveRootID >stolen.root
}

# The counter comes before the runbook's firewall, so it also sees what that drops. One packet is the start of one connection.
count_calls() {
  nft 'add table ip watch; add counter ip watch calls; add chain ip watch out { type filter hook output priority -10; }'
  nft 'add rule ip watch out ip daddr 10.0.0.1 tcp flags syn counter name calls'
}

calls() { nft -j list counter ip watch calls | jq -e '.nftables[1].counter.packets'; }

sees_admin_shell() {
  praetor members
  [ "$(calls)" -gt 0 ]
  nft reset counter ip watch calls
}

tokens_are_refused() {
  local token host
  while read -r token; do
    for host in s2 t1; do
      secret=$token eventually is_refused "$host"
    done
  done <stolen.tokens
}

is_refused() { grep -F 'error: 403' <<<"$(at "$1" GET acl/token/self 2>&1)"; }

certificate_is_refused() {
  local file
  for file in {s2,s3,s4,c1,c2,t1,t2,t3,d1}/etc/consul.d/tls/ca.pem cluster{,2}/{consul-agent-ca.pem,{clients,servers/*}/tls/ca.pem}; do
    openssl verify -CAfile "$file" t2/etc/consul.d/tls/server.pem
    fails openssl verify -CAfile "$file" stolen.files/tls/server.pem
  done
}

key_is_gone() {
  local key
  key=$(sed -n 's/^encrypt *= "\(.*\)"/\1/p' stolen.files/consul.init.hcl)
  praetor keyring -list >keys
  fails grep -rF "$key" keys cluster{,2}/{clients,servers}
}

root_is_gone() { at "$1" GET connect/ca/roots | jq -e --arg stolen "$(<stolen.root)" 'all(.Roots[]; .ID != $stolen)'; }

set_up_production
for host in "${far[@]}"; do check "$host is a new machine" add_machine "$host"; done
follow runbooks/second-datacenter Write Start Clients Check
check "DNS, writes and the mesh work across both datacenters" both_work
check "dc2 copies a new token" copies_tokens

check "s1 is stolen, with its files and its state" note_loot
check "the workstation counts its connections to s1" count_calls
check "the admin shell points at s1" sees_admin_shell
patience=200 follow runbooks/stolen-host Servers
check "no command has tried to reach s1, so it got no request with a new token" is 0 calls
check "its files are as they were" diff -r stolen.files s1/etc/consul.d
for directory in cluster cluster2; do check "$directory is current" praetor init -sync "-dir=$directory"; done
check "both datacenters refuse the $(wc -l <stolen.tokens) tokens of agents and operators that it had" tokens_are_refused
check "no member and no directory trusts its certificate" certificate_is_refused
check "no keyring and no directory has its gossip key" key_is_gone
for host in s2 t1; do check "$host does not trust its root of the mesh" root_is_gone "$host"; done
check "DNS, writes and the mesh work across both datacenters" both_work
check "a restarted server of dc2 joins" restart t2
check "dc2 copies a new token" copies_tokens
