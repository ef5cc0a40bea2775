# shellcheck shell=bash
# For moved-federation.sh: the small steps that its stories share.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
: "${servers:?}" "${hosts:?}" "${far:?}" "${top:?}"

doctor_at() { ssh "$1" praetor doctor "-token=$(<cluster/management.token)"; }
tells() { tr -s ' \n' ' ' <<<"$(doctor_at "$1" 2>&1)" | tee /dev/stderr | grep -F "$2"; }
reload() { ssh "$1" systemctl reload consul; }
start() { ssh "$1" systemctl start --no-block consul; }
restart() { ssh "$1" systemctl restart consul && eventually at "$1" GET catalog/nodes; }

# After a restart a server does not lead, and has forgotten its syncs and pauses.
start_afresh() { restart "$1" && eventually doctor_at s1; }

# remedy HOST FINDING CAUSE CURE: the doctor asks that host. Cause and cure are lines of shell.
remedy() {
  check "$3" eval "$3"
  check "  doctor: $2" eventually tells "$1" "$2"
  check "  $4" eval "$4"
  check "  nothing is found any more" eventually doctor_at "$1"
}

# setting HOST TEXT: puts the text into the file that is read last; without one, that file is empty.
setting() { echo "${2:-}" >"$1/etc/consul.d/zz.hcl"; }

block() { ssh "$1" "nft 'add table ip test; add chain ip test in { type filter hook input priority 0; }; add rule ip test in $2 reject'"; }
open_ports() { ssh "$1" nft delete table ip test; }
token_for() { praetor acl token create "-service-identity=$1" -format=json | jq -er .SecretID; }
node_token_for() { praetor acl token create "-node-identity=$1:dc1" -format=json | jq -er .SecretID; }

delete_token() {
  local accessor
  accessor=$(secret=$1 at c1 GET acl/token/self | jq -er .AccessorID)
  at c1 DELETE "acl/token/$accessor"
}

# set_agent_token HOST COMMAND...: the command prints the token.
set_agent_token() {
  local token
  token=$("${@:2}")
  ssh "$1" praetor acl set-agent-token "-token=$(<cluster/management.token)" agent "$token"
}

# write_keys COUNT [BYTES]: each write is a sync of its own.
write_keys() {
  head -c "${2:-1}" /dev/urandom >value
  ssh s1 "curl -sSf -H 'X-Consul-Token: $(<cluster/management.token)' -T $top/value '127.0.0.1:8500/v1/kv/filler/[1-$1]'"
}

# keep_files HOST: saves them for put_back.
keep_files() { rm -rf "$1.old" && cp -a "$1/etc/consul.d" "$1.old"; }

put_back() {
  find "$1/etc/consul.d" -mindepth 1 -delete
  cp -a "$1.old/." "$1/etc/consul.d"
  reload "$1"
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

is_minute_old() { [ "$(find "$@" ! -newermt '-65 seconds' | wc -l)" = $# ]; }

# replace_ca [FLAG...]: the steps of cli 13.3. The flags are those of the new CA.
replace_ca() {
  local each host datacenter role
  # A new CA is dated back by a minute, and must be younger than the servers' certificates.
  eventually is_minute_old s?/etc/consul.d/agent.pem
  cat cluster/consul-agent-ca.pem >both.pem
  (cd cluster && rm -f consul-agent-ca*.pem dc?-*-consul-*.pem && praetor tls ca create "$@" && cat consul-agent-ca.pem >>../both.pem)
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

# give_certificate HOST DAYS
give_certificate() {
  (cd cluster && rm -f dc1-server-consul-0*.pem && praetor tls cert create -server "-additional-dnsname=$1" "-days=$2")
  give "$1" cluster/dc1-server-consul-0.pem cluster/dc1-server-consul-0-key.pem
  reload "$1"
}
