# shellcheck shell=bash
# For moved-federation.sh: causes one finding of the doctor after another, and carries out its remedy as printed.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
: "${servers:?}"

doctor_at() { ssh "$1" praetor doctor "-token=$(<cluster/management.token)"; }
tells() { tr -s ' \n' ' ' <<<"$(doctor_at "$1" 2>&1)" | tee /dev/stderr | grep -F "$2"; }
reload() { ssh "$1" systemctl reload consul; }
start() { ssh "$1" systemctl start --no-block consul; }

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
forget_keys() { ssh "$1" 'rm -f /opt/consul/praetor-move/serf/*.keyring'; }
keep() { cp "$1/etc/consul.d/$2" kept; }
correct() { cat kept >"$1/etc/consul.d/$2"; }
token_for() { praetor acl token create "-service-identity=$1" -format=json | jq -er .SecretID; }
service_with() { setting c2 "service { name = \"db\", token = \"$(token_for "$1")\" }" && reload c2; }

use_other_key() {
  ssh c2 systemctl stop consul
  setting c2 "encrypt = \"$(praetor keygen)\""
  forget_keys c2
  start c2
}

trust_other_ca() {
  keep c2 consul-agent-ca.pem
  (mkdir -p other && cd other && rm -f ./*.pem && praetor tls ca create)
  cat other/consul-agent-ca.pem >c2/etc/consul.d/consul-agent-ca.pem
  reload c2
}

# give_certificate HOST DAYS
give_certificate() {
  (cd cluster && rm -f dc1-server-consul-0*.pem && praetor tls cert create -server "-additional-dnsname=$1" "-days=$2")
  give "$1" cluster/dc1-server-consul-0.pem cluster/dc1-server-consul-0-key.pem
  ssh "$1" praetor reload "-token=$(<cluster/management.token)"
}

interrupt_rotation() {
  mv c2.machine c2.away
  fails praetor rotate gossip -timeout=3s
  mv c2.away c2.machine
}

lose_log() {
  ssh s3 systemctl stop consul
  ssh s3 'find /opt/consul/praetor-move/raft -mindepth 1 -delete'
  start s3
}

two_services() {
  local rest
  rest="name = \"db\", token = \"$(token_for db)\""
  setting c2 "services = [{ id = \"$1\", port = 1, $rest }, { id = \"$2\", port = 2, $rest }]"
  reload c2
}

hang_handler() {
  # shellcheck disable=SC2016  # the handler expands it
  local args='["sh", "-c", "[ -e /opt/consul/handler ] || { echo $$ >/opt/consul/handler; exec sleep 1d; }"]'
  setting c2 "watches = [{ type = \"key\", key = \"watched\", token = \"$(<cluster/management.token)\", args = $args }]"
  reload c2
  eventually test -s c2/opt/consul/handler
  praetor kv put watched changed
}

end_handler() { kill "$(<c2/opt/consul/handler)"; }
misplace_server() { at s1 PUT catalog/register '{\"Node\": \"s2\", \"Address\": \"10.0.0.77\"}'; }
set_backups_mode() { for host in "${servers[@]}"; do ssh "$host" chmod "$1" /opt/consul/backups; done; }

of_members() {
  remedy s1 'agent has failed in gossip' 'end_agent c2 KILL' 'start c2'
  remedy s1 'agent has failed in gossip' 'end_agent c2 KILL' 'praetor force-leave c2'
  start c2
  remedy s1 'voters, missing: s3' 'end_agent s3 KILL' 'start s3'
  remedy s1 'port 8301 takes no TCP connection' 'block s2 "tcp dport 8301"' 'open_ports s2'
  remedy c2 'does not answer this agent' 'block s2 "ip saddr 10.0.0.12 tcp dport 8300"' 'open_ports s2'
  remedy s1 'a part of its Raft log or its vote was gone' lose_log 'eventually fails tells s1 "not yet caught up" && restart s3'
  remedy s1 'give a wrong address for this server' misplace_server 'sleep 45'
}

of_secrets() {
  remedy s1 'cannot be decrypted' use_other_key 'setting c2 && forget_keys c2 && restart c2'
  remedy s1 'has not ended' interrupt_rotation 'praetor rotate gossip -timeout=3s'
  remedy s1 'Client agents cannot start' \
    "setting c1 'acl { tokens { agent = \"$(token_for other)\" } }' && ssh c1 'systemctl restart consul'" 'setting c1 && restart c1'
  remedy s1 'refused the files of TLS' 'keep c2 agent.pem && echo torn >c2/etc/consul.d/agent.pem && reload c2' \
    'correct c2 agent.pem && reload c2'
  remedy s1 'refused the files of TLS' trust_other_ca 'praetor init -sync'
  remedy s1 'The certificate of tls' 'give_certificate s2 5' 'give_certificate s2 365'
}

of_settings() {
  remedy c2 'not in effect before a restart' "setting c2 'ports { https = 8501 }' && reload c2" 'restart c2'
  remedy c2 'has no effect' "setting c2 'kubernetes { sync { tag = \"a\" } }' && restart c2" 'setting c2 && restart c2'
  remedy c2 'accepted without encryption' "setting c2 'encrypt_verify_incoming = false' && restart c2" 'setting c2 && restart c2'
  remedy c2 'lack TLS or its verification' "setting c2 'verify_server_hostname = false' && restart c2" 'setting c2 && restart c2'
  remedy c2 'ACLs allow whatever' "setting c2 'acl { default_policy = \"allow\" }' && restart c2" 'setting c2 && restart c2'
  remedy s1 'ACLs are off on 1 agent' "setting c2 'acl { enabled = false }' && restart c2" 'setting c2 && restart c2'
  remedy s1 'The last backup failed' 'set_backups_mode 500' 'set_backups_mode 700'
}

of_registrations() {
  remedy s1 'An agent is out of sync' 'service_with other' 'service_with db'
  remedy c2 'An ID is repeated' 'two_services a a' 'two_services a b'
  remedy c2 'A watch waits for a handler' hang_handler end_handler
  setting c2
  reload c2
}
